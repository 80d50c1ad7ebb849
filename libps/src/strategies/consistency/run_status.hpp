// What the ranks of a run with servers share besides parameters and clocks: how often the parameters have been
// updated, and before which round to stop. No step waits for either. A stop is written to every rank, and a question for
// the version travels beside a pull.
//
// Where servers make common updates, each counts its own. Otherwise the first server has the version.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "core/mpi/communicator.hpp"
#include "core/mpi/signal_window.hpp"
#include "ps/detail/strategies/training/measurements.hpp"

namespace ps {

/// Construction and destruction are collective, all else is local.
class RunStatus {
 public:
  /// `counters`: the ranks that count updates. `measured`, this rank's, must outlive it.
  RunStatus(const core::Communicator& comm, std::vector<int> counters, Measurements& measured, core::WindowUse use);

  /// No worker begins this round or a later one.
  [[nodiscard]] std::uint64_t stop_at();
  /// Some rank has asked to stop.
  [[nodiscard]] bool has_stop();
  /// Lowers stop_at(), and waits until all ranks know it.
  void stop_before(std::uint64_t round);
  /// Workers may go on. On all ranks, a barrier before and after.
  void forget_stop();

  /// Of all ranks that count.
  struct Updates {
    std::uint64_t everywhere; ///< that each has made
    std::uint64_t anywhere;   ///< that any has begun
  };
  /// Waits for their answers.
  [[nodiscard]] Updates read_updates();
  /// For a resumed run. On all ranks, before a barrier.
  void set_updates(std::uint64_t updates);

  // Common updates.

  /// This server is about to change its shard.
  void begin_update();
  /// It has made an update.
  void count_update();
  /// Updates that it has made since the beginning of the run.
  [[nodiscard]] std::uint64_t made_here() const noexcept { return made_here_; }

  // Updates by single workers.

  /// Asks for the number of updates, which is in `version` after collect().
  void ask_for_version(std::int64_t& version);
  /// Counts an update with what was computed from parameters of version `version_read`. How many others have come
  /// between is its staleness, which collect() records.
  void count_update_from(std::int64_t version_read);
  /// Waits for the answers to both. As a rule they have arrived during a gradient.
  void collect();
  /// As SignalWindow::release_targets().
  void release_targets() { words_.release_targets(); }

  /// Workers outside the clock set; known to the first server only.
  [[nodiscard]] std::size_t evicted() const noexcept { return evicted_; }
  void set_evicted(std::size_t workers) noexcept { evicted_ = workers; }

 private:
  enum Word : std::size_t { kStop, kBegun, kMade, kWordCount };
  struct CountedUpdate {
    std::int64_t version_read = 0, version_before = 0;
  };

  int rank_, ranks_;
  std::vector<int> counters_;
  Measurements* measured_;
  std::deque<CountedUpdate> counted_; // since collect()
  core::detail::SignalWindow words_;
  std::uint64_t made_here_ = 0;
  std::size_t evicted_ = 0;
};

} // namespace ps
