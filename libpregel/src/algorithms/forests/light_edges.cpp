// Borůvka's rounds on all threads, with the filter of Osipov, Sanders and Singler ("The filter-Kruskal minimum spanning tree
// algorithm", ALENEX 2009): the lighter edges first; of the heavier ones only those that still connect two trees are kept.
#include "light_edges.hpp"

#include <algorithm>
#include <atomic>
#include <functional>
#include <span>

#include "algorithms/on_threads.hpp"
#include "algorithms/slot_sets.hpp"
#include "pregel/detail/graph/thresholds.hpp"

namespace pregel {
namespace {

/// An edge between two vertices of a rank, which are numbered by their ordinals.
struct NumberedEdge {
  double weight;
  std::uint32_t a, b; // a < b
  friend bool operator<(const NumberedEdge& x, const NumberedEdge& y) noexcept {
    if (x.weight != y.weight) return x.weight < y.weight;
    return std::tie(x.a, x.b) < std::tie(y.a, y.b);
  }
};

/// Edges in pieces, each of which one thread works on at a time.
using EdgePieces = std::vector<std::vector<NumberedEdge>>;
constexpr std::size_t kEdgesOfAPiece = 16384;

/// Trees that grow by their lightest edges. All members are local.
class GrowingTrees {
 public:
  GrowingTrees(std::uint32_t vertices, core::ThreadTeam& team)
      : sets(vertices, team),
        hung_by(vertices),
        team_(team),
        lightest_(array_on_threads(team, vertices, [](std::size_t) -> const NumberedEdge* { return nullptr; })) {}

  /// Until no tree has a lightest edge for which may_take(edge) holds. Leaves the edges between different trees.
  template <class MayTake>
  void grow(EdgePieces& pieces, const MayTake& may_take) {
    std::vector<std::vector<std::uint32_t>> roots(pieces.size()); // each that has an edge is in one list
    for (std::atomic<bool> has_grown = true; has_grown.exchange(false);) {
      team_.for_blocks(pieces.size(), 1, [&](int, std::size_t p, std::size_t) { offer_edges(pieces[p], roots[p]); });
      team_.for_blocks(pieces.size(), 1, [&](int, std::size_t p, std::size_t) {
        bool has_joined = false;
        for (const std::uint32_t root : roots[p]) {
          const NumberedEdge& edge = *std::exchange(lightest_[root], nullptr);
          const std::uint32_t hung = may_take(edge) ? sets.join_roots(edge.a, edge.b) : SlotSets::kNoSlot;
          if (hung == SlotSets::kNoSlot) continue;
          hung_by[hung] = edge;
          has_joined = true;
        }
        if (has_joined) has_grown = true;
      });
    }
    sets.compress(team_);
  }

  SlotSets sets; ///< compressed after grow()
  core::UntouchedVector<NumberedEdge>
      hung_by; ///< by vertex that does not name a set: an edge of its tree; each has another

 private:
  /// Drops the edges within trees. Lists the roots that had no edge before.
  void offer_edges(std::vector<NumberedEdge>& edges, std::vector<std::uint32_t>& roots) {
    constexpr std::size_t kAhead = 16;
    roots.clear();
    std::size_t kept = 0;
    for (std::size_t i = 0; i < edges.size(); ++i) {
      const NumberedEdge ahead = edges[std::min(i + kAhead, edges.size() - 1)];
      __builtin_prefetch(&sets.all()[ahead.a]);
      __builtin_prefetch(&sets.all()[ahead.b]);
      const std::uint32_t a = sets.root(edges[i].a), b = sets.root(edges[i].b);
      if (a == b) continue;
      const NumberedEdge& edge = edges[kept++] = edges[i];
      for (const std::uint32_t root : {a, b})
        if (offer(edge, root)) roots.push_back(root);
    }
    edges.resize(kept);
  }

  /// Returns whether it is the root's first edge.
  bool offer(const NumberedEdge& edge, std::uint32_t root) {
    const std::atomic_ref lightest(lightest_[root]);
    const NumberedEdge* seen = lightest.load(std::memory_order_acquire);
    while (seen == nullptr || edge < *seen) {
      if (team_.size() == 1)
        lightest.store(&edge, std::memory_order_relaxed);
      else if (!lightest.compare_exchange_weak(seen, &edge, std::memory_order_acq_rel, std::memory_order_acquire))
        continue;
      return seen == nullptr;
    }
    return false;
  }

