#include "drill.hpp"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <filesystem>
#include <limits>

#include <fmt/format.h>
#include <unistd.h>

#include "core/files/atomic_folder.hpp"
#include "core/run/metrics.hpp"
#include "documents.hpp"
#include "faults.hpp"
#include "own_folder.hpp"
#include "results.hpp"

namespace command {
namespace {

using Kind = UserJob::Kind;
using nlohmann::json;

/// Then the last checkpoint has the result, and no step depends on what it lacks.
bool was_struck_after_its_steps(const JobRun& run) {
  return run.time_of("steps_end") && run.time_of("steps_end") < run.time_of("fault");
}

bool was_relaunched(const JobRun& run) {
  return run.time_of("restart").has_value();
}

json recoveries_of(const JobRun& run) {
  return run.metrics.value("recoveries", json::array());
}

/// A timer strikes without an event.
void add_timed_faults(const Fault& fault, JobRun& run) {
  const double start = run.time_of("ready").value_or(0);
  for (const double seconds : fault.seconds) run.outcome.timeline.add(start + seconds, {{"kind", "fault"}});
}

double largest_difference_of(const JobRun& first, const JobRun& second) {
  double largest = largest_difference(first.result, second.result);
  for (std::size_t i = 0; i < first.further_results.size(); ++i)
    largest = std::max(largest, largest_difference(first.further_results[i], second.further_results.at(i)));
  return largest;
}

/// As if the victims' hosts had died: the message logs belong on a local disk.
void remove_message_logs(const Fault& fault, const std::string& folder) {
  std::error_code no_such_folder;
  for (const char* const place : {"/checkpoints", "/log-dir"}) {
    for (const auto& entry : std::filesystem::directory_iterator(folder + place, no_such_folder)) {
      const std::string name = entry.path().filename();
      const auto owns_it = [&](int rank) { return name.ends_with(fmt::format("-{}", rank)); };
      if (name.starts_with("log-") && std::ranges::any_of(fault.ranks, owns_it)) std::filesystem::remove_all(entry);
    }
  }
}

bool has_files(const std::string& folder) {
  std::error_code no_such_folder;
  const std::filesystem::recursive_directory_iterator entries(folder, no_such_folder);
  return std::any_of(begin(entries), end(entries), [](const auto& entry) { return entry.is_regular_file(); });
}

/// Where the job itself would write checkpoints, or make their folder. InputError if it could not write there.
std::string place_of_checkpoints(const UserJob& job) {
  const std::string given = job.option("--checkpoint-dir");
  if (given.empty()) return ".";
  std::filesystem::path place = std::filesystem::absolute(given);
  std::error_code no_such_file;
  while (!std::filesystem::exists(place, no_such_file)) place = place.parent_path();
  if (!std::filesystem::is_directory(place) || access(place.c_str(), W_OK | X_OK) != 0)
    throw core::InputError(fmt::format("the job's --checkpoint-dir {}: cannot write in {}", given, place.string()));
  return place;
}

class Drill {
 public:
  Drill(const DrillOptions& options, UserJob job)
      : options_(options),
        job_(std::move(job)),
        folder_(std::filesystem::absolute(options.directory), "superstep-drill") {}

  [[nodiscard]] int run() {
    if (options_.keeps_files) {
      folder_.keep();
      say("the files of the runs are kept in " + folder_.path());
    }
    measure();
    int failures = 0;
    for (int number = 0; number < options_.kills + options_.freezes + options_.lost_nodes; ++number)
      failures += disturb(number) ? 0 : 1;
    for (int extra = 0; extra < kMostExtraKills && failures == 0 && lacks_a_checkpoint(); ++extra) {
      say("\n"
          "that run used no checkpoint; trying again");
      const double middle = options_.between.value_or(Interval{}).at(0.5);
      options_.between = came_late_ ? Interval{0, middle} : Interval{middle, 1};
      failures += disturb(0) ? 0 : 1;
    }
    return conclude(failures);
  }

