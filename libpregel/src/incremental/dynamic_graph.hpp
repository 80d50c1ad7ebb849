// A graph to which batches are applied, at a cost that follows the batch. An arc lies on the owner of its target, in
// two sorted lists: that of its target, and that of its source. All ranks number all vertices alike, so that algorithms
// can replicate values and need no mirrors, which would change with each batch.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "core/checkpoint/table.hpp"
#include "core/threads/thread_team.hpp"
#include "pregel/graph/detail/vertex_numbers.hpp"
#include "pregel/incremental/batches.hpp"
#include "pregel/input/graph_input.hpp"

namespace pregel {

/// For each vertex a list of others, ascending by number and weight. All members are local.
class AdjacencyLists {
 public:
  explicit AdjacencyLists(bool weighted = false) : weighted_(weighted) {}

  void resize(std::size_t vertices);
  [[nodiscard]] std::span<const std::uint32_t> operator[](std::uint32_t v) const noexcept { return ends_[v]; }
  /// Of entry `i` of a list; 1 without weights.
  [[nodiscard]] double weight(std::uint32_t v, std::size_t i) const noexcept { return weighted_ ? weights_[v][i] : 1; }
  /// Calls visit(other, weight) for the list of `v`.
  template <class Visit>
  void for_each(std::uint32_t v, Visit&& visit) const {
    const std::span<const std::uint32_t> ends = ends_[v];
    const double* const weights = weighted_ ? weights_[v].data() : nullptr;
    for (std::size_t i = 0; i < ends.size(); ++i) visit(ends[i], weights != nullptr ? weights[i] : 1);
  }
  /// Asks for the memory of a list's first entries.
  void prefetch(std::uint32_t v) const noexcept {
    constexpr std::size_t kLine = 16, kMost = 16 * kLine;
    for (std::size_t i = 0; i < std::min(ends_[v].size(), kMost); i += kLine) __builtin_prefetch(&ends_[v][i]);
  }
  [[nodiscard]] bool contains(std::uint32_t v, std::uint32_t other) const;

  /// Makes room for so many entries, and some more.
  void reserve(std::uint32_t v, std::size_t entries);
  /// Fastest in ascending order.
  void insert(std::uint32_t v, std::uint32_t other, double weight = 1);
  /// Erases the entry of this weight, or the lightest, and returns its weight; nothing if there is none.
  std::optional<double> erase(std::uint32_t v, std::uint32_t other, std::optional<double> weight = std::nullopt);
  /// With v in the list of each entry of v's list.
  [[nodiscard]] AdjacencyLists transposed() const;

 private:
  [[nodiscard]] std::size_t position(std::uint32_t v, std::uint32_t other, std::optional<double> weight) const;

  bool weighted_;
  std::vector<std::vector<std::uint32_t>> ends_;
  std::vector<std::vector<double>> weights_;
};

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
  DynamicGraph(const DistributedGraph& graph, GraphView view, core::ThreadTeam& team);

  [[nodiscard]] const core::Communicator& comm() const noexcept { return comm_; }
  [[nodiscard]] bool weighted() const noexcept { return weighted_; }
  [[nodiscard]] const VertexNumbers& numbers() const noexcept { return numbers_; }
  [[nodiscard]] std::uint32_t size() const noexcept { return numbers_.size(); }
  [[nodiscard]] std::uint64_t edge_count() const noexcept { return edge_count_; }
  [[nodiscard]] bool owns(std::uint32_t v) const noexcept { return is_owned_[v]; }
  /// This rank's vertices, ascending.
  [[nodiscard]] std::span<const std::uint32_t> owned() const noexcept { return owned_; }
  /// The same in ascending order of id, and their ids.
  [[nodiscard]] std::span<const std::uint32_t> owned_by_id() const noexcept { return by_id_; }
  [[nodiscard]] std::vector<GlobalId> owned_ids() const;
  /// For a vertex of this rank: all sources of its arcs.
  [[nodiscard]] const AdjacencyLists& in() const noexcept {
    return view_ == GraphView::neighbours ? neighbours_ : edges_;
  }
  /// For any vertex: the targets of its arcs on this rank.
  [[nodiscard]] const AdjacencyLists& out() const noexcept { return out_; }
  /// Calls visit(i) for each i below `count`, on all threads if there are many.
  template <class Visit>
  void in_parallel(std::size_t count, Visit&& visit) const {
    team_.for_blocks(count, 512, [&](int, std::size_t begin, std::size_t end) {
      for (std::size_t i = begin; i < end; ++i) visit(i);
    });
  }
  /// The items of all ranks. Collective.
  template <class T>
  [[nodiscard]] std::vector<T> share(const std::vector<T>& mine) const {
    return core::all_gather_varying<T>(comm_, mine);
  }

  /// Applies a batch, and returns the changes of all ranks. With GraphView::neighbours, before_edge(change) is called
  /// on all ranks just before the two arcs of an edge change. After an InputError, for a deletion of what is not there,
  /// the graph cannot be used. Collective.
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
  void find_neighbours();
  void add_vertices(const Batch& batch);
  [[nodiscard]] std::vector<ArcChange> change_edges(const Batch& batch);
  [[nodiscard]] bool change_arc(const EdgeChange& change, std::uint32_t source, std::uint32_t target,
                                std::vector<ArcChange>& done);
  [[nodiscard]] std::vector<ArcChange> changed_neighbours(std::span<const ArcChange> arcs) const;
  [[nodiscard]] std::uint64_t fingerprint_of(std::uint32_t source, std::uint32_t target, double weight) const;

  const core::Communicator& comm_;
  core::ThreadTeam& team_;
  Partitioner partitioner_;
  GraphView view_;
  bool directed_, weighted_;
  std::uint64_t edge_count_, fingerprint_;
  VertexNumbers numbers_;
  std::vector<bool> is_owned_;
  std::vector<std::uint32_t> owned_, by_id_;
  AdjacencyLists edges_; // by target, as they are listed
  AdjacencyLists neighbours_, out_;
};

} // namespace pregel
