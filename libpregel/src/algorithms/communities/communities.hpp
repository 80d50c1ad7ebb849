// What label propagation chooses where edges have weights.
#pragma once

#include <optional>
#include <span>

#include "core/threads/thread_team.hpp"
#include "pregel/detail/graph/distributed_graph.hpp"
#include "pregel/detail/graph/input/types.hpp"
#include "pregel/graph/graph_builder.hpp"

namespace pregel {

/// Of cdlp, louvain and leiden. Directions are not read: they keep u v and v u apart when repeated edges are dropped.
inline constexpr GraphNeeds kNeedsOfCommunities{.path = MessagePath::both_ways, .directions = true, .push = false};

/// The label of a neighbour, and what the edge to it weighs.
struct WeightedLabel {
  GlobalId label{};
  double weight = 0;
};

/// The label whose weights have the largest sum, the smallest of several; there must be one. Each sum is exact and
/// rounded once, so the order of `labels` does not matter. `own`: the label most likely to win. Nothing if a sum is
/// larger than the largest double. Local; keeps its scratch memory for the thread's next call.
[[nodiscard]] std::optional<GlobalId> heaviest_label(std::span<const WeightedLabel> labels, GlobalId own);

// How good a division of the vertices into communities is: modularity, the share of the edges that stay inside
// communities less the share that would if the ends of the edges were shuffled (Newman, Girvan, "Finding and evaluating
// community structure in networks", Physical Review E 69, 2004; for directed graphs Leicht, Newman, "Community
// structure in directed networks", Physical Review Letters 100, 2008):
//   Q = sum over communities of  inside / m  -  leaving * entering / m^2
// with m directed edges, `inside` those within the community, `leaving` and `entering` those that begin and end in it.
// An undirected edge is one each way, a loop too. Repeats count. On a graph with weights an edge counts as its weight
// (Newman, "Analysis of weighted networks", Physical Review E 70, 2004).

/// Of communities named by the id of some vertex of the graph, one for each slot; nothing if the
/// graph has no edges, or none with a weight. The graph must have arcs both ways, with directions if it is directed.
/// The same bits on all ranks, and on any number of them. Collective.
[[nodiscard]] std::optional<double> modularity(const DistributedGraph& graph, core::ThreadTeam& team,
                                               std::span<const GlobalId> communities);

} // namespace pregel