 private:
  static constexpr int kMostExtraKills = 3;

  /// The drill cannot set the interval of a script's checkpoints, so all faults may have come before the first.
  [[nodiscard]] bool lacks_a_checkpoint() const {
    return job_.kind() == Kind::script && job_.has("--checkpoint-dir") && !has_restored_ && !had_checkpoint_files_;
  }

  /// Returns the exit code.
  [[nodiscard]] int conclude(int failures) {
    say("");
    const bool passed = failures == 0 && !lacks_a_checkpoint();
    if (passed && !has_restored_) {
      warn(job_.kind() == Kind::script
               ? "no run used a checkpoint of Superstep; the drill cannot tell whether the script resumed from its own"
               : "every run started again from the beginning, so no checkpoint was tested; try a longer job");
    }
    if (passed)
      say(fmt::format("passed: {0} of {0} disturbed runs gave the result of the undisturbed one", runs_.size()));
    else if (failures > 0)
      say(fmt::format("FAILED: {} of {} disturbed runs", failures, runs_.size()));
    else
      say("FAILED: no run had a checkpoint to resume from; let the script write more of them, or run longer");
    if (!options_.json.empty()) write_json(options_.json, document(passed));
    return passed ? 0 : 1;
  }

  void say(const std::string& line) const {
    std::FILE* const stream = options_.json == "-" ? stderr : stdout;
    fmt::print(stream, "{}\n", line);
    (void)std::fflush(stream);
  }

  void warn(const std::string& text) {
    warnings_.push_back(text);
    say("warning: " + text);
  }

  [[nodiscard]] JobRun run_undisturbed(const std::string& name) const {
    UserJob job = job_;
    job.remove("--inject");
    if (job.kind() == Kind::training && job_.has("--inject")) { // a fault changes defaults, also one that never strikes
      const char* const victim = job_.option("--inject").starts_with("bitflip") ? "bitflip,worker=0" : "rank=0";
      job.add("--inject", fmt::format("{},step={}", victim, std::numeric_limits<std::int64_t>::max()));
    }
    arm({}, job);
    JobRun run = run_job(job, {.folder = folder_.path() + '/' + name, .seconds = options_.timeout});
    if (!run.failure.empty()) {
      fmt::print(stderr, "{}", run.outcome.last_lines());
      throw core::InputError("the job fails undisturbed: " + run.failure);
    }
    if (run.time_of("resume"))
      throw core::InputError("the undisturbed job has resumed an earlier one; let it take --checkpoint-dir");
    if (std::ranges::count(run.outcome.timeline.events, "ready", &Event::kind) > 1)
      throw core::InputError("the command starts several MPI jobs, not one; see `superstep check`");
    std::filesystem::remove_all(folder_.path() + '/' + name + "/checkpoints");
    return run;
  }

  /// Twice: for the number of steps, and then with the drill's checkpoints for the time.
  void measure() {
    if (job_.kind() != Kind::script) job_.remove_flag("--quiet");
    const JobRun first = run_undisturbed("first");
    if (job_.kind() != Kind::script) plan_checkpoints(first.metrics);
    undisturbed_ = run_undisturbed("undisturbed");
    if (const std::string difference = difference_from_undisturbed(first); !difference.empty()) {
      throw core::InputError(
          fmt::format("between two undisturbed runs {}; an asynchronous job needs a --tolerance above that, and a "
                      "script needs fixed seeds",
                      difference));
    }
    if (options_.between) measure_seconds(undisturbed_);
    const std::string steps = fmt::format("{} {}s with a checkpoint every {}, in ", length_.all_steps(),
                                          name_of_step(job_), length_.checkpoint_every);
    say(fmt::format("undisturbed: {}{:.2f} s; seed {}", job_.kind() == Kind::script ? "" : steps,
                    undisturbed_.outcome.seconds, options_.seed));
  }

