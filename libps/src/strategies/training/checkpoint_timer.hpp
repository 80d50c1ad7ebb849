// Checkpoints by the clock. A strategy pauses for one as it does for a signal, so all strategies support them, and
// workers that do not wait for each other meet only when a checkpoint is due.
#pragma once

#include <algorithm>

#include "core/detail/clock.hpp"
#include "core/run/stop_request.hpp"
#include "ps/detail/strategies/training/training_checkpoints.hpp"

namespace ps {

/// Seconds of training until the next checkpoint by the clock; 0: none. `written`: TrainingCheckpoints::written().
/// Local.
[[nodiscard]] inline double seconds_until_checkpoint(const CheckpointOptions& options, const nlohmann::json& written) {
  constexpr double kLeastSeconds = 60, kTrainingPerWriting = 50;
  if (options.seconds) return *options.seconds;
  if (options.every != 0) return 0;
  const double writing = written.empty() ? 0 : written.back().at("seconds").get<double>();
  return std::max(kLeastSeconds, kTrainingPerWriting * writing);
}

/// There is one in a process, like the signals that it extends: StopAsked is a plain function. Members are local.
class CheckpointTimer {
 public:
  /// Expires after so many seconds; 0: never.
  static void start(double seconds) noexcept {
    seconds_ = seconds;
    watch_.lap();
  }
  /// A StopAsked: the timer has expired, or a signal has come.
  [[nodiscard]] static bool expired_or_signalled() noexcept {
    return core::StopRequest::made() || (seconds_ > 0 && watch_.seconds() >= seconds_);
  }

 private:
  static inline double seconds_ = 0;
  static inline core::Stopwatch watch_;
};

} // namespace ps
