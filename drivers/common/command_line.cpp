#include "command_line.hpp"

#include <algorithm>
#include <cerrno> // program_invocation_short_name
#include <charconv>
#include <cstdlib>
#include <limits>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "arguments.hpp"
#include "core/error.hpp"
#include "core/files/atomic_file.hpp"
#include "core/files/input_files.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/option_name.hpp"
#include "help_text.hpp"

namespace drivers {

std::string program_name() {
  return program_invocation_short_name;
}
namespace {

/// The option of `app` that is within two letters of `word`, or begins with it; empty if there is none.
std::string nearest_option(const CLI::App& app, const std::string& word) {
  if (!word.starts_with("--")) return {};
  std::vector<std::string> names;
  for (const CLI::Option* option : app.get_options())
    names.insert(names.end(), option->get_lnames().begin(), option->get_lnames().end());
  const std::string nearest = core::nearest_word(names, word.substr(2, word.find('=') - 2), 2);
  return nearest.empty() ? nearest : "--" + nearest;
}

/// The options of `app` that are not among `words` but in the environment.
core::Settings environment_settings(const CLI::App& app, const std::vector<std::string>& words) {
  const Arguments given(app, words);
  core::Settings settings;
  for (const CLI::Option* const option : app.get_options()) {
    const std::string variable = option->get_envname(), name = option->get_name();
    const char* const value = variable.empty() || given.has(name) ? nullptr : std::getenv(variable.c_str());
    if (value != nullptr) settings[name] = value;
  }
  return settings;
}

/// Only rank 0 reads the file: other hosts may lack it or have another version. Collective.
void merge_config(const core::Communicator& comm, Arguments& arguments, std::span<const Alternatives> alternatives) {
  const std::string path = arguments.value_of("--config");
  if (path.empty()) return;
  const auto together = [&comm](const auto& step) {
    core::agree(comm, [&step] {
      try {
        step();
      } catch (const ConfigError& error) {
        throw core::InputError(error.what());
      }
    });
  };
  std::string text;
  together([&] {
    if (comm.rank() == 0) text = read_config_text(path);
  });
  text = core::broadcast_string(comm, text, 0);
  together([&] { arguments.merge(parse_config(text, path), alternatives); });
}

void print_help(const core::Communicator& comm, const CLI::App& app, const Arguments& arguments,
                const CommandSyntax& syntax) {
  const std::string page = syntax.short_help && !arguments.has("--help-all")
                               ? syntax.short_help(app, arguments.positional())
                               : full_help(app, syntax.usage);
  if (comm.rank() == 0) fmt::print("{}", page);
}

/// The words of a command line by option. What belongs to no option is called "argument 1" and so on.
core::Settings settings_of(const CLI::App& app, int argc, const char* const* argv) {
  core::Settings settings;
  const auto add = [&settings](const std::string& name, const std::string& word) {
    std::string& value = settings[name];
    value +=
        (value.empty() ? "" : " ") + (word.empty() || word.find(' ') != std::string::npos ? '"' + word + '"' : word);
  };
  int arguments = 0;
  for (int i = 1; i < argc; ++i) {
    const std::string word = argv[i];
    if (!word.starts_with("--")) {
      add(fmt::format("argument {}", ++arguments), word);
      continue;
    }
    const std::size_t equals = word.find('=');
    const std::string name = word.substr(0, equals);
    const CLI::Option* const option = app.get_option_no_throw(name);
    const bool is_flag = option != nullptr && option->get_items_expected_max() == 0;
    const int most = option == nullptr ? 1 : std::max(1, option->get_items_expected_min());
    if (equals != std::string::npos) {
      add(name, word.substr(equals + 1));
    } else if (is_flag) {
      add(name, "given");
    } else {
      for (int taken = 0; taken < most && i + 1 < argc && !std::string_view(argv[i + 1]).starts_with("--"); ++taken)
        add(name, argv[++i]);
      settings.try_emplace(name, "given");
    }
  }
  return settings;
}

std::string reason_of(const CLI::App& app, const CLI::ParseError& error) {
  if (dynamic_cast<const CLI::ExtrasError*>(&error) == nullptr) return error.what();
  const std::vector<std::string> extras = app.remaining();
  const std::string meant = extras.empty() ? "" : nearest_option(app, extras.front());
  return fmt::format("not expected: {}{}", fmt::join(extras, " "),
                     meant.empty() ? "" : fmt::format("; did you mean {}?", meant));
}

} // namespace

void add_config_option(CLI::App& app) {
  app.add_option("--config")
      ->description("read options from `key = value` lines; the command line overrides them")
      ->check(not_empty())
      ->option_text("FILE");
}

std::optional<std::vector<std::string>> parse_command_line(const core::Communicator& comm, CLI::App& app, int argc,
                                                           char** argv, const CommandSyntax& syntax) {
  core::set_option_prefix("--");
  add_help_all(app);
  Arguments arguments(app, {argv, argv + argc});
  core::Settings settings = settings_of(app, argc, argv);
  settings["the program"] = app.get_name() + " " + core::build_identity();
  const bool wants_help = arguments.has("--help") || arguments.has("--help-all");
  if (arguments.has("--config") && !wants_help) {
    core::require_same_settings(comm, settings); // all ranks must take part in the merge
    merge_config(comm, arguments, syntax.alternatives);
  }
  settings.merge(environment_settings(app, arguments.words()));
  core::require_same_settings(comm, settings);
  try {
    if (wants_help) throw CLI::CallForHelp(); // CLI11 2.1 would check the other options first
    app.parse(std::vector(arguments.words().rbegin(), arguments.words().rend() - 1));
    return arguments.words();
  } catch (const CLI::CallForVersion& version) {
    if (comm.rank() == 0) fmt::print("{}\n", version.what());
  } catch (const CLI::Success&) {
    print_help(comm, app, arguments, syntax);
  } catch (const CLI::ParseError& error) {
    throw core::InputError(fmt::format("{} (see {} --help)", arguments.located(reason_of(app, error)), app.get_name()));
  }
  return std::nullopt;
}

std::optional<std::vector<std::string>> parse_command_line(const core::Communicator& comm, const TableCommand& command,
                                                           const OptionTable& table, std::span<char*> words,
                                                           OptionValues& values) {
  CLI::App app(command.description, command.name);
  app.footer(command.footer);
  if (command.algorithm != nullptr) {
    add_config_option(app);
    app.set_version_flag("--version", command.name + " " + command.version);
    app.add_option("algorithm", *command.algorithm)->required(command.algorithm->empty());
  }
  if (!command.hidden_flag.empty()) app.add_flag(command.hidden_flag)->group("");
  table.declare(app, &values);
  return parse_command_line(comm, app, static_cast<int>(words.size()), words.data(), command.syntax);
}

OptionValues parse_words(const OptionTable& table, const std::vector<std::string>& words, const char* name,
                         std::string& argument) {
  OptionValues values;
  CLI::App app;
  app.set_help_flag();
  app.add_option(name, argument)->required();
  table.declare(app, &values);
  try {
    app.parse(std::vector(words.rbegin(), words.rend()));
  } catch (const CLI::ParseError& error) {
    throw core::InputError(reason_of(app, error) + " (see " + program_name() + " --help)");
  }
  return values;
}

bool answers_itself(const core::Communicator& comm, CLI::App& app, int argc, char** argv) {
  return !parse_command_line(comm, app, argc, argv, {});
}

void suggest_known(const char* what, std::string_view word, std::span<const std::string> known) {
  if (std::ranges::find(known, word) != known.end()) return;
  const std::string nearest = core::nearest_word(known, word);
  if (!nearest.empty()) throw core::InputError(fmt::format("unknown {} '{}'; did you mean {}?", what, word, nearest));
}

std::pair<std::size_t, double> parse_straggler(const std::string& text, const char* number) {
  const std::size_t colon = text.find(':');
  std::size_t who = 0;
  double factor = 0;
  const char* const end = text.data() + std::min(colon, text.size());
  const auto [stop, error] = std::from_chars(text.data(), end, who);
  if (colon == std::string::npos || error != std::errc{} || stop != end ||
      !CLI::detail::lexical_cast(text.substr(colon + 1), factor))
    throw core::InputError(fmt::format("--straggler {}: {}:FACTOR is wanted, as in 3:4", text, number));
  return {who, factor};
}

std::uint64_t parse_memory_limit(const std::string& text) {
  if (text == "off") return std::numeric_limits<std::uint64_t>::max();
  std::uint64_t number = 0;
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, number);
  const std::size_t power = stop == end ? 0 : std::string_view("KMGT").find(*stop) + 1; // npos + 1 is 0
  const bool is_whole = stop == end || (power != 0 && stop + 1 == end);
  if (error != std::errc{} || !is_whole || number == 0 ||
      number > std::numeric_limits<std::uint64_t>::max() >> (10 * power))
    throw core::InputError(fmt::format("--memory-limit {}: auto, off or bytes are wanted, as 500M or 12G", text));
  return number << (10 * power);
}

