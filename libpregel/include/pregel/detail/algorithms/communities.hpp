// Cohesive groups, found by changing the graph: trusses, and communities by modularity. The conventions are those of
// functions.hpp.
#pragma once

#include "pregel/algorithms/functions.hpp"

namespace pregel {

/// Of ktruss().
struct KtrussOptions {
  /// What the graph must be built with. Local.
  [[nodiscard]] GraphNeeds needs() const;
};
/// Of ktruss(): a row for each edge whose smaller end this rank owns. The aggregate is `largest_truss`.
struct KtrussResult {
  std::vector<GlobalId> from,       ///< smaller end, ascending
      to;                           ///< larger end
  std::vector<std::uint64_t> truss; ///< 2 for an edge in no triangle
  RunReport report;                 ///< of the run
  /// As a table; the result is empty afterwards. Local.
  [[nodiscard]] ResultTable table() &&;
};
/// For each edge the largest k of a subgraph with it in which every edge is in k-2 triangles.
[[nodiscard]] KtrussResult ktruss(const DistributedGraph& graph, core::ThreadTeam& team,
                                  const KtrussOptions& options = {}, const RunOptions& run_options = {});

/// Of louvain() and leiden().
struct ModularityOptions {
  double resolution = 1;                ///< above 1: more and smaller communities
  std::uint64_t iterations = 2;         ///< passes through all levels, each from the communities of the one before
  const NameDirectory* names = nullptr; ///< of string ids, for messages
  /// A level with fewer arcs is gathered on one rank, where its nodes move one by one. The result depends on it.
  std::uint64_t small_level = std::uint64_t{1} << 18;
  /// What the graph must be built with. Local.
  [[nodiscard]] GraphNeeds needs() const;
};
/// Communities are named by their smallest id. The aggregates are `communities` and `modularity`, at the resolution.
using CommunitiesResult = CdlpResult;
/// Communities of high modularity; direction is ignored.
[[nodiscard]] CommunitiesResult louvain(const DistributedGraph& graph, core::ThreadTeam& team,
                                        const ModularityOptions& options = {}, const RunOptions& run_options = {});
/// The same, and each community is connected.
[[nodiscard]] CommunitiesResult leiden(const DistributedGraph& graph, core::ThreadTeam& team,
                                       const ModularityOptions& options = {}, const RunOptions& run_options = {});

} // namespace pregel