  void plan_checkpoints(const json& metrics) {
    constexpr std::uint64_t kCheckpoints = 8;
    if (job_.kind() == Kind::graph) {
      length_.steps = {metrics.at("supersteps").get<std::uint64_t>()};
      for (const json& later : metrics.value("then", json::array())) length_.steps.push_back(later.at("supersteps"));
    } else {
      length_.steps = {metrics.at("gradients").get<std::uint64_t>() / metrics.at("workers").get<std::uint64_t>()};
    }
    if (metrics.value("optimizer", "") == "lbfgs" &&
        !job_.has("--optimizer")) { // then faults and checkpoints count passes
      job_.set("--optimizer", "lbfgs");
      job_.remove("--checkpoint-every");
    }
    length_.checkpoint_every = std::strtoull(job_.option("--checkpoint-every").c_str(), nullptr, 10);
    const char* const interval = job_.has("--checkpoint-seconds") ? "--checkpoint-seconds" : "--checkpoint-every";
    const bool is_zero = job_.has(interval) && job_.option(interval).find_first_not_of("0.") == std::string::npos;
    if (length_.checkpoint_every == 0 && is_zero)
      warn(fmt::format("the drill writes checkpoints despite {} 0; your own job may start again from the beginning",
                       interval));
    if (length_.checkpoint_every == 0)
      length_.checkpoint_every = std::max<std::uint64_t>(1, length_.all_steps() / kCheckpoints);
    job_.set("--checkpoint-every", std::to_string(length_.checkpoint_every));
    if (job_.has("--checkpoint-dir") || job_.has("--checkpoint-memory")) return;
    job_.set("--checkpoint-dir", "checkpoints");
    warn("the drill adds --checkpoint-dir; without it your own job would start again from the beginning");
  }

  void measure_seconds(const JobRun& run) {
    const std::optional<double> start = run.time_of("ready");
    if (!start) {
      throw core::InputError(
          "the ranks have not reported their start: they must use this release of Superstep, and keep their "
          "environment and standard error");
    }
    const double seconds = run.time_of("finish").value_or(run.outcome.seconds) - *start;
    const json& metrics = run.metrics;
    const double end = std::max(0.0, seconds - metrics.value("output_seconds", 0.0));
    double of_steps = metrics.value("run_seconds", metrics.value("train_seconds", seconds));
    for (const json& later : metrics.value("then", json::array())) of_steps += later.value("run_seconds", 0.0);
    length_.whole = {0, seconds};
    length_.of_steps = {std::max(0.0, end - of_steps), end};
    if (const std::optional<double> begin = run.time_of("steps_begin"))
      length_.of_steps = {*begin - *start, run.time_of("steps_end").value_or(*start + seconds) - *start};
  }

  /// Empty if there is none, or none above the tolerance.
  [[nodiscard]] std::string difference_from_undisturbed(const JobRun& run) const {
    if (run.checksum == undisturbed_.checksum) return "";
    const bool trains = job_.kind() == Kind::training;
    const auto loss = [](const JobRun& of) { return of.metrics.at("train_loss").get<double>(); };
    const double difference =
        trains ? std::abs(loss(run) - loss(undisturbed_)) : largest_difference_of(run, undisturbed_);
    if (options_.tolerance > 0 && difference <= options_.tolerance) return "";
    if (std::isinf(difference)) return "the result differs";
    return fmt::format("the result differs by {:.3g}{}", difference, trains ? " in the training loss" : "");
  }

