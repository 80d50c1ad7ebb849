#include "user_job.hpp"

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>

#include "core/error.hpp"

namespace command {
namespace {

constexpr std::string_view kRanksPlaceholder = "{ranks}";

std::string name_of_program(const std::string& word) {
  return std::filesystem::path(word).filename();
}

std::optional<UserJob::Kind> kind_of(const std::string& word) {
  if (word.find('=') != std::string::npos) return std::nullopt;
  const std::string name = name_of_program(word);
  if (name == "pregel" || name == "graphlearn") return UserJob::Kind::graph;
  if (name == "pstrain") return UserJob::Kind::training;
  if (name == "ringbench") return UserJob::Kind::collectives;
  if (name == "python" || name.starts_with("python3") || name.ends_with(".py")) return UserJob::Kind::script;
  return std::nullopt;
}

bool any_has(Words::const_iterator begin, Words::const_iterator end, std::string_view text) {
  return std::any_of(begin, end, [&](const std::string& word) { return word.find(text) != std::string::npos; });
}

/// Where the program stands behind a launcher such as `jsrun -n {ranks}`; 0 for any other command.
std::size_t program_behind_other_launcher(const Words& words) {
  if (std::ranges::any_of(words, supervise::is_launcher)) return 0;
  const auto program = std::ranges::find_if(words, [](const std::string& word) {
    return kind_of(word).value_or(UserJob::Kind::script) != UserJob::Kind::script;
  });
  if (program == words.end() || !any_has(words.begin(), program, kRanksPlaceholder)) return 0;
  return static_cast<std::size_t>(program - words.begin());
}

} // namespace

Words replaced(Words words, std::string_view placeholder, const std::string& value) {
  for (std::string& word : words) {
    for (std::size_t at = word.find(placeholder); at != std::string::npos;
         at = word.find(placeholder, at + value.size()))
      word.replace(at, placeholder.size(), value);
  }
  return words;
}

UserJob::UserJob(Words words, int ranks) {
  take_supervision(words);
  if (words.empty()) throw core::InputError("the job stands behind --, as in: -- mpirun -n 4 pregel pagerank ...");
  const std::size_t program = ranks == 0 ? 0 : program_behind_other_launcher(words);
  if (ranks != 0) words = replaced(std::move(words), kRanksPlaceholder, std::to_string(ranks));
  can_be_supervised_ = program == 0;
  if (can_be_supervised_) {
    command_ = launch_command_of(std::move(words), ranks);
  } else {
    command_.words = std::move(words);
    command_.program = program;
    command_.ranks = ranks;
  }
  // The program may stand behind a wrapper, such as that of a container.
  for (std::size_t i = command_.program; i < command_.words.size(); ++i) {
    if (const std::optional<Kind> kind = kind_of(command_.words[i])) {
      kind_ = *kind;
      command_.program = i;
      break;
    }
  }
  if (!kind_of(command_.words[command_.program]) &&
      any_has(command_.words.begin(), command_.words.end(), kOutputPlaceholder))
    kind_ = Kind::script;
  if (kind_ == Kind::script) return;
  if (const std::string file = option("--config"); !file.empty())
    command_.config = jobs::parse_config(jobs::read_config_text(file), file);
  for (const char* const name : {"--then", "--watch", "--window", "--predict"}) {
    if (has(name)) throw core::InputError(fmt::format("the job must be one run with one result: leave {} out", name));
  }
  for (const char* const name : {"--graph", "--data"}) {
    const std::string input = option(name);
    std::error_code no_such_file;
    if (input == "-" || input == "/dev/stdin" || std::filesystem::is_fifo(input, no_such_file))
      throw core::InputError(fmt::format("{} {} can be read only once; put it into a file first", name, input));
  }
}

void UserJob::take_supervision(Words& words) {
  const auto launcher = std::ranges::find_if(words, supervise::is_launcher);
  const auto first = std::find_if(words.begin(), launcher,
                                  [](const std::string& word) { return name_of_program(word) == "supervise"; });
  const auto separator = std::find(first, launcher, "--");
  if (separator == launcher) return;
  supervision_.emplace(first + 1, separator);
  std::erase(*supervision_, "--quiet");
  words.erase(first, separator + 1);
}

Words UserJob::arguments() const {
  return {command_.words.begin() + static_cast<std::ptrdiff_t>(command_.program) + 1, command_.words.end()};
}

void UserJob::add(const std::string& name, const std::string& value) {
  command_.words.insert(command_.words.end(), {name, value});
}

void UserJob::set(const std::string& name, const std::string& value) {
  remove(name);
  add(name, value);
}

void UserJob::remove(std::string_view name) {
  const Words given = arguments();
  command_.words.resize(command_.program + 1);
  for (std::size_t i = 0; i < given.size(); ++i) {
    if (given[i] == name)
      ++i;
    else if (given[i].substr(0, given[i].find('=')) != name)
      command_.words.push_back(given[i]);
  }
}

void UserJob::remove_flag(const std::string& name) {
  Words& words = command_.words;
  words.erase(std::remove(words.begin() + static_cast<std::ptrdiff_t>(command_.program), words.end(), name),
              words.end());
}

} // namespace command
