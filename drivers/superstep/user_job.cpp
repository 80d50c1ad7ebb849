#include "user_job.hpp"

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>

#include <fmt/format.h>

#include "core/clock.hpp"
#include "core/files/checksum.hpp"
#include "own_folder.hpp"

namespace command {
namespace {

std::string checksum_of_file(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::vector<char> buffer(std::size_t{1} << 20);
  std::uint64_t sum = 0, bytes = 0;
  while (file.read(buffer.data(), std::ssize(buffer)) || file.gcount() > 0) {
    const auto piece = std::span(buffer).first(static_cast<std::size_t>(file.gcount()));
    sum = sum * 0x9e3779b97f4a7c15ULL + core::checkpoint::checksum_of(std::as_bytes(piece));
    bytes += piece.size();
  }
  return bytes == 0 ? "" : fmt::format("{:016x} of {} bytes", sum, bytes);
}

bool tells_of_a_failure(const std::string& line) {
  constexpr std::array<std::string_view, 4> kBeginnings{"supervise: ", "recovery", "resumed from", "rank "};
  return std::ranges::any_of(kBeginnings, [&](std::string_view beginning) { return line.starts_with(beginning); });
}

} // namespace

Words without_options(const supervise::LaunchCommand& command, const std::vector<std::string>& options) {
  Words words;
  for (std::size_t i = 0; i < command.words.size(); ++i) {
    const std::string& word = command.words[i];
    const bool is_ours = i > command.program && std::ranges::count(options, word.substr(0, word.find('='))) != 0;
    if (is_ours && word.find('=') == std::string::npos) ++i;
    if (!is_ours && (i <= command.program || word != "--resume")) words.push_back(word);
  }
  return words;
}

std::string JobRun::reason() const {
  if (outcome.exit_code != 0 || outcome.has_timed_out) return outcome.reason();
  return "it has written no result or metrics, as Superstep's programs do";
}

UserJob::UserJob(Words words, int ranks) {
  if (words.empty()) throw core::InputError("the job stands behind --, as in: -- mpirun -n 4 pregel pagerank ...");
  if (std::ranges::none_of(words, supervise::is_launcher)) {
    const Words launcher = default_launcher();
    words.insert(words.begin(), launcher.begin(), launcher.end());
  }
  try {
    command_ = supervise::parse_launch_command(words);
  } catch (const supervise::CommandError&) {
    if (ranks == 0) throw;
    const auto launcher = std::ranges::find_if(words, supervise::is_launcher);
    words.insert(launcher + 1, {"-n", std::to_string(ranks)});
    command_ = supervise::parse_launch_command(words);
  }
  if (const std::string file = option("--config"); !file.empty())
    command_.config = jobs::parse_config(jobs::read_config_text(file), file);
  for (const char* const name : {"--then", "--watch", "--window", "--inject", "--predict"}) {
    if (supervise::program_has_option(command_, name))
      throw core::InputError(fmt::format("the job must be one run with one result: leave {} out", name));
  }
  // The program may stand behind a wrapper, such as that of a container.
  for (const std::string& word : std::span(command_.words).subspan(command_.program)) {
    if (std::filesystem::path(word).filename() == "pstrain") kind_ = Kind::training;
    if (std::filesystem::path(word).filename() == "ringbench") kind_ = Kind::collectives;
  }
}

std::uint64_t UserJob::steps_of(const JobRun& run) const {
  if (!trains()) return run.metrics.at("supersteps");
  return run.metrics.at("gradients").get<std::uint64_t>() / run.metrics.at("workers").get<std::uint64_t>();
}

JobRun UserJob::run(const RunPlan& plan) const {
  const OwnFolder files(plan.folder, "run");
  const std::string result = files.path() + (trains() ? "/model.h5" : "/result.csv");
  const std::string metrics = files.path() + "/metrics.json";
  Words words =
      without_options(command_, {"--output", "--metrics", "--json", "--checkpoint-dir", "--checkpoint-every"});
  words.insert(words.end(), {kind_ == Kind::collectives ? "--json" : "--metrics", metrics});
  // A result that the job asks for is part of its time.
  if (plan.compares || !option("--output").empty()) words.insert(words.end(), {"--output", result});
  if (plan.saves) words.insert(words.end(), {"--checkpoint-dir", files.path() + "/checkpoints"});
  if (plan.checkpoint_every != 0)
    words.insert(words.end(), {"--checkpoint-every", std::to_string(plan.checkpoint_every)});
  words.insert(words.end(), plan.more.begin(), plan.more.end());
  JobRun run;
  const core::Stopwatch watch;
  const auto take = [&](const std::string& line) {
    if (tells_of_a_failure(line)) run.events.emplace_back(watch.seconds(), line);
  };
  Words supervision{"--replace", "--delay", "0", "--max-restarts", std::to_string(plan.restarts)};
  if (!plan.saves) supervision.emplace_back("--from-scratch");
  run.outcome = run_supervised(supervision, words, plan.seconds, take);
  if (run.outcome.exit_code != 0 || run.outcome.has_timed_out) return run;
  const auto written = nlohmann::json::parse(std::ifstream(metrics), nullptr, false);
  if (!written.is_object()) return run;
  // A model's file has the command line too.
  if (plan.compares) run.checksum = trains() ? written.value("parameters_crc32", "") : checksum_of_file(result);
  if (!plan.compares || !run.checksum.empty()) run.metrics = written;
  return run;
}

} // namespace command
