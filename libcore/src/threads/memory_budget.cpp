#include "core/detail/threads/memory_budget.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <exception>
#include <filesystem>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "../files/scratch_calls.hpp"
#include "core/detail/out_of_memory.hpp"
#include "core/error.hpp"
#include "core/files/scratch_file.hpp"
#include "core/mpi/waiting.hpp"
#include "core/threads/disk_memory.hpp"
#include "core/threads/little_room.hpp"
#include "core/threads/memory.hpp"
#include "core/threads/process_limit.hpp"
#include "disk_arrays.hpp"
#include "process_memory.hpp"
#include "reserving.hpp"
#include "resident_pages.hpp"
#include "thread_alarm.hpp"

namespace core {
namespace {

using namespace std::chrono_literals;
using detail::kNoLimit;
using BudgetClock = std::chrono::steady_clock;

constexpr std::uint64_t kMebibyte = std::uint64_t{1} << 20;

thread_local int reserving_scopes = 0, scopes_on_disk_if_short = 0;
thread_local bool holds_budget = false;

// Read without the budget's mutex.
std::atomic<std::uint64_t> limit_bytes{kNoLimit};
std::atomic<std::uint64_t> need_at_ceiling{0}; // 0 until the process has come there
std::atomic<std::int64_t> unseen_bytes{0};     // that may be allocated before the next look at the memory
std::atomic<bool> is_short{false};
std::atomic<detail::LastResort> last_resort{nullptr};

/// The part of the reserve that is never given away. It holds the pages of arrays on disk, and what threads touch
/// before they learn that the job ends.
std::uint64_t last_reserve_of(std::uint64_t limit) {
  return std::min(detail::reserve_of(limit) / 2, 256 * kMebibyte);
}

/// Asks that the calling thread get a processor as soon as it wakes. From Linux 6.12 on, a thread with a short time
/// slice does; else it may wait 3 ms for a thread that computes.
void ask_for_short_time_slices() {
  struct {
    std::uint32_t size, policy;
    std::uint64_t flags;
    std::int32_t nice;
    std::uint32_t priority;
    std::uint64_t slice_nanoseconds, deadline, period;
  } attributes{}; // sched_attr, which older C libraries do not declare
  if (syscall(SYS_sched_getattr, 0, &attributes, sizeof attributes, 0) != 0) return;
  attributes.slice_nanoseconds = 100'000;
  (void)syscall(SYS_sched_setattr, 0, &attributes, 0);
}

/// The arrays that may be on disk, and a thread that watches the memory. Members need `mutex`.
class Budget {
 public:
  std::mutex mutex;
  DiskArrays arrays;
  ResidentPages pages{arrays};
  std::atomic<BudgetClock::time_point> next_look{}; // of keep_memory_limit()

  detail::ProcessLimit share;

  void set_limit(detail::ProcessLimit limit) {
    const std::scoped_lock lock(mutex_of_share_);
    promised_ = 0;
    if (limit.bytes != kNoLimit) pages.measure_code();
    share = std::move(limit);
    limit_bytes = share.bytes;
    need_at_ceiling = 0;
    unseen_bytes = 0;
    is_short = false;
    lack_of_disk_.clear();
    failure_ = nullptr;
    arrays.close_file();
    if (share.bytes != kNoLimit && watched_process_ != getpid()) start_watcher(); // a forked process has none
    limits_set_.increment();
  }

  [[nodiscard]] std::uint64_t in_use(ResidentMemory now = resident_memory()) { return pages.without_arrays(now); }
  [[nodiscard]] std::uint64_t room() {
    const std::uint64_t limit = limit_bytes;
    if (const std::uint64_t lowered = detail::lowered_room) return lowered;
    return limit - std::min(limit, in_use() + detail::reserve_of(limit));
  }

  /// Whether the process may have so many bytes, with `margin` to spare on each rank.
  [[nodiscard]] bool allows(std::uint64_t bytes, std::uint64_t margin) const {
    const std::uint64_t most = share.bytes - margin;
    if (bytes <= most) return true;
    std::uint64_t allowed = most, taken = 0;
    for (const pid_t lender : share.lenders) {
      const std::uint64_t anonymous = resident_memory(lender).anonymous;
      allowed += most;
      taken += anonymous != 0 ? anonymous : most;
    }
    return bytes <= allowed - std::min(allowed, taken);
  }

