#include "pregel/detail/engine/mutation/mutable_graph.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "exchange/network.hpp"
#include "io/stored/saved_edges.hpp"
#include "pregel/detail/exchange/deliver.hpp"
#include "pregel/error.hpp"

namespace pregel {

/// The steps of one apply(). Public members are collective, and take requests on any rank.
class MutableGraph::Editor {
 public:
  Editor(MutableGraph& graph, const std::function<void(std::uint32_t)>& before_change)
      : graph_(graph), rows_(graph.rows_), before_change_(before_change) {}

  /// Edges first, then vertices with all their edges.
  void remove(std::vector<Mutation> edges, const std::vector<Mutation>& vertices) {
    std::vector<std::uint32_t> leaving;
    for (const Mutation& request : to_owner_of(vertices, &Mutation::vertex)) {
      if (const std::optional<LocalId> v = rows_.find(request.vertex)) leaving.push_back(index(*v));
    }
    std::ranges::sort(leaving);
    leaving.erase(std::unique(leaving.begin(), leaving.end()), leaving.end());
    add_reverse_edges(edges);
    for (const std::uint32_t v : leaving) request_edges_of(v, edges);
    edit_rows(edges, [&](std::vector<OutEdgeView>& row, std::span<const Mutation> requests) {
      const auto is_requested = [&](const OutEdgeView& edge) {
        if (!std::ranges::binary_search(requests, edge.target, {}, &Mutation::target)) return false;
        counts_.edges_removed += counts_as_edge(requests.front().vertex, edge.target);
        return true;
      };
      return std::erase_if(row, is_requested) != 0;
    });
    for (const std::uint32_t v : leaving) graph_.removed_[v] = true;
    counts_.vertices_removed += leaving.size();
  }

  void add_vertices(const std::vector<Mutation>& requests) {
    for (const Mutation& request : to_owner_of(requests, &Mutation::vertex)) create(request.vertex);
  }

  void add_edges(std::vector<Mutation> requests, UnknownTarget unknown) {
    add_reverse_edges(requests);
    for (const End end : {&Mutation::vertex, &Mutation::target}) {
      requests = to_owner_of(requests, end);
      core::agree(*rows_.comm,
                  [&] { std::erase_if(requests, [&](auto& edge) { return !admits(edge, end, unknown); }); });
    }
    for (const Mutation& edge : requests) graph_.added_senders_.emplace(edge.target, edge.vertex);
    edit_rows(requests,
              [&](std::vector<OutEdgeView>& row, std::span<const Mutation> same) { return extend(row, same); });
  }

  /// Sums the counts over the ranks, and brings those of the graph up to date.
  MutationCounts finish() {
    std::array sums{counts_.edges_removed,
                    counts_.vertices_removed,
                    counts_.vertices_added,
                    counts_.edges_added,
                    arc_change_,
                    cost_};
    core::all_reduce(*rows_.comm, std::span<std::uint64_t>(sums), core::Reduce::sum);
    const auto [edges_removed, vertices_removed, vertices_added, edges_added, arc_change, cost] = sums;
    rows_.edge_count += edges_added - edges_removed;
    rows_.arc_count += arc_change;
    graph_.delta_cost_ += cost;
    if (vertices_removed + vertices_added != 0) graph_.vertices_changed_ = true;
    return {edges_removed, vertices_removed, vertices_added, edges_added};
  }

 private:
  using End = GlobalId Mutation::*;
  /// Changes the out-edges of a vertex by its requests, which ascend by target and weight; false if nothing changed.
  using Edit = std::function<bool(std::vector<OutEdgeView>&, std::span<const Mutation>)>;

  [[nodiscard]] std::vector<Mutation> to_owner_of(const std::vector<Mutation>& requests, End end) const {
    return delivered(*rows_.comm, requests, [&](const Mutation& request) { return rows_.owner(request.*end); });
  }
  [[nodiscard]] bool counts_as_edge(GlobalId source, GlobalId target) const noexcept {
    return !graph_.symmetric_ || source <= target;
  }
  [[nodiscard]] bool exists(GlobalId id) const {
    const std::optional<LocalId> v = rows_.find(id);
    return (v && !graph_.removed_[index(*v)]) || graph_.added_.contains(id);
  }
  void create(GlobalId id) {
    if (!exists(id)) counts_.vertices_added += graph_.added_.try_emplace(id).second;
  }

  void add_reverse_edges(std::vector<Mutation>& edges) const {
    if (!graph_.symmetric_) return;
    for (std::size_t i = edges.size(); i-- > 0;) {
      const Mutation edge = edges[i];
      if (edge.vertex != edge.target) edges.push_back({edge.kind, edge.target, edge.vertex, edge.weight});
    }
  }

