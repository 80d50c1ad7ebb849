// What the exact and the estimated closeness and harmonic centrality share.
#pragma once

#include <vector>

#include "pregel/detail/engine/program/algorithm.hpp"

namespace pregel {

inline constexpr KernelOption<double> kHyperballError{.name = "error",
                                                      .default_value = 0.07,
                                                      .help = "relative standard error of hyperball",
                                                      .least = 1e-4,
                                                      .most = 1,
                                                      .variant = "hyperball"};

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
