// One level of Louvain and Leiden: a graph whose nodes are groups of vertices. Arcs are partitioned over the ranks;
// what is known of a node is known to all. Weights are integers, so that no sum depends on its order.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "core/threads/thread_team.hpp"
#include "pregel/graph/detail/vertex_numbers.hpp"

namespace pregel {

/// For each node the number of its group, below the number of nodes; equal on all ranks.
using Grouping = std::vector<std::uint32_t>;

/// Every node in a group of its own. Local.
[[nodiscard]] Grouping singletons(std::size_t nodes);
/// Numbers the groups from 0 in the order of their first nodes, and returns how many there are. Local.
std::uint32_t renumber_groups(Grouping& groups);

struct Level {
  const core::Communicator* comm = nullptr;
  bool replicated = false;             ///< every rank has all arcs; else one rank has those of a node
  std::vector<std::int64_t> strengths; ///< by node: the weights of its arcs, those inside it included
  std::int64_t total = 0;              ///< of all strengths
  std::vector<std::uint64_t> offsets;  ///< nodes + 1
  std::vector<std::uint32_t> ends;     ///< by arc; never the node itself
  std::vector<std::int64_t> weights;   ///< by arc; positive

  [[nodiscard]] std::uint32_t size() const noexcept { return static_cast<std::uint32_t>(strengths.size()); }
  /// Calls visit(neighbour, weight) for the arcs of a node that this rank has. Local.
  template <class Visit>
  void for_each_arc(std::uint32_t node, Visit&& visit) const {
    for (std::uint64_t a = offsets[node], end = offsets[node + std::size_t{1}]; a < end; ++a)
      visit(ends[a], weights[a]);
  }
};

/// Sums of positive weights by group, of which few are in use at a time. All members are local.
class alignas(128) GroupWeights {
 public:
  explicit GroupWeights(std::size_t groups) : sums_(groups) {}
  void add(std::uint32_t group, std::int64_t weight) {
    if (sums_[group] == 0) used_.push_back(group);
    sums_[group] += weight;
  }
  [[nodiscard]] std::int64_t of(std::uint32_t group) const noexcept { return sums_[group]; }
  void prefetch(std::uint32_t group) const noexcept { __builtin_prefetch(&sums_[group]); }
  /// Calls visit(group, sum) for the groups in use, and forgets them.
  template <class Visit>
  void drain(Visit&& visit) {
    for (const std::uint32_t group : used_) visit(group, std::exchange(sums_[group], 0));
    used_.clear();
  }

 private:
  std::vector<std::int64_t> sums_;
  std::vector<std::uint32_t> used_;
};

// All of these are collective. A level with fewer arcs than `small_level` is replicated.

/// A node a vertex. `graph` has ModularityOptions::needs(), and no negative weight.
[[nodiscard]] Level first_level(const DistributedGraph& graph, const VertexNumbers& numbers, std::uint64_t small_level);
/// A node for each of `count` groups.
[[nodiscard]] Level contract(const Level& level, const Grouping& groups, std::uint32_t count,
                             std::uint64_t small_level);
/// Of a level that has weight.
[[nodiscard]] double modularity_of(const Level& level, const Grouping& communities, double resolution);

/// What moves of nodes depend on, beside the level.
struct MoveOptions {
  double resolution;
  std::uint64_t seed;
};
/// Moves nodes to the communities of their neighbours while modularity grows. Returns the number of moves.
std::uint64_t move_nodes(const Level& level, Grouping& communities, const MoveOptions& options, core::ThreadTeam& team);
/// Connected groups within the communities.
[[nodiscard]] Grouping refine(const Level& level, const Grouping& communities, const MoveOptions& options,
                              core::ThreadTeam& team);

} // namespace pregel