  /// Asks to remove all arcs of a vertex, among them some that are gone already.
  void request_edges_of(std::uint32_t v, std::vector<Mutation>& edges) const {
    constexpr MutationKind kRemove = MutationKind::remove_edge;
    const GlobalId id = rows_.slot_ids[v];
    for (const OutEdgeView edge : graph_.edges(LocalId{v})) edges.push_back({kRemove, id, edge.target});
    for (const Slot sender : rows_.in_arcs.row(v)) edges.push_back({kRemove, rows_.slot_ids[index(sender)], id});
    for (auto [sender, end] = graph_.added_senders_.equal_range(id); sender != end; ++sender)
      edges.push_back({kRemove, sender->second, id});
  }

  /// Whether an edge may be added, as far as one end is concerned.
  bool admits(const Mutation& edge, End end, UnknownTarget unknown) {
    const auto refuse = [&](const std::string& reason) {
      throw GraphError(fmt::format("cannot add edge {} {}: {}", number(edge.vertex), number(edge.target), reason));
    };
    if (!std::isfinite(edge.weight)) refuse("its weight is not finite");
    if (!rows_.weighted && edge.weight != 1) refuse("it has a weight, and the graph has none");
    if (unknown == UnknownTarget::create) create(edge.*end);
    if (exists(edge.*end)) return !graph_.needs_.simple || edge.vertex != edge.target;
    if (unknown == UnknownTarget::error) refuse(fmt::format("vertex {} does not exist", number(edge.*end)));
    return false;
  }

  bool extend(std::vector<OutEdgeView>& row, std::span<const Mutation> requests) {
    const std::size_t length = row.size();
    bool changed = false;
    std::vector<double> weights;
    for (auto next = requests.begin(); next != requests.end(); weights.clear()) {
      const Mutation first = *next;
      for (; next != requests.end() && next->target == first.target; ++next) weights.push_back(next->weight);
      const std::span<OutEdgeView> old = std::span(row).first(length);
      const auto found = std::ranges::lower_bound(old, first.target, {}, &OutEdgeView::target);
      const bool is_new = found == old.end() || found->target != first.target;
      const double weight =
          rows_.weighted ? graph_.rules_.resolve(is_new ? std::nullopt : std::optional(found->weight), weights) : 1;
      changed = changed || is_new || weight != found->weight;
      if (is_new) {
        row.push_back({first.target, weight});
        counts_.edges_added += counts_as_edge(first.vertex, first.target);
      } else {
        found->weight = weight;
      }
    }
    std::ranges::sort(row, {}, [](const OutEdgeView& edge) { return std::pair(edge.target, edge.weight); });
    return changed;
  }

  void edit_rows(const std::vector<Mutation>& anywhere, const Edit& edit) {
    std::vector<Mutation> requests = to_owner_of(anywhere, &Mutation::vertex);
    std::ranges::sort(requests, {}, [](const Mutation& m) { return std::tuple(m.vertex, m.target, m.weight); });
    core::agree(*rows_.comm, [&] {
      for (std::span<const Mutation> rest = requests; !rest.empty();) {
        const std::span<const Mutation> same = std::ranges::equal_range(rest, rest[0].vertex, {}, &Mutation::vertex);
        if (const auto added = graph_.added_.find(same[0].vertex); added != graph_.added_.end())
          (void)edit(added->second, same);
        else if (const std::optional<LocalId> v = rows_.find(same[0].vertex))
          edit_row(index(*v), same, edit);
        rest = rest.subspan(same.size());
      }
    });
  }
  void edit_row(std::uint32_t v, std::span<const Mutation> requests, const Edit& edit) {
    std::vector<OutEdgeView> row;
    for (const OutEdgeView edge : graph_.edges(LocalId{v})) row.push_back(edge);
    if (!edit(row, requests)) return;
    before_change_(v);
    arc_change_ += row.size() - std::exchange(rows_.out_degrees[v], static_cast<std::uint32_t>(row.size()));
    cost_ += row.size() + 1;
    Rows<GlobalId>& delta = graph_.delta_;
    graph_.delta_row_[v] = static_cast<std::uint32_t>(delta.offsets.size() - 1);
    delta.weights.resize(delta.entries.size() + row.size());
    for (const OutEdgeView& edge : row) {
      delta.weights.set(delta.entries.size(), edge.weight);
      delta.entries.push_back(edge.target);
    }
    delta.offsets.push_back(delta.entries.size());
  }