void take_standard_input(const core::Communicator& comm, std::string& path) {
  if (path != "-" && path != core::kStandardInput) return;
  core::share_standard_input(comm);
  path = core::kStandardInput;
}

CLI::Validator real_between(double least, double most) {
  return {[=](const std::string& text) -> std::string {
            double x = 0;
            if (CLI::detail::lexical_cast(text, x) && x >= least && x <= most) return {};
            return fmt::format(
                "{} is not a number {}", text,
                most < 1e300 ? fmt::format("from {} to {}", least, most) : fmt::format("of at least {}", least));
          },
          "NUMBER"};
}

CLI::Validator whole_number(std::uint64_t least) {
  return {[least](const std::string& text) -> std::string {
            std::uint64_t n = 0;
            const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), n);
            if (error == std::errc{} && end == text.data() + text.size() && n >= least) return {};
            return fmt::format("{} is not a whole number of at least {}, or too large", text, least);
          },
          "NUMBER"};
}

CLI::Validator not_empty() {
  return {[](const std::string& text) { return text.empty() ? std::string("the value is empty") : std::string(); },
          "TEXT"};
}

CLI::Validator output_name() {
  return {[](std::string& text) {
            if (text == "-") text = "/dev/stdout";
            return text.empty() ? std::string("the value is empty") : std::string();
          },
          "TEXT"};
}

void require_shared_target(const std::string& path, const char* what) {
  const bool is_standard_output = path == "-";
  if (!is_standard_output) core::require_writable_target(path);
  if (is_standard_output || !core::is_regular_or_new(path))
    throw core::InputError(fmt::format("cannot write {}: {} need a regular file, which all ranks write", path, what));
}

std::string value_in(const std::vector<std::string>& words, const std::string& option) {
  std::string value;
  for (std::size_t i = 1; i < words.size(); ++i) {
    if (words[i - 1] == option) value = words[i];
    if (words[i].starts_with(option + '=')) value = words[i].substr(option.size() + 1);
  }
  return value;
}

} // namespace drivers
