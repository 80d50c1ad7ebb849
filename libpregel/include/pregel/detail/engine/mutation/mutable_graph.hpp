// A graph that a vertex program changes: the rows of a DistributedGraph, and a delta part.
//
// A vertex whose out-edges have changed has all of them in the delta part. Its old arcs stay in the rows and carry
// nothing, because its messages travel by id (mutating_engine.hpp). A merge builds the rows again and empties the delta
// part: when that has cost about as much as a merge does, and whenever vertices come or go.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <span>
#include <unordered_map>
#include <vector>

#include "core/detail/checkpoint/table.hpp"
#include "pregel/detail/engine/mutation/mutation.hpp"
#include "pregel/detail/engine/services/run_report.hpp"
#include "pregel/detail/engine/vertex.hpp"
#include "pregel/graph/graph_builder.hpp"

namespace pregel {

/// Gives the weight of an edge that is added: from the weight that it has, if it exists, and those that were requested
/// in one superstep, ascending. Of repeated edges the lightest is the one that exists.
using EdgeResolver = std::function<double(std::optional<double> existing, std::span<const double> requested)>;

/// How a MutableGraph applies requests.
struct MutationRules {
  /// By default an edge that exists stays as it is, and a new one gets the smallest weight requested.
  EdgeResolver resolve = [](std::optional<double> existing, std::span<const double> requested) {
    return existing.value_or(requested.front());
  };
  std::uint64_t least_merge_cost = 4096; ///< in messages by id, beside half of the arcs; no result depends on it
};

/// What the requests of a superstep have changed, on all ranks together.
struct MutationCounts {
  std::uint64_t edges_removed = 0;    ///< those of removed vertices included
  std::uint64_t vertices_removed = 0; ///< that existed
  std::uint64_t vertices_added = 0;   ///< that did not exist
  std::uint64_t edges_added = 0;      ///< likewise
};

/// One rank's part of a graph that changes.
class MutableGraph {
 public:
  /// In the result of merge(): a vertex that was added.
  static constexpr std::uint32_t kNew = std::numeric_limits<std::uint32_t>::max();

  /// `needs` are those that `graph` was built for. Where messages travel both ways, a request is about both directions
  /// of an edge. InputError unless they have `out_edges`, or if they have `directions`. Local.
  MutableGraph(DistributedGraph graph, const GraphNeeds& needs, MutationRules rules = {});

  /// Vertices, counts and out-degrees are up to date between supersteps; arcs are those of the last merge. The
  /// fingerprint stays that of the first graph, to which checkpoints belong. Local.
  [[nodiscard]] const DistributedGraph& rows() const noexcept { return rows_; }
  /// The out-edges that a vertex has now. Local.
  [[nodiscard]] OutEdgeRange edges(LocalId v) const {
    return in_delta(index(v)) ? OutEdgeRange(delta_, LocalId{delta_row_[index(v)]}) : OutEdgeRange(rows_.out_edges, v);
  }
  /// Whether the out-edges of a local vertex are in the delta part. Local.
  [[nodiscard]] bool in_delta(std::uint32_t v) const noexcept { return delta_row_[v] != kNew; }
  /// Whether anything has changed on any rank since the last merge. Local.
  [[nodiscard]] bool has_delta() const noexcept { return delta_cost_ != 0 || vertices_changed_; }

  /// Applies the requests of all ranks. before_change(v) is called before the out-edges of a local vertex change.
  /// `unknown` is about edges with an end that does not exist. GraphError on all ranks. Collective.
  MutationCounts apply(std::vector<Mutation> requests, UnknownTarget unknown,
                       const std::function<void(std::uint32_t v)>& before_change);
  /// Whether to merge before a superstep that the delta part would make slower by so many messages by id. Local; the
  /// same on all ranks.
  [[nodiscard]] bool merge_is_due(std::uint64_t messages);
  /// Builds the rows again. Returns for each new LocalId the old one, or kNew. Collective.
  std::vector<std::uint32_t> merge(core::ThreadTeam& team);

  /// Adds the out-edges to a table with a row for each LocalId. Local.
  void save(core::checkpoint::Table& vertices) const;
  /// Becomes the graph of such tables, whose rows are on their owners. Collective.
  void restore(const core::checkpoint::Table& vertices, core::ThreadTeam& team);

 private:
  class Editor; // mutable_graph.cpp

  void build(GraphInput input, core::ThreadTeam& team);
  void clear_delta();

  DistributedGraph rows_;
  GraphNeeds needs_;
  MutationRules rules_;
  bool symmetric_;
  Rows<GlobalId> delta_;                                         // a vertex that changes again gets a new row
  std::vector<std::uint32_t> delta_row_;                         // by LocalId; kNew: none
  std::unordered_multimap<GlobalId, GlobalId> added_senders_;    // by local target: what in_arcs lacks
  std::vector<bool> removed_;                                    // by LocalId
  std::unordered_map<GlobalId, std::vector<OutEdgeView>> added_; // vertices that have no LocalId yet
  std::uint64_t delta_cost_ = 0;                                 // of all ranks
  bool vertices_changed_ = false;                                // on any rank
};

} // namespace pregel