  MutableGraph& graph_;
  DistributedGraph& rows_;
  const std::function<void(std::uint32_t)>& before_change_;
  MutationCounts counts_;
  std::uint64_t arc_change_ = 0; // modulo 2^64
  std::uint64_t cost_ = 0;
};

MutableGraph::MutableGraph(DistributedGraph graph, const GraphNeeds& needs, MutationRules rules)
    : rows_(std::move(graph)),
      needs_(needs),
      rules_(std::move(rules)),
      symmetric_(!rows_.directed || needs.path == MessagePath::both_ways) {
  if (!needs.out_edges || !rows_.out_edges.built() || needs.directions)
    refuse_on_all_ranks("a graph that mutates is built with GraphNeeds::out_edges, and without directions");
  clear_delta();
}

MutationCounts MutableGraph::apply(std::vector<Mutation> requests, UnknownTarget unknown,
                                   const std::function<void(std::uint32_t)>& before_change) {
  std::array<std::vector<Mutation>, 4> by_kind;
  core::agree(*rows_.comm, [&] {
    for (const Mutation& request : std::exchange(requests, {})) {
      if (request.vertex == kNoVertex || request.target == kNoVertex) throw GraphError("a mutation names kNoVertex");
      by_kind[static_cast<std::size_t>(request.kind)].push_back(request);
    }
  });
  auto& [removed_edges, removed_vertices, added_vertices, added_edges] = by_kind;
  Editor editor(*this, before_change);
  editor.remove(std::move(removed_edges), removed_vertices);
  editor.add_vertices(added_vertices);
  editor.add_edges(std::move(added_edges), unknown);
  return editor.finish();
}

bool MutableGraph::merge_is_due(std::uint64_t messages) {
  if (!has_delta()) return false;
  delta_cost_ += messages;
  return vertices_changed_ || delta_cost_ > rules_.least_merge_cost + rows_.arc_count / 2;
}

std::vector<std::uint32_t> MutableGraph::merge(core::ThreadTeam& team) {
  GraphInput input;
  input.edges = EdgeBlocks(rows_.weighted);
  std::vector<std::pair<GlobalId, std::uint32_t>> kept;
  const auto list = [&](GlobalId id, const auto& out_edges) {
    input.vertices.push_back(id);
    for (const OutEdgeView edge : out_edges)
      if (!symmetric_ || id <= edge.target) input.edges.append({id, edge.target}, edge.weight);
  };
  for (std::uint32_t v = 0; v < rows_.local_count; ++v) {
    if (removed_[v]) continue;
    list(rows_.slot_ids[v], edges(LocalId{v}));
    kept.emplace_back(rows_.slot_ids[v], v);
  }
  for (const auto& [id, out_edges] : added_) list(id, out_edges);
  build(std::move(input), team);
  std::vector<std::uint32_t> before(rows_.local_count, kNew);
  for (const auto& [id, v] : kept) before[index(rows_.find(id).value())] = v;
  return before;
}

void MutableGraph::build(GraphInput input, core::ThreadTeam& team) {
  BuildOptions options{.directed = rows_.directed, .partitioner = rows_.partitioner, .needs = needs_};
  options.needs.weights = rows_.weighted;
  if (rows_.segments.forced) {
    options.layout = ArcLayout::segments;
    options.needs.dense = true;
  }
  if (rows_.network) options.distribution.exchange = rows_.network->options;
  const std::uint64_t fingerprint = rows_.fingerprint;
  rows_ = build_graph(*rows_.comm, std::move(input), options, team);
  rows_.fingerprint = fingerprint;
  clear_delta();
}

void MutableGraph::clear_delta() {
  delta_ = {};
  delta_.offsets.push_back(0);
  delta_row_.assign(rows_.local_count, kNew);
  removed_.assign(rows_.local_count, false);
  added_senders_.clear();
  added_.clear();
  delta_cost_ = 0;
  vertices_changed_ = false;
}

void MutableGraph::save(core::checkpoint::Table& vertices) const {
  SavedEdges saved(rows_.weighted);
  for (std::uint32_t v = 0; v < rows_.local_count; ++v) {
    saved.begin_row();
    for (const OutEdgeView edge : edges(LocalId{v}))
      if (!symmetric_ || rows_.slot_ids[v] <= edge.target) saved.add(edge.target, edge.weight);
  }
  saved.add_to(vertices);
}

void MutableGraph::restore(const core::checkpoint::Table& vertices, core::ThreadTeam& team) {
  build(core::agree(*rows_.comm, [&] { return SavedEdges::read(vertices, rows_.weighted, SavedEdges::End::target); }),
        team);
}

} // namespace pregel
