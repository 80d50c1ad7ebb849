// The vertex cut in a stored layout (stored_layout.hpp). The table "vertices" has the pieces that a rank holds as rows behind
// those of its vertices. All functions are local.
#pragma once

#include <cstddef>

#include "core/detail/checkpoint/table.hpp"
#include "pregel/detail/graph/distributed_graph.hpp"

namespace pregel {

/// Adds the tables "held", "awaited", "piece_peers" and "cut".
void add_cut_tables(const VertexCut& cut, core::checkpoint::Part& part);
/// Fills `cut`, but for its split and its arcs. GraphError for tables that contradict each other.
void read_cut_tables(const core::checkpoint::Part& part, std::size_t ranks, VertexCut& cut);
/// Moves the rows behind those of the local vertices from graph.in_arcs to graph.cut.arcs.
void move_pieces_to_cut(DistributedGraph& graph);

} // namespace pregel
