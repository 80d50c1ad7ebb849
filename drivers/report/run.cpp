#include "run.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <fstream>
#include <sstream>
#include <stdexcept>
#include <system_error>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

namespace report {
namespace {

using nlohmann::json;

/// Metrics of earlier releases lack some keys.
double number(const json& object, const char* key, double absent = 0) {
  return object.contains(key) && object[key].is_number() ? object[key].get<double>() : absent;
}

std::string text(const json& object, const char* key) {
  if (!object.contains(key) || object[key].is_null()) return "";
  return object[key].is_string() ? object[key].get<std::string>() : object[key].dump();
}

/// Without the names of outputs, which differ in every run.
std::map<std::string, std::string> options_of(const json& job) {
  const json stamp = job.value("stamp", json::object());
  std::map<std::string, std::string> options;
  std::istringstream words(text(stamp, "command_line"));
  std::string word, name;
  while (words >> word) {
    if (word.starts_with("--")) {
      name = word.substr(0, word.find('='));
      options[name] = name == word ? "yes" : word.substr(name.size() + 1);
    } else if (!name.empty()) {
      options[name] = options[name] == "yes" ? word : fmt::format("{} {}", options[name], word);
    }
  }
  for (const char* const output :
       {"--metrics", "--output", "--trace", "--light-trace", "--timeline", "--quiet", "--threads"})
    options.erase(output);
  for (const char* const key : {"ranks", "threads"}) options[key] = text(job, key);
  for (const char* const key : {"version", "commit", "hostname", "mpi", "native", "ulfm"})
    options[key] = text(stamp, key);
  return options;
}

std::vector<std::string> failures_of(const json& job) {
  std::vector<std::string> lines;
  if (const std::string step = text(job, "resumed_from"); !step.empty())
    lines.push_back("Resumed from the checkpoint of step " + step);
  for (const json& recovery : job.value("recoveries", json::array())) {
    const std::string from = text(recovery, "restored_from");
    lines.push_back(fmt::format("Lost rank {} in step {}; {} ranks went on from {} after {:.3g} s",
                                fmt::join(recovery.at("lost").get<std::vector<int>>(), ", "),
                                text(recovery, recovery.contains("step") ? "step" : "superstep"),
                                text(recovery, "ranks_after"), from.empty() ? "the start" : "step " + from,
                                number(recovery, "detect_seconds") + number(recovery, "restore_seconds")));
  }
  return lines;
}

/// `step` is the job itself, or an entry of its list `then`.
void describe_graph_run(const json& job, const json& step, Run& run) {
  run.task = text(step, "algorithm");
  run.work = fmt::format("{} on {}", run.task, text(job.value("stamp", json::object()), "graph"));
  run.size = number(step, "edges");
  run.seconds = step.at("run_seconds").get<double>();
  double compute = 0, exchange = 0;
  for (const json& superstep : step.value("per_superstep", json::array())) {
    compute += number(superstep, "compute_seconds");
    exchange += number(superstep, "exchange_seconds");
  }
  // The maxima of a superstep's phases may be those of different ranks, and so add up to more than its time.
  const double checkpoints = number(step, "checkpoint_seconds"), rest = std::max(run.seconds - checkpoints, 0.0);
  compute = std::min(compute, rest);
  exchange = std::min(exchange, rest - compute);
  run.phases = {{"load", number(step, "load_seconds")},
                {"compute", compute},
                {"exchange", exchange},
                {"wait and other", rest - compute - exchange},
                {"checkpoints", checkpoints},
                {"output", number(step, "output_seconds")}};
  if (const std::string rank = text(step, "slowest_rank"); !rank.empty() && number(job, "ranks") > 1)
    run.waited_for = fmt::format("rank {}, {:.2f} × the mean", rank, number(step, "imbalance"));
}

void describe_training(const json& job, Run& run) {
  run.task = text(job, "model");
  run.work = fmt::format("{} on {}", run.task, text(job.value("stamp", json::object()), "data"));
  run.seconds = job.at("train_seconds").get<double>();
  const double waiting = std::min(run.seconds, number(job, "wait_seconds") / std::max(number(job, "workers"), 1.0));
  run.phases = {{"compute", run.seconds - waiting}, {"wait and other", waiting}};
  if (const auto waits = job.value("wait_seconds_by_worker", std::vector<double>()); waits.size() > 1)
    run.waited_for = fmt::format("worker {}, which waited least", std::ranges::min_element(waits) - waits.begin());
}

} // namespace

std::vector<Run> runs_of(const json& job) {
  if (!job.contains("algorithm") && !job.contains("model")) throw std::runtime_error("it names no algorithm or model");
  Run run;
  run.cores = number(job, "ranks", 1) * number(job, "threads", 1);
  run.options = options_of(job);
  run.failures = failures_of(job);
  if (job.contains("algorithm"))
    describe_graph_run(job, job, run);
  else
    describe_training(job, run);
  std::vector<Run> runs{run};
  run.failures.clear();
  for (const json& step : job.value("then", json::array())) describe_graph_run(job, step, runs.emplace_back(run));
  return runs;
}

std::vector<Run> read_runs(const std::string& file) {
  std::ifstream stream(file);
  if (!stream) throw std::system_error(errno, std::generic_category(), "cannot open " + file);
  try {
    std::vector<Run> runs = runs_of(json::parse(stream));
    for (Run& run : runs) run.file = file;
    return runs;
  } catch (const std::exception& error) {
    throw std::runtime_error(fmt::format("{}: this is no metrics file of pregel or pstrain: {}", file, error.what()));
  }
}

} // namespace report
