// When the supersteps of a PageRank have converged.
//
// A hub with tens of millions of equal neighbours adds up as many equal rounding errors, and its rank may oscillate by
// more than the default tolerance of so large a graph. Update k changes exact ranks by at most 2 damping^k. Once that
// is below the tolerance any larger change is rounding, and the default tolerance of small graphs applies.
#pragma once

#include <cstdint>

#include "kernel_support.hpp"
#include "pregel/detail/engine/program/tolerance.hpp"

namespace pregel {

/// All members are local.
class RankConvergence {
 public:
  /// `tolerance` may be kDefaultTolerance.
  RankConvergence(double damping, double tolerance, std::uint64_t vertices)
      : tolerance_(rank_tolerance(tolerance, vertices)), tolerance_of_rounding_(rank_tolerance(tolerance, 1)) {
    for (double bound = 2; bound >= tolerance_ && enough_updates_ < kMostUpdates; bound *= damping) ++enough_updates_;
  }

  /// Whether a run ends whose largest change of a rank was `change`.
  [[nodiscard]] bool is_reached(double change, std::uint64_t superstep) const {
    return change < (is_early(superstep) ? tolerance_ : tolerance_of_rounding_);
  }
  /// Whether exact ranks could still change by more than the tolerance.
  [[nodiscard]] bool is_early(std::uint64_t superstep) const { return superstep <= enough_updates_; }

 private:
  double tolerance_, tolerance_of_rounding_;
  std::uint64_t enough_updates_ = 0;
};

} // namespace pregel
