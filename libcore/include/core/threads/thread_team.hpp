// The threads of one rank. MPI stays on the calling thread (MPI_THREAD_FUNNELED): only local loops run on the team.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "core/detail/function_ref.hpp"
#include "core/detail/threads/huge_vector.hpp"

namespace core {

namespace detail {
class FewerThreads; // core/detail/threads/memory_budget.hpp
}

/// A fixed number of threads that run the same function side by side. With one thread nothing is spawned.
class ThreadTeam {
 public:
  /// `teams_on_machine`: ranks that have such a team here. Threads that wait spin for a moment first, unless all teams
  /// together have more threads than there are cores.
  explicit ThreadTeam(int threads, int teams_on_machine = 1);
  ~ThreadTeam();
  ThreadTeam(const ThreadTeam&) = delete;
  ThreadTeam& operator=(const ThreadTeam&) = delete;

  /// Number of threads, the caller's included.
  [[nodiscard]] int size() const noexcept { return size_; }

  /// Whether its threads spin between two runs that follow closely, which then start within a microsecond.
  [[nodiscard]] bool spins() const noexcept;

  /// Calls work(0) .. work(size-1), each on its own thread, work(0) on the caller's; returns when all are done. If some
  /// throw, the exception of the lowest thread is rethrown. Not reentrant.
  void run(FunctionRef<void(int thread)> work);
  /// Calls body(thread, begin, end) for blocks of at most `block` of the numbers below `count`; a thread that is free
  /// takes the next. Error if `block` is 0.
  void for_blocks(std::size_t count, std::size_t block, FunctionRef<void(int, std::size_t, std::size_t)> body);

  /// Receives the times at which a thread began and ended its work.
  using Observer = std::function<void(int thread, std::chrono::steady_clock::time_point begin,
                                      std::chrono::steady_clock::time_point end)>;
  /// Each thread but the caller's calls `observer` after its work, before run() returns. Not to be set during a run().
  void observe(Observer observer);

 private:
  friend class detail::FewerThreads;
  struct State;

  int size_;
  std::unique_ptr<State> state_; // null for one thread
};

// First touch: where memory lies that several threads share. Linux gives a page its place when it is first written, in
// the NUMA domain of the thread that writes; an array that one thread fills lies in one domain, and the threads of the
// others read it over the link between the sockets for as long as the job runs. So big arrays that live long are
// touched by the threads that will work on them, each its own share, before they are filled; or the threads fill them
// themselves, and that is the touch (UntouchedVector, huge_vector.hpp).
//
// A page goes to one thread: with huge pages, up to 2 MiB at each border between two shares lie with either. The kernel
// also clears a page at its first touch, which for a big array takes as long as filling it: a team clears side by side.

/// Borders of `parts` equal shares of `count` items, parts + 1 of them: for memory that no thread owns, so that it is
/// at least spread over all domains. Local.
[[nodiscard]] std::vector<std::size_t> even_bounds(std::size_t count, int parts);

namespace detail {

/// Writes a byte of each page of begin .. end-1; the page of the last byte too. Local.
void touch_pages(std::byte* begin, std::byte* end) noexcept;

} // namespace detail

/// Lets thread t write to each page of items bounds[t] .. bounds[t+1]-1 of `room`: memory that was reserved, but that
/// holds nothing yet. Does nothing for one thread, or for a block that came from the heap (HugePageAllocator), whose
/// pages have been written before. Local.
template <class T, class Bound>
void first_touch(ThreadTeam& team, T* room, std::span<const Bound> bounds) {
  if (team.size() == 1 || static_cast<std::size_t>(bounds.back() - bounds.front()) * sizeof(T) < kHugePage) return;
  auto* bytes = reinterpret_cast<std::byte*>(room);
  team.run([&](int thread) {
    const auto t = static_cast<std::size_t>(thread);
    detail::touch_pages(bytes + static_cast<std::size_t>(bounds[t]) * sizeof(T),
                        bytes + static_cast<std::size_t>(bounds[t + 1]) * sizeof(T));
  });
}

} // namespace core
