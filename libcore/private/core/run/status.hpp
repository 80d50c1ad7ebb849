// What a long job is doing, for its user.
//
// The code that works reports its progress by the functions below. They work like logging, from anywhere in the
// libraries, and only store what is said. A StatusReporter, if the program has one on this rank, prints it now and
// then. It has a thread of its own, because a rank that reads a large file or computes a long superstep reports nothing
// meanwhile.
//
// All functions are local, and safe to call from any thread.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>

namespace core {

/// How much there is to do in a phase, where that is known.
struct StatusPlan {
  std::optional<std::uint64_t> steps = {}; ///< of the phase
  /// Where the phase begins in the whole job, as a fraction: the third of eight runs goes from 2/8 to 3/8.
  double from = 0, to = 1; ///< where it ends
};

/// Begins a phase of the job: "loading web.el".
void begin_status(std::string phase, const StatusPlan& plan = {});
/// `done` steps of the phase are done. `step` is the name of one step, `detail` further text. Call it a few times a
/// second at most, because it takes strings.
void update_status(std::string_view step, std::uint64_t done, std::string detail);
/// Ends the phase. A StatusReporter made with `asked` prints a line at once.
void end_status();

/// The phase that began last; empty before the first.
[[nodiscard]] std::string current_phase();

/// How far the work is.
struct Completion {
  double fraction = 0;                ///< from 0 to 1
  std::optional<double> seconds_left; ///< if it goes on as fast as it went so far
};
/// How far the job of this process is; nothing where its end is not known.
[[nodiscard]] std::optional<Completion> current_completion();
/// The same for any work: the fraction `first` was done at its start, `fraction` is done `seconds` later.
[[nodiscard]] Completion completion_of(double fraction, double first, double seconds);

/// While it lives nothing is printed of the status, and a line that was being rewritten on a terminal is gone: for
/// code that prints something else.
class StatusPause {
 public:
  StatusPause();

 private:
  std::unique_lock<std::mutex> lock_;
};

/// Prints the status of this process to standard error: on a terminal as one line that is rewritten, else a line every
/// ten seconds.
class StatusReporter {
 public:
  /// `asked`: the user wants to see more of it: without a terminal too a line a second, and one at the end of each
  /// phase that has steps. The environment variable SUPERSTEP_PROGRESS_SECONDS sets the time between two lines in any
  /// case; InputError if it is no time.
  explicit StatusReporter(bool asked);
  ~StatusReporter();
  StatusReporter(const StatusReporter&) = delete;
  StatusReporter& operator=(const StatusReporter&) = delete;

 private:
  void run(bool terminal, double first_seconds, double every_seconds);

  std::mutex mutex_;
  std::condition_variable ended_changed_;
  bool ended_ = false;
  std::thread thread_;
};

} // namespace core
