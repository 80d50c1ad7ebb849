#include "drill.hpp"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <filesystem>
#include <limits>

#include <fmt/format.h>

#include "core/files/atomic_file.hpp"
#include "core/random.hpp"
#include "core/run/metrics.hpp"
#include "own_folder.hpp"
#include "user_job.hpp"

namespace command {
namespace {

struct Blow {
  bool freezes;
  int rank;
  std::uint64_t step;
};

class Drill {
 public:
  Drill(const DrillOptions& options, const UserJob& job)
      : options_(options), job_(job), folder_(std::filesystem::absolute(options.directory), "superstep-drill") {}

  [[nodiscard]] int run() {
    run_undisturbed();
    int failures = 0;
    for (int number = 0; number < options_.kills + options_.freezes; ++number)
      failures += disturb(draw(number)) ? 0 : 1;
    say(failures == 0
            ? fmt::format("passed: all {} disturbed runs gave the result of the undisturbed one", runs_.size())
            : fmt::format("FAILED: {} of {} disturbed runs", failures, runs_.size()));
    if (!options_.json.empty()) write_json(failures == 0);
    return failures == 0 ? 0 : 1;
  }

 private:
  void say(const std::string& line) const {
    std::FILE* const stream = options_.json == "-" ? stderr : stdout;
    fmt::print(stream, "{}\n", line);
    (void)std::fflush(stream);
  }
  [[nodiscard]] const char* unit() const noexcept { return job_.trains() ? "step" : "superstep"; }

  /// Twice: for the number of steps, and then with the drill's checkpoints for the time.
  void run_undisturbed() {
    constexpr std::uint64_t kCheckpoints = 8;
    const double limit = options_.timeout > 0 ? options_.timeout : std::numeric_limits<double>::infinity();
    const auto succeeded = [](JobRun run) {
      if (run.metrics.is_null()) throw core::InputError("the job fails undisturbed: " + run.reason());
      return run;
    };
    const JobRun first = succeeded(job_.run({.folder = folder_.path(), .seconds = limit}));
    steps_ = job_.steps_of(first);
    every_ = std::strtoull(job_.option("--checkpoint-every").c_str(), nullptr, 10);
    if (every_ == 0) every_ = std::max<std::uint64_t>(1, steps_ / kCheckpoints);
    undisturbed_ = succeeded(job_.run({.folder = folder_.path(), .checkpoint_every = every_, .seconds = limit}));
    if (undisturbed_.checksum != first.checksum)
      throw core::InputError(
          "two undisturbed runs give different results, as asynchronous jobs do, so a drill can compare nothing");
    say(fmt::format("undisturbed: {} {}s in {:.2f} s, with a checkpoint every {}; seed {}", steps_, unit(),
                    undisturbed_.outcome.seconds, every_, options_.seed));
    if (steps_ <= 2 * every_ + 1)
      say("warning: the job is so short that the drill may test only a new start, and no checkpoint");
  }

  /// After the second checkpoint has begun, by when the first is complete; in a short job earlier.
  [[nodiscard]] Blow draw(int number) const {
    core::CounterRandom random(options_.seed, static_cast<std::uint64_t>(number));
    const auto below = [&](std::uint64_t end) {
      return static_cast<std::uint64_t>(random.uniform() * static_cast<double>(end));
    };
    const std::uint64_t first = std::min(2 * every_ + 1, std::max<std::uint64_t>(steps_, 1) - 1);
    const auto rank = static_cast<int>(below(static_cast<std::uint64_t>(job_.working_ranks())));
    return {number >= options_.kills, rank, first + below(steps_ - first)};
  }

  /// Returns whether the job has survived it with the right result.
  bool disturb(const Blow& blow) {
    constexpr double kLeastSilence = 2, kSlack = 120;
    const double seconds = undisturbed_.outcome.seconds;
    Words more{"--inject",
               fmt::format("rank={},{}={},signal={}", blow.rank, unit(), blow.step, blow.freezes ? "STOP" : "KILL")};
    double silence = std::strtod(job_.option("--timeout").c_str(), nullptr);
    if (blow.freezes && silence == 0) {
      silence = std::ceil(std::max(kLeastSilence, seconds));
      more.insert(more.end(), {"--timeout", fmt::to_string(silence)});
    }
    say(fmt::format("\nrank {} is {} in {} {}", blow.rank, blow.freezes ? "frozen" : "killed", unit(), blow.step));
    const double limit = options_.timeout > 0 ? options_.timeout : 10 * seconds + silence + kSlack;
    const JobRun run =
        job_.run({.folder = folder_.path(), .checkpoint_every = every_, .seconds = limit, .more = more, .restarts = 1});
    const std::string fault = fault_of(run);
    const double lost = run.outcome.seconds - seconds;
    for (const auto& [time, line] : run.events) say(fmt::format("{:8.2f} s  {}", time, line));
    say(fmt::format("{:8.2f} s  {}", run.outcome.seconds,
                    fault.empty() ? fmt::format("the same result; {:.2f} s lost", lost) : "FAILED: " + fault));
    nlohmann::json entry{{"fault", blow.freezes ? "freeze" : "kill"},
                         {"rank", blow.rank},
                         {"step", blow.step},
                         {"passed", fault.empty()},
                         {"reason", fault},
                         {"seconds", run.outcome.seconds},
                         {"lost_seconds", lost},
                         {"timeline", nlohmann::json::array()}};
    for (const auto& [time, line] : run.events) entry["timeline"].push_back({{"seconds", time}, {"event", line}});
    if (!fault.empty()) entry["output"] = run.outcome.output;
    runs_.push_back(std::move(entry));
    return fault.empty();
  }

  [[nodiscard]] std::string fault_of(const JobRun& run) const {
    if (run.metrics.is_null()) return "the job has not recovered: " + run.reason();
    const bool was_relaunched = std::ranges::any_of(
        run.events, [](const auto& event) { return event.second.starts_with("supervise: restart"); });
    if (!was_relaunched && run.metrics.value("recoveries", nlohmann::json::array()).empty())
      return "no rank was lost, so this run shows nothing; try another --seed";
    if (run.checksum != undisturbed_.checksum)
      return "the result differs from the undisturbed one; does the program keep state outside of its checkpoints?";
    return "";
  }

  void write_json(bool passed) const {
    const nlohmann::json document{{"passed", passed},
                                  {"seed", options_.seed},
                                  {"steps", steps_},
                                  {"checkpoint_every", every_},
                                  {"undisturbed_seconds", undisturbed_.outcome.seconds},
                                  {"runs", runs_},
                                  {"stamp", core::build_stamp()}};
    core::AtomicFile file(options_.json == "-" ? "/dev/stdout" : options_.json);
    file.write(document.dump(2, ' ', false, nlohmann::json::error_handler_t::replace) + '\n');
    file.commit();
  }

  const DrillOptions& options_;
  const UserJob& job_;
  OwnFolder folder_;
  JobRun undisturbed_;
  std::uint64_t steps_ = 0, every_ = 0;
  nlohmann::json runs_ = nlohmann::json::array();
};

} // namespace

int drill(const DrillOptions& options, Words job) {
  if (options.kills + options.freezes == 0) throw core::InputError("--kills and --freezes are both 0");
  const UserJob user_job(std::move(job));
  if (user_job.kind() == UserJob::Kind::collectives)
    throw core::InputError("ringbench does not survive the death of a rank");
  return Drill(options, user_job).run();
}

} // namespace command
