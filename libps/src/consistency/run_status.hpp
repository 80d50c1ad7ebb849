// What the ranks of a run with servers share besides parameters and clocks: how often the parameters have been
// updated, and before which round to stop. Two counters at the first server, read in one message.
#pragma once

#include <array>
#include <cstdint>
#include <limits>

#include "core/mpi/communicator.hpp"
#include "ps/table/counters.hpp"
#include "ps/training/measurements.hpp"

namespace ps {

/// Construction and destruction are collective, all else is local.
class RunStatus {
 public:
  /// Kept at rank `home`. `measured`, this rank's, must outlive it.
  RunStatus(const core::Communicator& comm, int home, Measurements& measured)
      : counters_(comm, 2, home), measured_(&measured) {}

  /// The counters at one moment.
  struct Values {
    std::uint64_t stop_at; ///< no worker begins this round or a later one
    std::int64_t version;  ///< updates of the parameters

    /// Some rank has asked to stop.
    [[nodiscard]] bool has_stop() const noexcept { return stop_at != static_cast<std::uint64_t>(kNever); }
  };
  /// Waits for the answer of the home rank.
  [[nodiscard]] Values read() {
    std::array<std::int64_t, 2> values{};
    counters_.read_all(values);
    return {static_cast<std::uint64_t>(kNever - values[kStop]), values[kVersion]};
  }

  /// Counts an update that this rank has made. Returns the version before.
  std::int64_t count_update() {
    ++made_here_;
    return counters_.add(kVersion, 1);
  }
  /// The same, for an update with what was computed from parameters of version `version_read`: how many others have
  /// come between is recorded as its staleness.
  void count_update_from(std::int64_t version_read) {
    measured_->version_staleness.add(static_cast<std::uint64_t>(count_update() - version_read));
  }
  /// Updates that this rank has made since the beginning of the run.
  [[nodiscard]] std::uint64_t made_here() const noexcept { return made_here_; }

  /// No worker begins round `round` or a later one.
  void stop_before(std::uint64_t round) { counters_.raise(kStop, kNever - static_cast<std::int64_t>(round)); }
  /// Workers may go on. On one rank, a barrier before and after.
  void forget_stop() { counters_.write(kStop, 0); }
  /// For a resumed run. On one rank, a barrier before and after.
  void set_version(std::int64_t version) { counters_.write(kVersion, version); }
  /// For a resumed run: the updates of each rank before. On every rank.
  void set_made_here(std::uint64_t updates) noexcept { made_here_ = updates; }

  /// Workers outside the clock set; known to the first server only.
  [[nodiscard]] std::size_t evicted() const noexcept { return evicted_; }
  void set_evicted(std::size_t workers) noexcept { evicted_ = workers; }

 private:
  static constexpr std::size_t kStop = 0, kVersion = 1;
  /// The counter of the round to stop before holds the distance to this number, because it can only be raised.
  static constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();

  Counters counters_;
  Measurements* measured_;
  std::uint64_t made_here_ = 0;
  std::size_t evicted_ = 0;
};

} // namespace ps
