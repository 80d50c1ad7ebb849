#include "run/wait_monitor.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <thread>

#include "core/detail/clock.hpp"
#include "core/detail/mpi/simulation.hpp"
#include "core/job_events.hpp"
#include "core/mpi/wait_marks.hpp"
#include "mpi/rank_deaths.hpp"

namespace core::detail {
namespace {

constexpr std::chrono::duration<double> kSamplePeriod{0.2};
/// Without a timeout, supervise only warns, and shorter waits are not worth a line from every rank.
constexpr double kLongWaitSeconds = 20;

std::atomic<double> wait_timeout{0}, current_wait{0};

[[noreturn]] void monitor_waits() {
  WaitSampler sampler;
  std::uint64_t wait_number = 0;
  double reported = 0; // the length of this wait at its last report
  for (Stopwatch since_sample;;) {
    std::this_thread::sleep_for(kSamplePeriod);
    // Time in which the whole process was suspended does not count.
    const double waited = sampler.sample(std::min(since_sample.lap(), 4 * kSamplePeriod.count()));
    current_wait = waited;
    if (waited == 0) reported = 0;
    const double timeout = wait_timeout;
    const double long_wait = timeout > 0 ? timeout : kLongWaitSeconds;
    if (waited < long_wait || waited < reported + long_wait / 2) continue;
    if (reported == 0) ++wait_number;
    reported = waited;
    report_event("waiting",
                 {{"number", wait_number}, {"seconds", waited}, {"timeout", timeout}, {"dead", known_rank_deaths()}});
  }
}

} // namespace

void start_wait_monitor() {
  static std::atomic<bool> has_started{false};
  if (kSimulated || has_started.exchange(true)) return;
  watch_waits_of_this_thread();
  // Signals are for the threads that know what to do with them.
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  std::thread(monitor_waits).detach();
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

void set_wait_timeout(double seconds) noexcept {
  wait_timeout = seconds;
}

double seconds_waited() noexcept {
  return current_wait;
}

} // namespace core::detail