  /// The line for a process that has needed so many bytes, and could not have them.
  [[nodiscard]] std::string refusal(std::uint64_t bytes) const {
    const std::string line = detail::refusal_in_step(share, bytes);
    return lack_of_disk_.empty() ? line : line + "; the disk would help, but " + lack_of_disk_;
  }

  /// Throws OverLimit unless so many further bytes fit. A block takes memory only when its thread writes to it, so the
  /// blocks that other threads have just been given must count too.
  void admit(std::uint64_t bytes) {
    const std::uint64_t margin = last_reserve_of(share.bytes);
    std::uint64_t used = in_use();
    if (promised_to_ != std::this_thread::get_id() && promised_ > used && !allows(promised_ + bytes, margin)) {
      used = settled_use(used);
      promised_ = 0;
    }
    if (!allows(used + bytes, margin)) throw OverLimit(refusal(used + bytes));
    const bool is_alone = promised_ <= used || promised_to_ == std::this_thread::get_id();
    promised_to_ = is_alone ? std::this_thread::get_id() : std::thread::id();
    promised_ = (is_alone ? used : promised_) + bytes;
  }

  bool use_disk() {
    if (failure_) std::rethrow_exception(std::exchange(failure_, nullptr));
    throw_noted_scratch_failure();
    if (is_short || !lack_of_disk_.empty() || limit_bytes == kNoLimit) return is_short;
    try {
      require_scratch_directory();
    } catch (const InputError& error) {
      const std::scoped_lock lock(mutex_of_share_);
      lack_of_disk_ = error.what();
      return false;
    }
    is_short = true;
    next_look = BudgetClock::time_point(); // other threads wait in keep_memory_limit()
    give_back_unused_memory();
    pages.measure_code();
    move_to_disk(nullptr);
    return true;
  }

  void move_to_disk(const void* block) {
    arrays.move_to_disk(block, [this] { (void)trim(0); });
  }

  ResidentMemory trim(std::uint64_t coming) noexcept { return pages.trim(limit_bytes, coming); }

  /// Needs either mutex.
  void end_job_near_limit(ResidentMemory now) {
    unseen_bytes = 0; // memory has also been taken in small pieces
    const std::uint64_t used = in_use(now), margin = last_reserve_of(share.bytes);
    if (allows(used, margin)) return;
    const bool has_used_disk = is_short || !lack_of_disk_.empty();
    if (has_used_disk) need_at_ceiling = used;
    const detail::LastResort end = last_resort;
    if (end != nullptr && !allows(used, margin / 2)) end(refusal(used));
  }

 private:
  /// Waits until the memory in use has stopped growing.
  std::uint64_t settled_use(std::uint64_t used) {
    for (std::uint64_t before = 0; used > before + detail::kLargeBlock && used < promised_;) {
      std::this_thread::sleep_for(std::chrono::milliseconds(2));
      before = std::exchange(used, in_use(trim(0)));
    }
    return used;
  }

  void start_watcher() try {
    std::thread([this] { watch(); }).detach();
    watched_process_ = getpid();
  } catch (const std::system_error&) { // NOLINT(bugprone-empty-catch): other threads look at the memory too
  }

  /// Sees what is allocated and mapped between two calls of the functions above. It never waits for `mutex`: on a busy
  /// host, the thread that has it may not run for a long time, while others take memory.
  [[noreturn]] void watch() {
    ask_for_short_time_slices();
    holds_budget = true;
    for (;;) {
      const std::uint32_t seen = limits_set_.load();
      ResidentMemory now;
      if (const std::unique_lock lock(mutex, std::try_to_lock); lock.owns_lock() && limit_bytes != kNoLimit)
        now = use_disk_in_time();
      else
        now = resident_memory();
      std::unique_lock lock(mutex_of_share_);
      if (limits_set_.load() != seen) continue;
      std::chrono::microseconds pause{0}; // without an end
      if (limit_bytes != kNoLimit) {
        end_job_near_limit(now);
        pause = pause_at(now.total());
      }
      lock.unlock();
      limits_set_.sleep_while(seen, pause);
    }
  }

