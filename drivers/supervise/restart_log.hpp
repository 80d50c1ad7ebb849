// What a job that is started again should know of the launches before it: its live view displays it
// (libmonitor, monitor::story_of_restarts()). It travels in the environment, which launchers pass on to ranks at least
// on their own machine; a job that does not get it does without.
//
// SUPERSTEP_RESTARTS is a JSON list, the oldest restart first, at most the last twenty:
//
//   [{"time": 1700000000.5, "failure": "rank 2 failed: killed by signal 9 (Killed)", "ranks_before": 4,
//     "ranks_after": 3, "restart_time": 1700000001.5}]
#pragma once

#include <algorithm>
#include <optional>
#include <string>

#include <nlohmann/json.hpp>

namespace supervise {

class Story {
 public:
  /// The job has failed, now, and will be started again.
  void add_failure(const std::string& failure, int ranks_before);
  /// It is started again, now: puts the story into this process's environment.
  void tell(int ranks);

 private:
  nlohmann::json restarts_ = nlohmann::json::array();
};

// Which failures a restart cannot mend: those that come again in the same way at the same place. The place is told by
// the checkpoints that the job has left; the way by what was said of the failure.

class Repetition {
 public:
  /// The job has failed. How many times in a row now, in this way and with this last checkpoint?
  int count(const std::string& how, const std::optional<std::string>& checkpoint);

 private:
  std::string last_;
  int times_ = 0;
};

/// For a program without events: names the last complete checkpoint of Superstep's in the directory. Empty if there is
/// none; nothing if that is unknown.
[[nodiscard]] std::optional<std::string> newest_checkpoint(const std::string& directory);

/// For any other program: when a file in the directory was last written, as text. Empty if there is none.
[[nodiscard]] std::string last_change_in(const std::string& directory);

// How long to wait before a restart.

/// Doubles from restart to restart, so that a machine in trouble is not hammered; starts anew after a run that went
/// well for a while.
class RestartDelay {
 public:
  static constexpr double kLongestSeconds = 60;
  static constexpr double kGoodRunSeconds = 600;

  explicit RestartDelay(double first_seconds) : first_(std::min(first_seconds, kLongestSeconds)), next_(first_) {}

  /// The delay after a run of `run_seconds` that failed.
  double after_run(double run_seconds) {
    if (run_seconds > kGoodRunSeconds) next_ = first_;
    const double delay = next_;
    next_ = std::min(2 * next_, kLongestSeconds);
    return delay;
  }

 private:
  double first_;
  double next_;
};

} // namespace supervise
