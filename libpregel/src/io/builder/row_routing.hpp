// Building a graph from rows that are sorted already, as those of a stored graph are. A row travels whole and is copied
// to its place, which spares finding an owner for each arc and sorting the arcs again.
#pragma once

#include <cstdint>
#include <span>

#include "build_steps.hpp"

namespace pregel {

/// The arcs into some vertices whose ids fit 32 bits. A vertex may have several rows, on any ranks.
struct InputRows {
  std::span<const GlobalId> targets;      ///< by row
  std::span<const std::uint64_t> lengths; ///< by row
  std::span<const std::uint32_t> sources; ///< of one row after the other, each ascending
  std::span<const double> weights;        ///< as many if GraphNeeds::weights is set
};

/// Steps 1 to 3 of graph_builder.cpp: fills graph.largest_id, graph.index and the ids and uses of `ordinals`.
/// GraphError on every rank for a source above all targets. Collective.
[[nodiscard]] SortedArcs route_rows(std::span<const InputRows> input, core::ThreadTeam& team, Ordinals& ordinals,
                                    DistributedGraph& graph);

/// False for options that need the edges one by one, and under a memory limit. Local.
[[nodiscard]] bool can_build_from_rows(const BuildOptions& options);

/// build_graph() of a directed graph with these arcs as they are. Every vertex has a row. Collective.
[[nodiscard]] DistributedGraph build_from_rows(const core::Communicator& comm, std::span<const InputRows> input,
                                               const BuildOptions& options, core::ThreadTeam& team);

} // namespace pregel
