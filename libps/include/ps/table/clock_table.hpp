// The clocks of workers, and their minimum: what bounded staleness needs (Ho et al., "More effective distributed ML via
// a stale synchronous parallel parameter server", NIPS 2013).
//
// Beside the clocks, the table stores their minimum and a witness: one worker whose clock is that minimum. Only the
// witness's advance can raise it, so only the witness reads all clocks, and names the next one. Clocks only grow, so the
// stored minimum is always a lower bound; it is exact when no worker is in the middle of advancing. Waiting reads one
// number.
//
// The clock of an evicted worker does not count. The minimum never falls, so a worker that returns catches up with it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "ps/table/counters.hpp"

namespace ps {

/// A clock for each worker, held at one rank, with a lower bound on the smallest that is read in one message.
class ClockTable {
 public:
  /// Clocks of `workers` at rank `home`, zero at first. Collective, as is the destructor; all else is local.
  ClockTable(const core::Communicator& comm, std::size_t workers, int home);

  /// Worker's clock + `rounds`. Returns the new clock. One rank at a time advances a worker.
  std::int64_t advance(std::size_t worker, std::int64_t rounds = 1);
  /// Takes a worker out of the clock set, in which another one must stay.
  void evict(std::size_t worker);
  /// Puts a worker into the clock set, unless it is there.
  void readmit(std::size_t worker);
  /// A worker of the clock set.
  struct Member {
    std::size_t worker; ///< its number
    std::int64_t clock; ///< its rounds
  };
  /// The workers that are not evicted, ascending.
  [[nodiscard]] std::vector<Member> members();
  /// Sets all clocks and the minimum. For a resumed run: before any worker advances; call it on one rank, a barrier
  /// before and after.
  void set_all(std::int64_t clock);
  /// Never above the smallest clock; equal to it when no worker is in the middle of advancing.
  [[nodiscard]] std::int64_t minimum();
  /// The clock of each worker. Each is read atomically, not all at one moment.
  [[nodiscard]] std::vector<std::int64_t> all();
  /// The clocks, as Counters::at_home() gives them.
  [[nodiscard]] std::span<const std::int64_t> at_home() const noexcept {
    return counters_.at_home().first(counters_.at_home().empty() ? 0 : workers());
  }
  /// Number of clocks.
  [[nodiscard]] std::size_t workers() const noexcept { return counters_.size() / 2 - 1; }

 private:
  void require_worker(std::size_t worker) const;
  void raise_minimum();

  Counters counters_; // the workers' clocks, the minimum, for each worker whether it is evicted, the witness
};

} // namespace ps
