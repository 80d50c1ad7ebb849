// The edges of a rank that a minimum spanning forest can have.
#pragma once

#include <cstdint>
#include <span>
#include <tuple>
#include <vector>

#include "core/threads/thread_team.hpp"
#include "pregel/detail/graph/distributed_graph.hpp"

namespace pregel {

/// An edge in the order that makes the forest unique: by weight, then by the smaller end, then by the larger one.
struct ForestEdge {
  double weight;
  std::uint64_t u, v; ///< u < v; equal: no edge
  friend bool operator<(const ForestEdge& a, const ForestEdge& b) noexcept {
    return std::tie(a.weight, a.u, a.v) < std::tie(b.weight, b.u, b.v);
  }
};

/// Edges between trees that are known already.
struct LightEdges {
  struct Edge {
    ForestEdge edge;
    std::uint32_t a, b; ///< positions in `roots` of the trees that it connects
  };
  std::vector<GlobalId> roots; ///< a vertex of each tree, which stands for it
  std::vector<Edge> edges;     ///< ascending
};

/// The forest of a rank's part, where every vertex is a tree. An edge that is the heaviest of a cycle in the part is
/// the heaviest of a cycle in the graph, and so in no forest of it. `graph` must have its arcs both ways, no loops and
/// no repeats. Local.
[[nodiscard]] LightEdges light_edges(const DistributedGraph& graph, core::ThreadTeam& team);

/// A local vertex that hangs in a tree.
struct HungVertex {
  GlobalId root;   ///< of the tree; a root names itself
  ForestEdge edge; ///< by which it was hung; none for a root
};

/// light_edges() without those that are certain to be in the forest, by which it hangs local vertices instead. An edge
/// between two local trees is certain if no lighter edge has left one of them. `roots` has the roots of these trees, and
/// the mirrors. `hung` is by local vertex. Local.
[[nodiscard]] LightEdges light_edges_after_contraction(const DistributedGraph& graph, core::ThreadTeam& team,
                                                       std::span<HungVertex> hung);

/// After trees have grown together, which then have equal roots: makes them one, and leaves out the edges inside trees
/// and those that are the heaviest of a cycle. Local.
void merge_trees(LightEdges& light);

} // namespace pregel
