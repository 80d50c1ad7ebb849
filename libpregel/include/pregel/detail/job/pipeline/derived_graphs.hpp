// Graphs that are made of another one and a table of its vertices. Both functions take a graph that was built with
// kNeedsOfDeriving, and return edges for build_graph(). Vertices with names are numbered anew, from 0, so the new graph
// is the one that a file with its edges would give.
#pragma once

#include "pregel/detail/io/stored/stored_graph.hpp"
#include "pregel/detail/job/pipeline/vertex_table.hpp"
#include "pregel/detail/job/prepare/graph_source.hpp"

namespace pregel {

/// Each edge as it is after clean-up. Set `weights` if the graph has any. The further arrays of other needs do no harm.
inline constexpr GraphNeeds kNeedsOfDeriving{.push = false, .hubs = HubSplit::by_sender};

/// The vertices of the rows of `kept`, and the edges of `graph` between them. Collective.
[[nodiscard]] GraphEdges induced_subgraph(const LoadedGraph& graph, const VertexTable& kept);

/// A vertex for each group, which is a value in the first column of `by`. Two groups have one edge if their vertices have
/// any; its weight is the exact sum of theirs, or their number. `loops` decides about the edges within a group. Vertices
/// without a group are left out, with a warning. Collective.
[[nodiscard]] GraphEdges contracted_graph(const LoadedGraph& graph, const VertexTable& by,
                                          SelfLoops loops = SelfLoops::drop);

/// The rows of the group with the most of them, by the first column; of several such groups, the smallest. Collective.
[[nodiscard]] VertexTable largest_group(const VertexTable& groups);

} // namespace pregel
