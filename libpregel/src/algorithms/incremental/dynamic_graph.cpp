#include "dynamic_graph.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <numeric>
#include <tuple>

#include <fmt/format.h>

#include "change_rows.hpp"
#include "graph/fingerprint.hpp"
#include "io/stored/saved_edges.hpp"
#include "pregel/detail/exchange/deliver.hpp"

namespace pregel {
namespace {

/// Sums the changes of equal arcs, and leaves out those that cancel.
std::vector<ArcChange> net_changes(std::vector<ArcChange> changes) {
  const auto key = [](const ArcChange& arc) {
    return std::tuple(arc.source, arc.target, std::bit_cast<std::uint64_t>(arc.weight));
  };
  std::ranges::sort(changes, {}, key);
  std::vector<ArcChange> net;
  for (const ArcChange& arc : changes) {
    if (net.empty() || key(net.back()) != key(arc))
      net.push_back(arc);
    else if ((net.back().count += arc.count) == 0)
      net.pop_back();
  }
  return net;
}

/// The edges from this rank's vertices, if the view needs them and the arcs do not tell. Collective.
std::vector<Edge> leaving_edges(const DistributedGraph& graph, GraphView view) {
  std::vector<Edge> edges;
  if (view != GraphView::neighbours || !graph.directed) return edges;
  edges.reserve(graph.in_arcs.entries.size());
  for (std::uint32_t v = 0; v < graph.local_count; ++v)
    for (const Slot source : graph.in_arcs.row(v)) edges.push_back({graph.slot_ids[index(source)], graph.slot_ids[v]});
  return delivered(*graph.comm, edges, [&](const Edge& edge) { return graph.owner(edge.source); });
}

std::vector<GlobalId> targets_of(const std::vector<Edge>& edges) {
  std::vector<GlobalId> targets(edges.size());
  std::ranges::transform(edges, targets.begin(), &Edge::target);
  return targets;
}

} // namespace

DynamicGraph::DynamicGraph(const DistributedGraph& graph, GraphView view, core::ThreadTeam& team,
                           ItemExchange& exchange)
    : DynamicGraph(graph, view, team, exchange, leaving_edges(graph, view)) {}

DynamicGraph::DynamicGraph(const DistributedGraph& graph, GraphView view, core::ThreadTeam& team,
                           ItemExchange& exchange, const std::vector<Edge>& leaving)
    : comm_(*graph.comm),
      team_(team),
      view_(view),
      directed_(graph.directed),
      weighted_(graph.weighted),
      vertex_count_(graph.vertex_count),
      edge_count_(graph.edge_count),
      fingerprint_(graph.fingerprint),
      known_(graph, targets_of(leaving), exchange),
      owned_(graph.local_count),
      edges_(weighted_) {
  const Rows<Slot>& arcs = graph.in_arcs;
  edges_.resize(size());
  edges_.expect(arcs.entries.size());
  for (const LocalId v : graph.ascending) by_id_.push_back(index(v));
  std::iota(owned_.begin(), owned_.end(), 0U);
  std::vector<std::uint64_t> keys; // the number of an arc's source, and its place in the row
  for (const std::uint32_t v : owned_) {
    keys.clear();
    for (const Slot source : arcs.row(v)) keys.push_back(std::uint64_t{index(source)} << 32 | keys.size());
    std::ranges::sort(keys);
    edges_.reserve(v, keys.size());
    for (const std::uint64_t key : keys)
      edges_.insert(v, static_cast<std::uint32_t>(key >> 32), arcs.weights[arcs.offsets[v] + (key & 0xffffffff)]);
  }
  if (view == GraphView::neighbours) {
    neighbours_.expect(arcs.entries.size() + leaving.size());
    find_neighbours(leaving);
  }
  if (view != GraphView::none) out_ = in().transposed();
}

void DynamicGraph::find_neighbours(const std::vector<Edge>& leaving) {
  std::vector<std::uint64_t> keys; // source and target
  keys.reserve(leaving.size());
  for (const Edge& edge : leaving)
    keys.push_back(std::uint64_t{known_.find(edge.source)} << 32 | known_.find(edge.target));
  std::ranges::sort(keys);
  neighbours_.resize(size());
  auto next = keys.begin();
  std::vector<std::uint32_t> others;
  for (const std::uint32_t v : owned_) {
    others.assign(edges_[v].begin(), edges_[v].end());
    for (; next != keys.end() && *next >> 32 == v; ++next) others.push_back(static_cast<std::uint32_t>(*next));
    std::ranges::inplace_merge(others, others.begin() + std::ssize(edges_[v]));
    others.erase(std::unique(others.begin(), others.end()), others.end());
    neighbours_.reserve(v, others.size());
    for (const std::uint32_t other : others)
      if (other != v) neighbours_.insert(v, other);
  }
}

std::vector<GlobalId> DynamicGraph::owned_ids() const {
  std::vector<GlobalId> ids(owned_.size());
  std::ranges::transform(by_id_, ids.begin(), [this](std::uint32_t v) { return known_.id(v); });
  return ids;
}

std::vector<ArcChange> DynamicGraph::apply(const Batch& batch,
                                           const std::function<void(const ArcChange&)>& before_edge) {
  const std::size_t owned_before = owned_.size();
  const std::vector<ArcChange> arcs = net_changes(change_edges(batch, add_vertices(batch)));
  std::array<std::uint64_t, 2> added{owned_.size() - owned_before, 0};
  auto& [vertices, fingerprint] = added;
  for (const std::uint32_t v : std::span(owned_).subspan(owned_before))
    fingerprint += fingerprint_of_vertex(number(known_.id(v)));
  for (const ArcChange& arc : arcs)
    fingerprint += static_cast<std::uint64_t>(arc.count) * fingerprint_of(arc.source, arc.target, arc.weight);
  core::all_reduce(comm_, std::span<std::uint64_t>(added), core::Reduce::sum);
  vertex_count_ += vertices;
  fingerprint_ += fingerprint;
  if (view_ != GraphView::neighbours) return arcs;
  std::vector<ArcChange> both_ways;
  for (const ArcChange& edge : changed_neighbours(batch)) {
    before_edge(edge);
    for (const ArcChange& arc : {edge, ArcChange{edge.target, edge.source, 1, edge.count}}) {
      if (!owns(arc.target)) continue;
      both_ways.push_back(arc);
      if (arc.count > 0) {
        neighbours_.insert(arc.target, arc.source);
        out_.insert(arc.source, arc.target);
      } else {
        neighbours_.erase(arc.target, arc.source);
        out_.erase(arc.source, arc.target);
      }
    }
  }
  return both_ways;
}

/// The owner of either end of an edge comes to know both. Returns the numbers of the ends of each change. Collective.
std::vector<DynamicGraph::Ends> DynamicGraph::add_vertices(const Batch& batch) {
  const std::ptrdiff_t owned_before = std::ssize(owned_);
  const std::uint32_t known_before = size();
  for (const EdgeChange& change : batch.changes) {
    if (!known_.would_own(change.edge.source) && !known_.would_own(change.edge.target)) continue;
    for (const GlobalId id : {change.edge.source, change.edge.target}) (void)known_.add(id);
  }
  for (std::uint32_t v = known_before; v < size(); ++v)
    if (owns(v)) owned_.push_back(v);
  known_.announce_mirrors();
  std::vector<Ends> ends;
  touched_.clear();
  for (const EdgeChange& change : batch.changes) {
    for (const std::uint32_t v :
         ends.emplace_back(Ends{known_.find(change.edge.source), known_.find(change.edge.target)}))
      if (v != KnownVertices::kUnknown) touched_.push_back(v);
  }
  std::ranges::sort(touched_);
  touched_.erase(std::unique(touched_.begin(), touched_.end()), touched_.end());
  const auto id_of = [this](std::uint32_t v) { return known_.id(v); };
  const auto added = by_id_.insert(by_id_.end(), owned_.begin() + owned_before, owned_.end());
  std::ranges::sort(added, by_id_.end(), {}, id_of);
  std::ranges::inplace_merge(by_id_, added, {}, id_of);
  edges_.resize(size());
  if (view_ == GraphView::neighbours) neighbours_.resize(size());
  if (view_ != GraphView::none) out_.resize(size());
  return ends;
}

/// Returns the changes of this rank's arcs. Collective.
std::vector<ArcChange> DynamicGraph::change_edges(const Batch& batch, std::span<const Ends> ends) {
  std::vector<ArcChange> done;
  std::uint64_t fitting = 0;
  for (const EdgeChange& change : batch.changes) {
    const auto [u, v] = ends[fitting];
    if (!change_arc(change, u, v, done) || (!directed_ && u != v && !change_arc(change, v, u, done))) break;
    change.inserts ? ++edge_count_ : --edge_count_;
    ++fitting;
  }
  fitting = core::all_reduce_value(comm_, fitting, core::Reduce::min);
  if (fitting == batch.changes.size()) return done;
  const EdgeChange& bad = batch.changes[fitting];
  refuse_change(comm_, batch, fitting,
                fmt::format("the graph has no edge {}{} to delete", ends_of_change(batch, fitting),
                            weighted_ && bad.weight ? fmt::format(" of weight {}", *bad.weight) : ""));
}

/// False if this rank lacks the arc to delete.
bool DynamicGraph::change_arc(const EdgeChange& change, std::uint32_t source, std::uint32_t target,
                              std::vector<ArcChange>& done) {
  if (!owns(target)) return true;
  std::optional<double> weight = weighted_ ? change.weight.value_or(1) : 1;
  if (change.inserts) {
    edges_.insert(target, source, *weight);
    if (view_ == GraphView::arcs) out_.insert(source, target, *weight);
  } else {
    weight = edges_.erase(target, source, change.weight);
    if (!weight) return false;
    if (view_ == GraphView::arcs) out_.erase(source, target, weight);
  }
  done.push_back({source, target, *weight, change.inserts ? 1 : -1});
  return true;
}

/// The pairs that have become neighbours or ceased to be, each once. Collective.
std::vector<ArcChange> DynamicGraph::changed_neighbours(const Batch& batch) const {
  std::vector<std::pair<GlobalId, GlobalId>> ids;
  for (const EdgeChange& change : batch.changes)
    if (change.edge.source != change.edge.target) ids.emplace_back(std::minmax(change.edge.source, change.edge.target));
  std::ranges::sort(ids);
  ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
  std::vector<ArcChange> pairs;
  std::vector<int> adjacent; // for each pair: before, and now
  for (const auto& [low, high] : ids) {
    const std::uint32_t u = known_.find(low), v = known_.find(high);
    pairs.push_back({u, v, 1, 0});
    adjacent.push_back(owns(u) && neighbours_.contains(u, v));
    adjacent.push_back((owns(u) && edges_.contains(u, v)) || (directed_ && owns(v) && edges_.contains(v, u)));
  }
  core::all_reduce(comm_, std::span(adjacent), core::Reduce::max);
  for (std::size_t i = 0; i < pairs.size(); ++i) pairs[i].count = adjacent[2 * i + 1] - adjacent[2 * i];
  std::erase_if(pairs, [](const ArcChange& pair) { return pair.count == 0; });
  return pairs;
}

std::uint64_t DynamicGraph::fingerprint_of(std::uint32_t source, std::uint32_t target, double weight) const {
  return fingerprint_of_arc(fingerprint_of_vertex(number(known_.id(target))), number(known_.id(source)),
                            weighted_ ? std::bit_cast<std::uint64_t>(weight) : 0);
}

bool DynamicGraph::may_have(std::uint64_t fingerprint) const {
  if (fingerprint == fingerprint_ || view_ != GraphView::neighbours) return fingerprint == fingerprint_;
  std::array<std::uint64_t, 3> sums{};
  auto& [simple, loops, reversed] = sums;
  for (const std::uint32_t v : owned_) {
    simple += fingerprint_of_vertex(number(known_.id(v)));
    for (const std::uint32_t u : neighbours_[v]) simple += fingerprint_of(u, v, 1);
    for (const std::uint32_t u : edges_[v]) (u == v ? loops : reversed) += fingerprint_of(v, u, 1);
  }
  core::all_reduce(comm_, std::span<std::uint64_t>(sums), core::Reduce::sum);
  return fingerprint == simple || fingerprint == simple + loops || fingerprint == fingerprint_ + reversed;
}

GraphInput DynamicGraph::input() const {
  GraphInput input;
  input.vertices = owned_ids();
  input.edges = EdgeBlocks(weighted_);
  for (const std::uint32_t v : owned_) {
    edges_.for_each(v, [&](std::uint32_t u, double weight) {
      if (lists_edge(u, v)) input.edges.append({known_.id(u), known_.id(v)}, weight);
    });
  }
  return input;
}

core::checkpoint::Table DynamicGraph::save() const {
  SavedEdges saved(weighted_);
  for (const std::uint32_t v : by_id_) {
    saved.begin_row();
    edges_.for_each(v, [&](std::uint32_t u, double weight) {
      if (lists_edge(u, v)) saved.add(known_.id(u), weight);
    });
  }
  core::checkpoint::Table table("vertices", owned_.size());
  table.add<GlobalId>("id", owned_ids());
  saved.add_to(table);
  return table;
}

} // namespace pregel
