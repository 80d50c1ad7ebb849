// Betweenness from one source without weights, as a part program. It has the bits of the vertex program (betweenness.cpp).
#pragma once

#include "pregel/detail/engine/program/algorithm.hpp"

namespace pregel {

/// Where there are more paths than doubles can count, some scores are infinite. `options` must have no checkpointer.
/// Collective.
[[nodiscard]] AlgorithmRun bc_from_one_source(const DistributedGraph& graph, core::ThreadTeam& team, GlobalId source,
                                              const RunOptions& options);

} // namespace pregel
