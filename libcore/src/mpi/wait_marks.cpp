#include "core/mpi/wait_marks.hpp"

#include <atomic>
#include <thread>
#include <utility>

namespace core::detail {
namespace {

/// Written by the watched thread alone, so an increment need not be atomic as a whole.
class MarkCounter {
 public:
  void add(int amount) noexcept { value_.store(get() + static_cast<std::uint64_t>(amount), std::memory_order_relaxed); }
  [[nodiscard]] std::uint64_t get() const noexcept { return value_.load(std::memory_order_relaxed); }

 private:
  std::atomic<std::uint64_t> value_{0};
};

struct WaitMarks {
  std::atomic<std::thread::id> thread{};
  std::atomic<std::chrono::steady_clock::time_point> works_until{};
  MarkCounter progress, pauses, calls, open_calls;
};

WaitMarks wait_marks;

bool is_watched_thread() noexcept {
  return wait_marks.thread.load(std::memory_order_relaxed) == std::this_thread::get_id();
}

} // namespace

void watch_waits_of_this_thread() noexcept {
  wait_marks.thread = std::this_thread::get_id();
}

void note_progress() noexcept {
  if (is_watched_thread()) wait_marks.progress.add(1);
}

void note_pause() noexcept {
  if (is_watched_thread()) wait_marks.pauses.add(1);
}

void note_work_until(std::chrono::steady_clock::time_point time) noexcept {
  if (is_watched_thread() && time > wait_marks.works_until.load(std::memory_order_relaxed))
    wait_marks.works_until.store(time, std::memory_order_relaxed);
}

MpiCall::MpiCall() noexcept : is_watched_(is_watched_thread()) {
  if (!is_watched_) return;
  wait_marks.calls.add(1);
  wait_marks.open_calls.add(1);
}

MpiCall::~MpiCall() {
  if (is_watched_) wait_marks.open_calls.add(-1);
}

double WaitSampler::sample(double seconds) noexcept {
  const auto has_changed = [](std::uint64_t& seen, const MarkCounter& counter) {
    const std::uint64_t now = counter.get();
    return std::exchange(seen, now) != now;
  };
  const bool is_in_a_call = wait_marks.open_calls.get() != 0;
  const bool has_begun_a_call = has_changed(calls_, wait_marks.calls);
  const bool has_paused = has_changed(pauses_, wait_marks.pauses);
  const bool works =
      has_changed(progress_, wait_marks.progress) || std::chrono::steady_clock::now() < wait_marks.works_until.load();
  const bool waits = !works && (has_paused || (is_in_a_call && !has_begun_a_call));
  waited_ = waits ? waited_ + seconds : 0;
  return waited_;
}

} // namespace core::detail
