#include "core/mpi/waiting.hpp"

#include <algorithm>
#include <climits>
#include <cmath>
#include <thread>

#include <sched.h>

#ifdef __linux__
#include <linux/futex.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
#endif

#include "core/mpi/wait_marks.hpp"

namespace core {
namespace {

using Clock = std::chrono::steady_clock;

/// Yields that take longer have given the core to a thread that used up its time slice (2.8 ms and more); one that
/// yields itself, or waits for something, gives it back sooner.
constexpr std::chrono::microseconds kSlow{1500};
/// Sleeping is preferred if that happens again within so many times as long: once, it may have been a rank that computed
/// or an interruption of the machine.
constexpr int kAgainWithin = 10;
/// It is preferred for so many times as long: trying to yield again costs a fiftieth of the time.
constexpr int kSleepFor = 50;

// Of all threads of this process.
std::atomic<Clock::time_point> yields_again_at{};
std::atomic<Clock::time_point> suspicious_until{}; ///< a slow yield that begins before is not the first

} // namespace

bool yield_core() noexcept {
  detail::note_pause();
  const Clock::time_point begin = Clock::now();
  if (begin < yields_again_at.load(std::memory_order_relaxed)) return false;
  sched_yield();
  const Clock::time_point end = Clock::now();
  const Clock::duration lost = end - begin;
  if (lost <= kSlow) return true;
  const Clock::time_point again =
      begin < suspicious_until.load(std::memory_order_relaxed) ? end + kSleepFor * lost : end;
  yields_again_at.store(again, std::memory_order_relaxed);
  suspicious_until.store(again + kAgainWithin * lost, std::memory_order_relaxed);
  return true;
}

void let_simulated_time_pass(unsigned looks) {
  constexpr unsigned kLooksOfLongestPause = 200; // 1.7 ms
  std::this_thread::sleep_for(
      std::chrono::duration<double>(1e-7 * std::pow(1.05, std::min(looks, kLooksOfLongestPause))));
}

PoliteWait usual_wait(int threads) noexcept {
  constexpr unsigned kSpins = 10, kSpinsBeforeSleep = 1000;
  static const unsigned cores = std::thread::hardware_concurrency();
  return PoliteWait(kSpins, static_cast<unsigned>(threads) <= cores ? kSpinsBeforeSleep : 0);
}

static_assert(sizeof(std::atomic<std::uint32_t>) == sizeof(std::uint32_t), "the kernel looks at the plain word");

#ifdef __linux__

void WakingWord::sleep_while(std::uint32_t expected, std::chrono::microseconds longest) noexcept {
  constexpr std::int64_t kPerSecond = 1'000'000;
  timespec limit{};
  limit.tv_sec = static_cast<time_t>(longest.count() / kPerSecond);
  limit.tv_nsec = static_cast<long>(longest.count() % kPerSecond * 1000);
  sleepers_.fetch_add(1, std::memory_order_seq_cst);
  if (value_.load(std::memory_order_seq_cst) == expected)
    syscall(SYS_futex, &value_, FUTEX_WAIT, expected, longest.count() == 0 ? nullptr : &limit, nullptr, 0);
  sleepers_.fetch_sub(1, std::memory_order_relaxed);
}

void WakingWord::wake_all() noexcept {
  syscall(SYS_futex, &value_, FUTEX_WAKE, INT_MAX, nullptr, nullptr, 0);
}

#else

void WakingWord::sleep_while(std::uint32_t expected, std::chrono::microseconds longest) noexcept {
  constexpr std::chrono::microseconds kNap{50};
  if (load() == expected) std::this_thread::sleep_for(longest.count() == 0 || longest > kNap ? kNap : longest);
}

void WakingWord::wake_all() noexcept {}

#endif

} // namespace core

namespace core {

namespace {
constexpr int kYields = 64; // a peer on the same core needs a few turns; sleeping costs at least 50 microseconds
} // namespace

void Backoff::pause() {
  if (pauses_ == 0) detail::note_progress();
  detail::note_pause();
  ++pauses_;
  if (pauses_ <= kYields && yield_core()) return;
  const int doublings = std::clamp((pauses_ - kYields) / 4, 0, 20);
  std::this_thread::sleep_for(std::min(std::chrono::microseconds{20} * (1 << doublings), longest_));
}

} // namespace core