  core::ThreadTeam& team_;
  core::UntouchedVector<const NumberedEdge*> lightest_; // by root, within a round
};

/// The forest of a rank's part. All members are local.
class LocalForest {
 public:
  LocalForest(const DistributedGraph& graph, core::ThreadTeam& team)
      : graph_(graph), team_(team), number_of_slot_(graph.slot_count()) {
    for_each_on_threads(team, graph.slot_count(), [&](std::size_t ordinal) {
      number_of_slot_[graph.slot_of_ordinal[ordinal]] = static_cast<std::uint32_t>(ordinal);
    });
  }

  [[nodiscard]] GrowingTrees trees() const {
    GrowingTrees trees(graph_.slot_count(), team_);
    if (graph_.in_arcs.entries.empty()) return trees;
    const auto any = [](const NumberedEdge&) { return true; };
    const NumberedEdge limit = first_of_heavier();
    EdgePieces edges = select([&](const auto& edge, auto, auto) { return edge() < limit; });
    trees.grow(edges, any);
    edges.clear();
    const core::UntouchedVector<std::uint32_t> tree = array_on_threads(
        team_, graph_.slot_count(), [&](std::size_t slot) { return trees.sets.of(number_of_slot_[slot]); });
    edges = select([&](const auto&, std::uint32_t a, std::uint32_t b) { return tree[a] != tree[b]; });
    trees.grow(edges, any);
    return trees;
  }

 private:
  /// The edge of a local vertex and the sender of one of its arcs.
  [[nodiscard]] NumberedEdge edge_of(std::uint32_t v, std::uint32_t sender, double weight) const {
    const std::uint32_t a = number_of_slot_[v], b = number_of_slot_[sender];
    return {weight, std::min(a, b), std::max(a, b)};
  }
  [[nodiscard]] std::uint32_t row_of(std::uint64_t arc) const {
    const auto& offsets = graph_.in_arcs.offsets;
    return static_cast<std::uint32_t>(std::ranges::upper_bound(offsets, arc) - offsets.begin() - 1);
  }

  /// The edges that keep(edge, slot, slot) wants to have, where edge() is the edge between the slots. Each comes once,
  /// although both of its ends may be here.
  template <class Keep>
  [[nodiscard]] EdgePieces select(const Keep& keep) const {
    const Rows<Slot>& arcs = graph_.in_arcs;
    const std::size_t block =
        detail::batch_size(detail::Threshold::forest_filter, arcs.entries.size(), 4 * kEdgesOfAPiece);
    EdgePieces pieces(arcs.entries.size() / block + 1);
    std::vector<std::vector<NumberedEdge>> of_threads(static_cast<std::size_t>(team_.size()));
    team_.for_blocks(arcs.entries.size(), block, [&](int thread, std::size_t begin, std::size_t end) {
      std::vector<NumberedEdge> edges = std::move(of_threads[static_cast<std::size_t>(thread)]);
      edges.clear();
      arcs.weights.visit([&](const auto& weights) {
        std::uint64_t a = begin;
        for (std::uint32_t v = row_of(begin); a < end; ++v) {
          for (const std::uint64_t last = std::min<std::uint64_t>(end, arcs.offsets[v + std::size_t{1}]); a < last;
               ++a) {
            const std::uint32_t sender = index(arcs.entries[a]);
            const auto edge = [&] { return edge_of(v, sender, static_cast<double>(weights[a])); };
            if ((sender >= graph_.local_count || sender < v) && keep(edge, v, sender)) edges.push_back(edge());
          }
        }
      });
      pieces[begin / block] = edges;
      of_threads[static_cast<std::size_t>(thread)] = std::move(edges);
    });
    return pieces;
  }

  /// The edge at about position 2 * vertices in their order, or the median if that comes first: estimated from a
  /// sample.
  [[nodiscard]] NumberedEdge first_of_heavier() const {
    constexpr std::uint64_t kLookedAt = 1024;
    const Rows<Slot>& arcs = graph_.in_arcs;
    const std::uint64_t count = arcs.entries.size(), vertices = graph_.slot_count(),
                        step = std::max<std::uint64_t>(1, count / kLookedAt);
    std::vector<NumberedEdge> some;
    some.reserve(count / step + 1);
    for (std::uint64_t a = 0; a < count; a += step)
      some.push_back(edge_of(row_of(a), index(arcs.entries[a]), arcs.weights[a]));
    const auto nth = some.begin() + static_cast<std::ptrdiff_t>(std::min(some.size() / 2, 2 * vertices / step));
    std::ranges::nth_element(some, nth, std::less());
    return *nth;
  }

