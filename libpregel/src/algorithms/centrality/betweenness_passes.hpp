// Betweenness from many sources, as bc and edge-bc compute it.
#pragma once

#include <vector>

#include "pregel/algorithms/algorithm.hpp"
#include "pregel/algorithms/functions.hpp"

namespace pregel {

/// Whether the run reads weights. Local.
[[nodiscard]] inline bool uses_weights(const DistributedGraph& graph, const BcOptions& options) {
  return options.weighted && (graph.directed ? graph.signed_weights : graph.weighted);
}

/// Collective.
[[nodiscard]] BcResult bc_in_passes(const DistributedGraph& graph, core::ThreadTeam& team, const BcOptions& options,
                                    const RunOptions& run_options);
/// The same with its warnings, for a run that uses weights. Collective.
[[nodiscard]] AlgorithmRun run_weighted_bc(const DistributedGraph& graph, core::ThreadTeam& team,
                                           const AlgorithmOptions& all, const RunOptions& run_options);

/// What the rows of both share. InputError for options that exclude each other. Local.
[[nodiscard]] BcOptions bc_options(const AlgorithmOptions& all);
[[nodiscard]] std::vector<Parameter> bc_parameters();

/// Algorithm::further_bytes: what the searches take beyond `counted` bytes for each vertex. Local.
[[nodiscard]] double further_bytes_of_searches(const AlgorithmOptions& all, const GraphShare& share, bool of_edges,
                                               double counted);

} // namespace pregel
