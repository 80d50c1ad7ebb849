// What the exact and the estimated closeness and harmonic centrality share.
#pragma once

#include <vector>

#include "pregel/algorithms/algorithm.hpp"

namespace pregel {

/// For each row of a result, of the other sources that reach its vertex.
struct DistanceSums {
  RunReport report;
  std::vector<double> sums;   ///< of their distances, or of the reciprocals
  std::vector<double> counts; ///< how many they are
};

/// The estimate of hyperball.cpp. Collective.
[[nodiscard]] DistanceSums estimate_distance_sums(const DistributedGraph& graph, core::ThreadTeam& team,
                                                  const AlgorithmOptions& options, const RunOptions& run_options,
                                                  bool reciprocals);

} // namespace pregel