  [[nodiscard]] JobRun run_with(const Fault& fault, const std::string& folder) {
    constexpr double kLeastSilence = 2, kSlack = 120;
    const double seconds = undisturbed_.outcome.seconds;
    UserJob job = job_;
    arm(fault, job);
    double silence = std::strtod(job.option("--timeout").c_str(), nullptr);
    if (fault.freezes && silence == 0 && job.kind() != Kind::script) {
      silence = std::ceil(std::max(kLeastSilence, seconds));
      job.set("--timeout", fmt::to_string(silence));
    }
    bool had_files = false;
    const auto take = [&](const json& event) {
      if (event.at("kind") != "restart" || event.at("number") != 1) return;
      had_files = has_files(folder + "/checkpoints");
      remove_message_logs(fault, folder);
    };
    std::filesystem::remove_all(folder);
    JobRun run = run_job(job, {.folder = folder,
                               .seconds = options_.timeout > 0 ? options_.timeout : 10 * seconds + silence + kSlack,
                               .supervision = job.supervision().value_or(Words{"--delay", "0", "--max-restarts", "2"}),
                               .take_event = take});
    add_timed_faults(fault, run);
    came_late_ = was_struck_after_its_steps(run);
    if (!came_late_ && run.outcome.timeline.has_restored_state) has_restored_ = true;
    if (had_files && !run.time_of("steps_begin")) had_checkpoint_files_ = true;
    return run;
  }

  /// Whether the fault came in time.
  [[nodiscard]] bool has_struck(const Fault& fault, const JobRun& run) const {
    if (was_relaunched(run)) return true;
    const auto working = std::ranges::count_if(fault.ranks, [&](int rank) { return rank < job_.working_ranks(); });
    if (working == 0 && !fault.ranks.empty()) return run.time_of("fault") < run.time_of("finish");
    if (job_.kind() == Kind::script) return run.time_of("recovery").has_value();
    std::ptrdiff_t lost = 0;
    for (const json& recovery : recoveries_of(run)) lost += std::ssize(recovery.at("lost"));
    return lost >= std::max<std::ptrdiff_t>(working, 1);
  }

  [[nodiscard]] std::string failure_of(const JobRun& run) const {
    if (!run.failure.empty()) return "the job has not recovered: " + run.failure;
    const std::string difference = difference_from_undisturbed(run);
    if (difference.empty()) return "";
    if (job_.kind() == Kind::script && run.outcome.timeline.last_ranks < job_.ranks())
      return difference + "; on fewer ranks a training rounds differently and needs a --tolerance";
    return difference + "; does the program keep state outside of its checkpoints?";
  }

  /// Returns whether the job has survived with the right result. A fault that comes too late is drawn again.
  bool disturb(int number) {
    constexpr int kMostAttempts = 30;
    const std::string folder = fmt::format("{}/{}", folder_.path(), runs_.size() + 1);
    if (number == options_.kills && options_.freezes > 0 && job_.kind() != Kind::script && !job_.has("--timeout"))
      warn("the drill adds --timeout; without it your own job would wait for a frozen rank");
    for (int attempt = 1;; ++attempt) {
      const Fault fault = draw_fault(options_, job_, length_, undisturbed_.outcome.timeline, number, attempt);
      say('\n' + description_of(fault, job_));
      const JobRun run = run_with(fault, folder);
      std::string failure = failure_of(run);
      if (failure.empty()) std::filesystem::remove_all(folder + "/checkpoints");
      if (!options_.keeps_files) std::filesystem::remove_all(folder);
      if (failure.empty() && !has_struck(fault, run)) {
        if (attempt < kMostAttempts && !fault.ranks.empty()) {
          say("the job was done before that");
          if (options_.between && recoveries_of(run).empty()) measure_seconds(run); // it may have become faster
          continue;
        }
        failure = "no rank was lost, so this run shows nothing; is the job too short?";
      }
      if (failure.empty() && was_relaunched(run) && run.outcome.timeline.last_nodes.contains(fault.node))
        warn(fmt::format("the relaunch has used {} again, so it does not show that the job runs without it",
                         fault.node));
      record(fault, run, failure);
      return failure.empty();
    }
  }

