// May this worker start its next round? The answer depends on how far the others are, which their clocks tell
// (worker_clocks.hpp): a worker's clock is the number of rounds that it has done.
#pragma once

#include <cstdint>

#include "ps/detail/strategies/training/training_options.hpp"

namespace ps {

/// When a worker may start a round. All functions are local.
class Consistency {
 public:
  /// At once.
  [[nodiscard]] static constexpr Consistency no_waiting() noexcept { return {TrainingOptions::kUnbounded, false}; }
  /// When it is at most `rounds` ahead of the slowest worker. That one never waits, so there is no deadlock.
  [[nodiscard]] static constexpr Consistency bounded_lead(std::uint64_t rounds) noexcept { return {rounds, false}; }
  /// When the round before has ended for all: with one update, which servers have made of what all workers have
  /// brought.
  [[nodiscard]] static constexpr Consistency all_together() noexcept { return {TrainingOptions::kUnbounded, true}; }

  /// Whether a worker may start a round so far ahead of the slowest.
  [[nodiscard]] constexpr bool allows_lead(std::uint64_t lead) const noexcept { return lead <= most_lead_; }
  /// True for all_together(). Otherwise each round of each worker is an update by itself.
  [[nodiscard]] constexpr bool has_common_updates() const noexcept { return has_common_updates_; }

 private:
  constexpr Consistency(std::uint64_t most_lead, bool has_common_updates) noexcept
      : most_lead_(most_lead), has_common_updates_(has_common_updates) {}

  std::uint64_t most_lead_;
  bool has_common_updates_;
};

} // namespace ps
