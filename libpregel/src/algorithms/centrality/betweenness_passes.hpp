// Betweenness from many sources, as bc and edge-bc compute it.
#pragma once

#include "engine/program/shared_options.hpp"

namespace pregel {

/// Whether the run reads weights. Local.
[[nodiscard]] inline bool uses_weights(const DistributedGraph& graph, const AlgorithmOptions& options) {
  return !options.traits.ignores_weights && (graph.directed ? graph.signed_weights : graph.weighted);
}

/// Whether the result is an estimate. Local.
[[nodiscard]] inline bool is_sampled(const AlgorithmOptions& options) {
  return options[option::kSamples] != 0 || options[option::kSamplingError] != 0;
}

/// The scores of vertices, from one source as a wave or in passes. Collective.
[[nodiscard]] AlgorithmRun bc_scores(const DistributedGraph& graph, core::ThreadTeam& team,
                                     const AlgorithmOptions& options, const RunOptions& run_options);
/// The same in passes. Collective.
[[nodiscard]] AlgorithmRun bc_in_passes(const DistributedGraph& graph, core::ThreadTeam& team,
                                        const AlgorithmOptions& options, const RunOptions& run_options);

/// Of both rows. InputError for options that exclude each other. Local.
[[nodiscard]] GraphNeeds bc_needs(const AlgorithmOptions& options);

/// MemoryUse::further: what the searches take beyond `counted` bytes for each vertex. Local.
[[nodiscard]] double further_bytes_of_searches(const AlgorithmOptions& all, const GraphShare& share, bool of_edges,
                                               double counted);

} // namespace pregel