  const DistributedGraph& graph_;
  core::ThreadTeam& team_;
  core::UntouchedVector<std::uint32_t> number_of_slot_; // the ordinal of its id
};

EdgePieces edges_of(const GrowingTrees& trees, core::ThreadTeam& team) {
  const std::size_t vertices = trees.hung_by.size();
  EdgePieces pieces(vertices / kEdgesOfAPiece + 1);
  team.for_blocks(vertices, kEdgesOfAPiece, [&](int, std::size_t begin, std::size_t end) {
    std::vector<NumberedEdge>& edges = pieces[begin / kEdgesOfAPiece];
    edges.reserve(end - begin);
    for (std::size_t v = begin; v < end; ++v)
      if (trees.sets.of(v) != v) edges.push_back(trees.hung_by[v]);
  });
  return pieces;
}

GlobalId id_of_ordinal(const DistributedGraph& graph, std::uint32_t ordinal) {
  return graph.slot_ids[graph.slot_of_ordinal[ordinal]];
}

ForestEdge with_ids(const DistributedGraph& graph, const NumberedEdge& edge) {
  return {edge.weight, number(id_of_ordinal(graph, edge.a)), number(id_of_ordinal(graph, edge.b))};
}

/// root_of(ordinal) is the root of a vertex's tree.
template <class RootOf>
LightEdges edges_between_trees(const DistributedGraph& graph, EdgePieces pieces, const RootOf& root_of) {
  constexpr std::uint32_t kNotListed = ~0U;
  std::vector<NumberedEdge> edges;
  for (std::vector<NumberedEdge>& piece : pieces) {
    edges.insert(edges.end(), piece.begin(), piece.end());
    piece = std::vector<NumberedEdge>();
  }
  std::ranges::sort(edges, std::less());
  LightEdges light;
  std::vector<std::uint32_t> places(edges.empty() ? 0 : graph.slot_count(), kNotListed); // by root: in light.roots
  const auto place_of = [&](std::uint32_t ordinal) {
    const std::uint32_t root = root_of(ordinal);
    if (places[root] == kNotListed) {
      places[root] = static_cast<std::uint32_t>(light.roots.size());
      light.roots.push_back(id_of_ordinal(graph, root));
    }
    return places[root];
  };
  light.edges.reserve(edges.size());
  for (const NumberedEdge& edge : edges)
    light.edges.push_back({with_ids(graph, edge), place_of(edge.a), place_of(edge.b)});
  return light;
}

} // namespace

LightEdges light_edges(const DistributedGraph& graph, core::ThreadTeam& team) {
  EdgePieces edges = edges_of(LocalForest(graph, team).trees(), team);
  return edges_between_trees(graph, std::move(edges), std::identity());
}

LightEdges light_edges_after_contraction(const DistributedGraph& graph, core::ThreadTeam& team,
                                         std::span<HungVertex> hung) {
  const std::span<const std::uint32_t> slots = graph.slot_of_ordinal;
  EdgePieces uncertain;
  const auto certain_trees = [&] {
    if (graph.slot_count() == graph.local_count) return LocalForest(graph, team).trees();
    uncertain = edges_of(LocalForest(graph, team).trees(), team);
    GrowingTrees trees(graph.slot_count(), team);
    trees.grow(uncertain,
               [&](const NumberedEdge& edge) { return std::max(slots[edge.a], slots[edge.b]) < graph.local_count; });
    return trees;
  };
  const GrowingTrees trees = certain_trees();
  for_each_on_threads(team, slots.size(), [&](std::size_t ordinal) {
    if (slots[ordinal] >= graph.local_count) return;
    const std::uint32_t root = trees.sets.of(ordinal);
    hung[slots[ordinal]] = {id_of_ordinal(graph, root),
                            root != ordinal ? with_ids(graph, trees.hung_by[ordinal]) : ForestEdge{}};
  });
  return edges_between_trees(graph, std::move(uncertain),
                             [&](std::uint32_t ordinal) { return trees.sets.of(ordinal); });
}

void merge_trees(LightEdges& light) {
  std::erase_if(light.edges, [&](const LightEdges::Edge& e) { return light.roots[e.a] == light.roots[e.b]; });
  std::uint64_t largest = 0;
  for (const GlobalId root : light.roots) largest = std::max(largest, number(root));
  IdIndex trees(largest, light.roots.size());
  for (const LightEdges::Edge& e : light.edges) {
    trees.insert(number(light.roots[e.a]));
    trees.insert(number(light.roots[e.b]));
  }
  const std::vector<std::uint64_t> ids = trees.finish();
  SlotSets grown(static_cast<std::uint32_t>(ids.size()));
  std::size_t kept = 0;
  for (LightEdges::Edge e : light.edges) {
    e.a = trees.ordinal(number(light.roots[e.a]));
    e.b = trees.ordinal(number(light.roots[e.b]));
    if (grown.join(e.a, e.b)) light.edges[kept++] = e;
  }
  light.edges.resize(kept);
  light.roots.clear();
  for (const std::uint64_t id : ids) light.roots.push_back(GlobalId{id});
}

} // namespace pregel
