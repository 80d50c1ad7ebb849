// The rounds that each worker has done, for bounded staleness and eviction. A worker signals its clock to the first
// server. That server tells each rank the smallest clock of the other ranks whenever it has grown. So a worker that waits
// polls its own memory, and the slowest worker does not wait for the echo of its own clock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/detail/clock.hpp"
#include "core/mpi/signal_window.hpp"
#include "ps/detail/strategies/training/roles.hpp"

namespace ps {

/// Construction and destruction are collective, all else is local.
class WorkerClocks {
 public:
  /// `roles` must outlive it.
  WorkerClocks(const core::Communicator& comm, const Roles& roles, core::WindowUse use);

  /// For a worker of this rank. An evicted one counts again.
  void advance_to(std::size_t worker, std::uint64_t clock);
  /// For a resumed run. On all ranks.
  void set_all(std::span<const std::uint64_t> clocks);
  /// A lower bound on the clocks of the workers that are not evicted. It never falls, so a worker that returns catches
  /// up with it.
  [[nodiscard]] std::uint64_t minimum();
  /// For a rank that waits for the minimum while the first server may be busy outside this library: reads the clocks
  /// there, but only now and then.
  void ask_if_overdue();
  /// As SignalWindow::release_targets().
  void release_targets() { words_.release_targets(); }
  /// Waits until the signals of this rank have arrived.
  void flush() { words_.flush(); }

  // For the first server.

  /// Reads the clocks, and tells the ranks what has changed. Does nothing on other ranks.
  void publish();
  struct Member {
    std::size_t worker;
    std::int64_t clock;
  };
  /// The workers that are not evicted, as of the last publish().
  [[nodiscard]] std::vector<Member> members() const;
  /// Another worker must stay.
  void evict(std::size_t worker);
  [[nodiscard]] std::size_t workers() const noexcept { return roles_.workers(); }

 private:
  /// Only the first server has clocks.
  enum Word : std::size_t { kLeastOfOtherRanks, kLeastOfMembers, kFirstClock };

  void tell_least_of_other_ranks();
  void tell_least_of_members();

  const Roles& roles_;
  int rank_, home_;
  std::vector<std::size_t> own_workers_;
  std::vector<std::int64_t> own_clocks_;
  core::Stopwatch since_news_;
  core::detail::SignalWindow words_;

  // Of the first server.
  std::vector<std::int64_t> clocks_, newer_clocks_;
  std::vector<std::int64_t> evicted_at_; // by worker: it is out while this is its clock
  std::vector<std::int64_t> told_;       // by rank
  std::int64_t told_of_members_ = 0;
};

} // namespace ps