  void record(const Fault& fault, const JobRun& run, const std::string& failure) {
    const double lost = std::max(0.0, run.outcome.seconds - undisturbed_.outcome.seconds);
    const char* const recovery = was_relaunched(run) ? "by relaunch" : "in place";
    const char* const result =
        run.checksum == undisturbed_.checksum ? "the same result" : "a result within the tolerance";
    for (const auto& [seconds, event, kind] : run.outcome.timeline.events)
      say(fmt::format("{:8.2f} s  {}", seconds, event));
    say(fmt::format(
        "{:8.2f} s  {}", run.outcome.seconds,
        failure.empty() ? fmt::format("{}, {}; {:.2f} s lost", recovery, result, lost) : "FAILED: " + failure));
    if (!run.failure.empty()) say(run.outcome.last_lines());
    json entry{{"fault", fault.name()},
               {"node", fault.node.empty() ? json() : json(fault.node)},
               {"algorithm", fault.algorithm.value_or(0)},
               {"ranks_of_last_launch", run.outcome.timeline.last_ranks},
               {"ranks", fault.ranks},
               {"step", fault.seconds.empty() && !fault.ranks.empty() ? json(fault.step) : json()},
               {"after_seconds", fault.seconds},
               {"passed", failure.empty()},
               {"reason", failure},
               {"relaunched", was_relaunched(run)},
               {"seconds", run.outcome.seconds},
               {"lost_seconds", lost},
               {"timeline", run.outcome.timeline.events}};
    if (!failure.empty()) entry["output"] = run.outcome.output;
    runs_.push_back(std::move(entry));
  }

  [[nodiscard]] json document(bool passed) const {
    return {{"passed", passed},
            {"seed", options_.seed},
            {"steps", length_.all_steps()},
            {"checkpoint_every", length_.checkpoint_every},
            {"undisturbed_seconds", undisturbed_.outcome.seconds},
            {"runs", runs_},
            {"warnings", warnings_},
            {"kept", options_.keeps_files ? json(folder_.path()) : json()},
            {"stamp", core::build_stamp()}};
  }

  DrillOptions options_;
  UserJob job_;
  OwnFolder folder_;
  JobRun undisturbed_;
  JobLength length_;
  bool has_restored_ = false;
  bool had_checkpoint_files_ = false; // which may be the script's own
  bool came_late_ = false;            // the last fault
  json runs_ = json::array();
  std::vector<std::string> warnings_;
};

} // namespace

int drill(DrillOptions options, Words words) {
  if (options.kills + options.freezes + options.lost_nodes == 0)
    throw core::InputError("--kills, --freezes and --lost-nodes are all 0");
  const UserJob job(std::move(words), options.ranks);
  if (job.kind() == Kind::collectives) throw core::InputError("ringbench does not survive the death of a rank");
  if (job.has("--inject") && (options.freezes > 0 || options.lost_nodes > 0 || options.victims > 1 || options.between))
    throw core::InputError(
        "the job's --inject names the fault, so it excludes --freezes, --lost-nodes, --victims and --between");
  if (job.kind() == Kind::script) {
    if (!job.has("--output") && replaced(job.words(), kOutputPlaceholder, "") == job.words())
      throw core::InputError("a script's result is compared too: write {output} where it takes the name of that file");
    if (!options.between) options.between = Interval{};
  }
  if (options.victims > 1 && options.kills + options.freezes == 0)
    throw core::InputError("--victims is for --kills and --freezes; a run of --lost-nodes loses one node");
  if (options.victims > (options.between ? job.ranks() : job.working_ranks()))
    throw core::InputError(fmt::format("--victims {}: the job has fewer ranks", options.victims));
  const std::string place = place_of_checkpoints(job);
  if (options.directory.empty()) options.directory = place;
  if (job.kind() != Kind::script && job.has("--output")) {
    const std::string output = job.option("--output");
    if (output.ends_with('/'))
      core::require_replaceable_folder(output);
    else
      core::require_writable_target(output);
  }
  return Drill(options, job).run();
}

} // namespace command