  /// How long a process with so many resident bytes cannot reach its limit.
  [[nodiscard]] std::chrono::microseconds pause_at(std::uint64_t resident) const {
    const std::uint64_t limit = limit_bytes;
    const std::uint64_t unused = limit - std::min(limit, resident + (is_short ? 0 : detail::reserve_of(limit)));
    const auto least = 200us + 50us * std::ssize(share.lenders); // each of them takes a look
    return std::max(least, std::min<std::chrono::microseconds>(time_to_map(unused), 1s));
  }

  /// Returns the memory afterwards.
  ResidentMemory use_disk_in_time() noexcept try {
    const ResidentMemory now = trim(0);
    const std::uint64_t limit = limit_bytes;
    return !is_short && in_use(now) + detail::reserve_of(limit) > limit && use_disk() ? resident_memory() : now;
  } catch (...) { // a full disk, for the thread that needs room next
    failure_ = std::current_exception();
    return resident_memory();
  }

  std::mutex mutex_of_share_; // `share` and lack_of_disk_ are written under both mutexes, and read under either
  WakingWord limits_set_;
  pid_t watched_process_ = 0;
  std::string lack_of_disk_;    // why the folder for temporary files is of no use
  std::uint64_t promised_ = 0;  // the memory in use once the admitted blocks are written
  std::thread::id promised_to_; // the thread of all these blocks, if they have one
  std::exception_ptr failure_;
};

/// Never destroyed: arrays may be freed when static objects are gone.
Budget& budget() {
  static auto* const one = new Budget; // NOLINT(cppcoreguidelines-owning-memory)
  return *one;
}

/// Calls work(budget) under its mutex.
template <class Work>
auto with_budget(const Work& work) {
  struct Holding {
    Holding() { holds_budget = true; }
    ~Holding() {
      holds_budget = false;
      detail::drop_pages_in_time(); // the thread may have slept, or moved the first array
    }
    Holding(const Holding&) = delete;
    Holding& operator=(const Holding&) = delete;
  };
  const std::scoped_lock lock(budget().mutex);
  const Holding holding;
  return work(budget());
}

/// What the alarm of a thread does.
std::chrono::microseconds trim_on_alarm() noexcept {
  const std::uint64_t limit = limit_bytes;
  if (!is_short) return 0us;
  const std::uint64_t unused = limit - std::min(limit, budget().pages.trim(limit).total());
  return std::clamp<std::chrono::microseconds>(time_to_map(unused / concurrent_alarms()), 1us, 2ms);
}

void require_limit_kept() {
  if (const std::uint64_t need = need_at_ceiling.load(std::memory_order_relaxed))
    throw OverLimit(with_budget([&](Budget& b) { return b.refusal(need); }));
}

} // namespace

namespace detail {

void drop_pages_in_time() {
  if (is_short.load(std::memory_order_relaxed)) start_alarm(trim_on_alarm);
}

void keep_memory_limit() {
  const auto is_due = [] { return BudgetClock::now() >= budget().next_look.load(std::memory_order_relaxed); };
  if (is_short.load(std::memory_order_relaxed) && is_due()) {
    with_budget([&](Budget& b) {
      if (!is_due()) return;
      b.end_job_near_limit(b.trim(0));
      b.next_look = BudgetClock::now() + 100us;
    });
  }
  drop_pages_in_time();
  require_limit_kept();
}

void set_memory_limit(ProcessLimit limit) {
  expect_need(0);
  with_budget([&](Budget& b) { b.set_limit(std::move(limit)); });
}

ProcessLimit process_limit() {
  return with_budget([](Budget& b) { return b.share; });
}

std::uint64_t memory_limit() noexcept {
  return limit_bytes;
}

void set_last_resort(LastResort end) noexcept {
  last_resort = end;
}

std::uint64_t memory_in_use() {
  return with_budget([](Budget& b) { return b.in_use(); });
}

std::uint64_t reserve_of(std::uint64_t limit) noexcept {
  return std::max(limit / 10, std::min(limit / 4, 48 * kMebibyte));
}

bool has_room(std::uint64_t bytes) {
  return limit_bytes == kNoLimit || with_budget([](Budget& b) { return b.room(); }) > bytes;
}

bool make_room(std::uint64_t bytes) {
  if (limit_bytes == kNoLimit) return true;
  return with_budget([&](Budget& b) {
    if (!is_short && b.room() > bytes) return true;
    if (b.use_disk()) (void)b.trim(bytes);
    return b.room() > bytes;
  });
}

void require_memory(std::uint64_t bytes) {
  if (limit_bytes == kNoLimit) return;
  require_limit_kept();
  make_room(bytes);
  with_budget([&](Budget& b) { b.admit(std::min(bytes, kNoLimit / 4)); });
}

void admit_allocation(std::size_t bytes) {
  if (limit_bytes == kNoLimit || holds_budget || reserving_scopes != 0) return;
  const auto asked = static_cast<std::int64_t>(std::min<std::uint64_t>(bytes, kNoLimit >> 16U));
  if (unseen_bytes.fetch_sub(asked, std::memory_order_relaxed) >= asked) return;
  unseen_bytes = 0;
  require_memory(bytes);
  const std::uint64_t room = with_budget([](Budget& b) { return b.room(); });
  unseen_bytes = static_cast<std::int64_t>(std::min((room - std::min<std::uint64_t>(room, bytes)) / 8, 64 * kMebibyte));
}

bool use_disk() {
  return with_budget([](Budget& b) { return b.use_disk(); });
}

bool is_short_of_memory() noexcept {
  return is_short;
}

std::uint64_t bytes_for_a_part() {
  if (const std::uint64_t lowered = lowered_room) return lowered;
  return std::max(16 * kMebibyte, with_budget([](Budget& b) { return b.room(); }));
}

std::uint64_t most_bytes_of_finished_arrays() {
  const std::uint64_t memory = machine_bytes();
  if (memory_limit() == kNoLimit) return memory;
  std::error_code error;
  const std::uint64_t disk = std::filesystem::space(large_files_directory(), error).available;
  return error ? memory : memory + std::min(disk, kNoLimit - memory);
}

std::uint64_t bytes_written_to_disk() noexcept {
  return counted_scratch_bytes();
}

void allow_block_on_disk(const void* block, std::size_t block_bytes, std::size_t finished) {
  if (block_bytes < kHugePage) return; // it lies in the heap
  const std::size_t pages = (finished == block_bytes ? finished + kHugePage - 1 : finished) / kHugePage;
  with_budget([&](Budget& b) {
    b.arrays.allow(block, pages * kHugePage);
    if (is_short && b.use_disk()) b.move_to_disk(block);
  });
}

bool hold_block(const void* block) noexcept {
  return with_budget([&](Budget& b) { return b.arrays.hold(block); });
}

void* map_on_disk(std::size_t bytes) {
  if (limit_bytes == kNoLimit) return nullptr;
  if (scopes_on_disk_if_short != 0) {
    if (reserving_scopes == 0) make_room(bytes);
    if (is_short) return with_budget([&](Budget& b) { return b.arrays.make_on_disk(bytes); });
  }
  if (reserving_scopes == 0) require_memory(bytes);
  return nullptr;
}

void unmap_huge(void* block, std::size_t bytes) noexcept {
  with_budget([&](Budget& b) { b.arrays.forget(block); });
  (void)munmap(block, bytes);
}

bool is_only_reserving() noexcept {
  return reserving_scopes != 0 && limit_bytes != kNoLimit;
}

OnlyReserving::OnlyReserving() noexcept {
  ++reserving_scopes;
}
OnlyReserving::~OnlyReserving() {
  --reserving_scopes;
}

OnDiskIfShort::OnDiskIfShort() noexcept {
  ++scopes_on_disk_if_short;
}
OnDiskIfShort::~OnDiskIfShort() {
  if (--scopes_on_disk_if_short != 0 || !is_short) return;
  with_budget([](Budget& b) { b.arrays.expect_reading(); });
  note_scratch_failures(); // the arrays are filled
}

FewerThreads::FewerThreads(ThreadTeam& team, std::uint64_t bytes_of_a_thread, std::uint64_t other_bytes)
    : team_(team), size_before_(team.size_) {
  const auto threads = static_cast<std::uint64_t>(team.size_);
  if (threads == 1 || bytes_of_a_thread == 0 || lowered_room != 0) return;
  if (has_room(other_bytes + threads * bytes_of_a_thread)) return;
  const std::uint64_t room = with_budget([](Budget& b) { return b.room(); });
  const std::uint64_t fitting = (room - std::min(room, other_bytes)) / bytes_of_a_thread;
  team.size_ = static_cast<int>(std::clamp<std::uint64_t>(fitting, 1, threads));
}
FewerThreads::~FewerThreads() {
  team_.size_ = size_before_;
}

} // namespace detail
} // namespace core
