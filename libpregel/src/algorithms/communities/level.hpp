// One level of Louvain and Leiden: a graph whose nodes are groups of vertices. A rank has its own nodes with their arcs,
// and ghosts of the nodes that these lead to. A group is named after a node and has that node's owner (Ghosh et al.,
// "Distributed Louvain algorithm for graph community detection", IPDPS 2018).
//
// No result depends on the ranks: weights are integers, so that no sum depends on its order, and every choice goes by
// the smallest vertex ids of the nodes.
#pragma once

#include <cstdint>
#include <vector>

#include "core/threads/thread_team.hpp"
#include "nodes.hpp"
#include "pregel/detail/graph/distributed_graph.hpp"

namespace pregel {

/// Which nodes rank 0 owns.
enum class Gathered { none, with_arcs, all };

/// The order of the nodes of a gathered level: that of their first vertices by descending degree, then by id.
struct Precedence {
  std::uint64_t inverted_degree;
  GlobalId id;
  friend auto operator<=>(const Precedence&, const Precedence&) = default;
};

struct Level {
  KnownNodes nodes;             ///< own nodes, then ghosts; their numbers are called slots
  std::int64_t total = 0;       ///< of all strengths of all ranks
  std::uint64_t node_count = 0; ///< of all ranks
  std::uint64_t arc_count = 0;  ///< likewise
  Gathered gathered = Gathered::none;
  NodeArray<GlobalId> names{};                   ///< by own node: the smallest id of its vertices
  NodeArray<Precedence> precedences{};           ///< by own node; empty on the first level, where the graph tells
  const DistributedGraph* graph = nullptr;       ///< of the first level
  NodeArray<std::int64_t> strengths{};           ///< by own node: the weights of its arcs, those inside it included
  NodeArray<std::uint64_t> offsets{0};           ///< own nodes + 1
  core::UntouchedVector<std::uint32_t> ends{};   ///< by arc: a slot; never the node itself
  core::UntouchedVector<std::int64_t> weights{}; ///< by arc; positive. Empty if all are 1
  Rows<Node> ghosts_of{}; ///< by own node: the ranks and slots of its ghosts; not built on one rank

  [[nodiscard]] const core::Communicator& comm() const noexcept { return nodes.comm(); }
  [[nodiscard]] ItemExchange& exchange() const noexcept { return nodes.exchange(); }
  [[nodiscard]] core::ThreadTeam& team() const noexcept { return nodes.team(); }
  /// Own nodes.
  [[nodiscard]] std::uint32_t size() const noexcept { return nodes.own_count(); }
  [[nodiscard]] std::uint64_t degree(std::uint32_t node) const noexcept {
    return offsets[node + std::size_t{1}] - offsets[node];
  }
  [[nodiscard]] Precedence precedence(std::uint32_t node) const noexcept {
    return graph != nullptr ? Precedence{~graph->in_arcs.length(node), names[node]} : precedences[node];
  }
  /// Calls visit(slot, weight) for the arcs of an own node. Local.
  template <class Visit>
  void for_each_arc(std::uint32_t node, Visit&& visit) const {
    const std::int64_t* const given = weights.empty() ? nullptr : weights.data();
    for (std::uint64_t a = offsets[node], end = offsets[node + std::size_t{1}]; a < end; ++a)
      visit(ends[a], given != nullptr ? given[a] : 1);
  }
};

// All of these are collective. Their groupings have a group for each slot of the level, unless said otherwise.

/// A node a vertex. `graph` has kNeedsOfCommunities, and no negative weight.
[[nodiscard]] Level first_level(const DistributedGraph& graph, ItemExchange& exchange, core::ThreadTeam& team);
/// The groups that labels stand for; any numbers serve as labels, and the grouping has a group for each.
[[nodiscard]] Grouping groups_of_labels(ItemExchange& exchange, core::ThreadTeam& team,
                                        std::span<const GlobalId> labels);
/// The groups of `own`, which has any groups for the own nodes, each named after its node with the smallest name.
[[nodiscard]] Grouping named_groups(const Level& level, const Grouping& own);

/// `groups` as the nodes of a next level: those that are not empty, with their owners.
[[nodiscard]] Grouping nodes_of_groups(const Level& level, const Grouping& groups);
/// The nodes as those of a next level that is gathered.
[[nodiscard]] Grouping gathered_nodes(const Level& level, Gathered which);
/// The level of the nodes that `above` has. `communities` become those of that level; the members of a node share one.
[[nodiscard]] Level contract(const Level& level, const Grouping& above, Grouping& communities);

/// By own group.
[[nodiscard]] NodeArray<std::int64_t> strengths_of(const Level& level, const Grouping& groups);
/// Of a level that has weight.
[[nodiscard]] double modularity_of(const Level& level, const Grouping& communities, double resolution);

/// What moves of nodes depend on, beside the level.
struct MoveOptions {
  double resolution;
  std::uint64_t seed;
};
/// Moves nodes to the communities of their neighbours while modularity grows. Returns this rank's number of moves.
std::uint64_t move_nodes(const Level& level, Grouping& communities, const MoveOptions& options);
/// Connected groups within the communities.
[[nodiscard]] Grouping refine(const Level& level, const Grouping& communities, const MoveOptions& options);

} // namespace pregel
