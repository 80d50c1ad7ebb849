// Marks by which another thread sees that a rank waits for other ranks and gets nowhere (run/wait_monitor.hpp). A rank
// waits either inside one call of MPI, or in a loop that polls and pauses. Whatever is not marked counts as work, so a
// missing mark can hide a hang, but cannot end a healthy job.
//
// Only the marks of one thread count: a background thread may wait while the rank computes. A mark costs a few loads and
// stores, without a fence. All functions are local.
#pragma once

#include <chrono>
#include <cstdint>

namespace core::detail {

/// From now on the marks of the calling thread count, and no others.
void watch_waits_of_this_thread() noexcept;

/// The rank has got further, so the next wait is a new one.
void note_progress() noexcept;
/// A poll has found nothing.
void note_pause() noexcept;
/// The rank polls until `time` in place of work, as a simulated straggler does.
void note_work_until(std::chrono::steady_clock::time_point time) noexcept;

/// Its lifetime is a call of MPI that a polling loop may repeat, such as a test or a flush.
class MpiCall {
 public:
  MpiCall() noexcept;
  ~MpiCall();
  MpiCall(const MpiCall&) = delete;
  MpiCall& operator=(const MpiCall&) = delete;

 private:
  bool is_watched_;
};

/// Its lifetime is a wait that a rank reaches only by getting further, such as a collective call.
class MpiWait {
 public:
  MpiWait() noexcept { note_progress(); }

 private:
  MpiCall call_;
};

/// Measures the current wait by sampling the marks. For any thread.
class WaitSampler {
 public:
  /// Returns for how long the rank has been in one wait, or 0. `seconds` have passed since the last sample.
  double sample(double seconds) noexcept;

 private:
  std::uint64_t progress_ = 0, pauses_ = 0, calls_ = 0;
  double waited_ = 0;
};

} // namespace core::detail
