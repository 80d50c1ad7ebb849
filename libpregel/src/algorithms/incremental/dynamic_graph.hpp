// A graph to which batches are applied, at a cost that follows the batch. An arc lies on the owner of its target, in
// two sorted lists: that of its target, and that of its source. Vertices go by their numbers on this rank
// (known_vertices.hpp).
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "adjacency_lists.hpp"
#include "algorithms/incremental/batches.hpp"
#include "core/detail/checkpoint/table.hpp"
#include "core/threads/thread_team.hpp"
#include "known_vertices.hpp"
#include "pregel/detail/graph/input/graph_input.hpp"

namespace pregel {

/// What an algorithm sees of the edges.
enum class GraphView {
  none,
  arcs,      ///< as they are listed; undirected edges both ways
  neighbours ///< both ways, without weights, loops and repeats
};

/// Of an arc of the view.
struct ArcChange {
  std::uint32_t source, target;
  double weight;
  std::int64_t count; ///< arcs inserted, less those deleted; never 0
};

/// Members are local unless marked.
class DynamicGraph {
 public:
  /// `graph` has kNeedsOfFollowing. `team` must outlive this. Collective.
  DynamicGraph(const DistributedGraph& graph, GraphView view, core::ThreadTeam& team, ItemExchange& exchange);

  [[nodiscard]] const core::Communicator& comm() const noexcept { return comm_; }
  [[nodiscard]] bool weighted() const noexcept { return weighted_; }
  [[nodiscard]] const KnownVertices& known() const noexcept { return known_; }
  /// Of known().
  [[nodiscard]] std::uint32_t size() const noexcept { return known_.size(); }
  /// Of all ranks, as is the next.
  [[nodiscard]] std::uint64_t vertex_count() const noexcept { return vertex_count_; }
  [[nodiscard]] std::uint64_t edge_count() const noexcept { return edge_count_; }
  [[nodiscard]] bool owns(std::uint32_t v) const noexcept { return known_.owns(v); }
  /// This rank's vertices, ascending.
  [[nodiscard]] std::span<const std::uint32_t> owned() const noexcept { return owned_; }
  /// The same in ascending order of id, and their ids.
  [[nodiscard]] std::span<const std::uint32_t> owned_by_id() const noexcept { return by_id_; }
  [[nodiscard]] std::vector<GlobalId> owned_ids() const;
  /// For a vertex of this rank: all sources of its arcs.
  [[nodiscard]] const AdjacencyLists& in() const noexcept {
    return view_ == GraphView::neighbours ? neighbours_ : edges_;
  }
  /// For any known vertex: the targets of its arcs on this rank.
  [[nodiscard]] const AdjacencyLists& out() const noexcept { return out_; }
  /// Calls visit(i) for each i below `count`, on all threads if there are many.
  template <class Visit>
  void in_parallel(std::size_t count, Visit&& visit) const {
    team_.for_blocks(count, 512, [&](int, std::size_t begin, std::size_t end) {
      for (std::size_t i = begin; i < end; ++i) visit(i);
    });
  }
  /// The known vertices among the ends of the last batch's edges, ascending.
  [[nodiscard]] std::span<const std::uint32_t> touched() const noexcept { return touched_; }
  /// Whether this is true on any rank. Collective.
  [[nodiscard]] bool on_any_rank(bool here) const {
    return core::all_reduce_value(comm_, here ? 1 : 0, core::Reduce::max) != 0;
  }

  /// Applies a batch, and returns the changes of this rank's arcs. With GraphView::neighbours, before_edge(change) is
  /// called on all ranks just before the two arcs of an edge change; its ends may be KnownVertices::kUnknown. After an
  /// InputError, for a deletion of what is not there, the graph cannot be used. Collective.
  std::vector<ArcChange> apply(const Batch& batch, const std::function<void(const ArcChange&)>& before_edge);

  /// That of a DistributedGraph with these edges and kNeedsOfFollowing.
  [[nodiscard]] std::uint64_t fingerprint() const noexcept { return fingerprint_; }
  /// Whether a DistributedGraph with these edges may have this fingerprint, if it is built for the view. Collective.
  [[nodiscard]] bool may_have(std::uint64_t fingerprint) const;
  /// Each edge and vertex on one rank.
  [[nodiscard]] GraphInput input() const;
  /// The table "vertices" of a state, for SavedEdges::read() with End::source; a row for each of owned_by_id().
  [[nodiscard]] core::checkpoint::Table save() const;

 private:
  using Ends = std::array<std::uint32_t, 2>;

  DynamicGraph(const DistributedGraph& graph, GraphView view, core::ThreadTeam& team, ItemExchange& exchange,
               const std::vector<Edge>& leaving);
  void find_neighbours(const std::vector<Edge>& leaving);
  [[nodiscard]] std::vector<Ends> add_vertices(const Batch& batch);
  [[nodiscard]] std::vector<ArcChange> change_edges(const Batch& batch, std::span<const Ends> ends);
  [[nodiscard]] bool change_arc(const EdgeChange& change, std::uint32_t source, std::uint32_t target,
                                std::vector<ArcChange>& done);
  [[nodiscard]] std::vector<ArcChange> changed_neighbours(const Batch& batch) const;
  /// Whether the arc from `u` to `v` stands for its edge.
  [[nodiscard]] bool lists_edge(std::uint32_t u, std::uint32_t v) const noexcept {
    return directed_ || known_.id(u) <= known_.id(v);
  }
  [[nodiscard]] std::uint64_t fingerprint_of(std::uint32_t source, std::uint32_t target, double weight) const;

  const core::Communicator& comm_;
  core::ThreadTeam& team_;
  GraphView view_;
  bool directed_, weighted_;
  std::uint64_t vertex_count_, edge_count_, fingerprint_;
  KnownVertices known_;
  std::vector<std::uint32_t> owned_, by_id_, touched_;
  AdjacencyLists edges_; // by target, as they are listed
  AdjacencyLists neighbours_, out_;
};

} // namespace pregel
