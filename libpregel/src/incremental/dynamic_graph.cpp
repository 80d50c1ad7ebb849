#include "dynamic_graph.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <tuple>

#include <fmt/format.h>

#include "change_rows.hpp"
#include "checkpoint/saved_edges.hpp"
#include "graph/fingerprint.hpp"
#include "pregel/exchange/deliver.hpp"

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

} // namespace

void AdjacencyLists::resize(std::size_t vertices) {
  const auto grow = [&](auto& lists) {
    if (lists.capacity() < vertices) lists.reserve(vertices + vertices / 8);
    lists.resize(vertices);
  };
  grow(ends_);
  if (weighted_) grow(weights_);
}

void AdjacencyLists::reserve(std::uint32_t v, std::size_t entries) {
  ends_[v].reserve(entries + entries / 8);
  if (weighted_) weights_[v].reserve(ends_[v].capacity());
}

bool AdjacencyLists::contains(std::uint32_t v, std::uint32_t other) const {
  return std::ranges::binary_search(ends_[v], other);
}

std::size_t AdjacencyLists::position(std::uint32_t v, std::uint32_t other, std::optional<double> weight) const {
  const std::vector<std::uint32_t>& ends = ends_[v];
  if (!weighted_ || !weight) return static_cast<std::size_t>(std::ranges::lower_bound(ends, other) - ends.begin());
  const auto [first, last] = std::ranges::equal_range(ends, other);
  const auto weights = weights_[v].begin();
  return static_cast<std::size_t>(
      std::lower_bound(weights + (first - ends.begin()), weights + (last - ends.begin()), *weight) - weights);
}

void AdjacencyLists::insert(std::uint32_t v, std::uint32_t other, double weight) {
  std::vector<std::uint32_t>& ends = ends_[v];
  const bool is_last =
      ends.empty() || ends.back() < other || (ends.back() == other && (!weighted_ || weights_[v].back() <= weight));
  const auto i = static_cast<std::ptrdiff_t>(is_last ? ends.size() : position(v, other, weight));
  ends.insert(ends.begin() + i, other);
  if (weighted_) weights_[v].insert(weights_[v].begin() + i, weight);
}

std::optional<double> AdjacencyLists::erase(std::uint32_t v, std::uint32_t other, std::optional<double> wanted) {
  const std::size_t i = position(v, other, wanted);
  if (i == ends_[v].size() || ends_[v][i] != other) return std::nullopt;
  const double found = weight(v, i);
  if (weighted_ && found != wanted.value_or(found)) return std::nullopt;
  ends_[v].erase(ends_[v].begin() + static_cast<std::ptrdiff_t>(i));
  if (weighted_) weights_[v].erase(weights_[v].begin() + static_cast<std::ptrdiff_t>(i));
  return found;
}

AdjacencyLists AdjacencyLists::transposed() const {
  std::vector<std::uint32_t> lengths(ends_.size());
  for (const auto& list : ends_)
    for (const std::uint32_t other : list) ++lengths[other];
  AdjacencyLists result(weighted_);
  result.resize(ends_.size());
  for (std::uint32_t v = 0; v < ends_.size(); ++v) result.reserve(v, lengths[v]);
  for (std::uint32_t v = 0; v < ends_.size(); ++v) {
    for_each(v, [&](std::uint32_t other, double weight) {
      result.ends_[other].push_back(v);
      if (weighted_) result.weights_[other].push_back(weight);
    });
  }
  return result;
}

DynamicGraph::DynamicGraph(const DistributedGraph& graph, GraphView view, core::ThreadTeam& team)
    : comm_(*graph.comm),
      team_(team),
      partitioner_(graph.partitioner),
      view_(view),
      directed_(graph.directed),
      weighted_(graph.weighted),
      edge_count_(graph.edge_count),
      fingerprint_(graph.fingerprint),
      numbers_(graph, VertexNumbers::Groups::by_owner),
      is_owned_(size()),
      edges_(weighted_) {
  const std::vector<std::uint32_t> number_of = numbers_.by_slot(graph);
  const Rows<Slot>& arcs = graph.in_arcs;
  edges_.resize(size());
  for (const LocalId v : graph.ascending) by_id_.push_back(number_of[index(v)]);
  std::ranges::sort(owned_ = by_id_);
  std::vector<std::uint64_t> keys; // the number of an arc's source, and its place in the row
  for (const std::uint32_t v : owned_) {
    const std::uint32_t row = index(*graph.find(numbers_.id(v)));
    is_owned_[v] = true;
    keys.clear();
    for (const Slot source : arcs.row(row)) keys.push_back(std::uint64_t{number_of[index(source)]} << 32 | keys.size());
    std::ranges::sort(keys);
    edges_.reserve(v, keys.size());
    for (const std::uint64_t key : keys)
      edges_.insert(v, static_cast<std::uint32_t>(key >> 32), arcs.weights[arcs.offsets[row] + (key & 0xffffffff)]);
  }
  if (view == GraphView::neighbours) find_neighbours();
  if (view != GraphView::none) out_ = in().transposed();
}

/// Collective.
void DynamicGraph::find_neighbours() {
  using Arc = std::array<std::uint32_t, 2>; // source, target
  std::vector<Arc> leaving;
  for (const std::uint32_t v : owned_) {
    if (directed_) edges_.for_each(v, [&](std::uint32_t source, double) { leaving.push_back({source, v}); });
  }
  leaving = delivered(comm_, leaving, [&](const Arc& arc) { return partitioner_.owner(numbers_.id(arc[0])); });
  std::ranges::sort(leaving);
  neighbours_.resize(size());
  auto next = leaving.begin();
  std::vector<std::uint32_t> others;
  for (const std::uint32_t v : owned_) {
    others.assign(edges_[v].begin(), edges_[v].end());
    for (; next != leaving.end() && next->front() == v; ++next) others.push_back(next->back());
    std::ranges::inplace_merge(others, others.begin() + std::ssize(edges_[v]));
    others.erase(std::unique(others.begin(), others.end()), others.end());
    neighbours_.reserve(v, others.size());
    for (const std::uint32_t other : others)
      if (other != v) neighbours_.insert(v, other);
  }
}

std::vector<GlobalId> DynamicGraph::owned_ids() const {
  std::vector<GlobalId> ids(owned_.size());
  std::ranges::transform(by_id_, ids.begin(), [this](std::uint32_t v) { return numbers_.id(v); });
  return ids;
}

std::vector<ArcChange> DynamicGraph::apply(const Batch& batch,
                                           const std::function<void(const ArcChange&)>& before_edge) {
  add_vertices(batch);
  const std::vector<ArcChange> arcs = share(net_changes(change_edges(batch)));
  for (const ArcChange& arc : arcs)
    fingerprint_ += static_cast<std::uint64_t>(arc.count) * fingerprint_of(arc.source, arc.target, arc.weight);
  if (view_ != GraphView::neighbours) return arcs;
  std::vector<ArcChange> both_ways;
  for (const ArcChange& edge : changed_neighbours(arcs)) {
    before_edge(edge);
    for (const ArcChange& arc : {edge, ArcChange{edge.target, edge.source, 1, edge.count}}) {
      both_ways.push_back(arc);
      if (!owns(arc.target)) continue;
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

void DynamicGraph::add_vertices(const Batch& batch) {
  const std::ptrdiff_t owned_before = std::ssize(owned_);
  for (const EdgeChange& change : batch.changes) {
    for (const GlobalId id : {change.edge.source, change.edge.target}) {
      if (numbers_.find(id)) continue;
      is_owned_.push_back(partitioner_.owner(id) == comm_.rank());
      if (is_owned_.back()) owned_.push_back(size());
      numbers_.add(id);
      fingerprint_ += fingerprint_of_vertex(number(id));
    }
  }
  const auto id_of = [this](std::uint32_t v) { return numbers_.id(v); };
  const auto added = by_id_.insert(by_id_.end(), owned_.begin() + owned_before, owned_.end());
  std::ranges::sort(added, by_id_.end(), {}, id_of);
  std::ranges::inplace_merge(by_id_, added, {}, id_of);
  edges_.resize(size());
  if (view_ == GraphView::neighbours) neighbours_.resize(size());
  if (view_ != GraphView::none) out_.resize(size());
}

/// Returns the changes of this rank's arcs. Collective.
std::vector<ArcChange> DynamicGraph::change_edges(const Batch& batch) {
  std::vector<ArcChange> done;
  std::uint64_t fitting = 0;
  for (const EdgeChange& change : batch.changes) {
    const std::uint32_t u = *numbers_.find(change.edge.source), v = *numbers_.find(change.edge.target);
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
std::vector<ArcChange> DynamicGraph::changed_neighbours(std::span<const ArcChange> arcs) const {
  std::vector<ArcChange> pairs;
  for (const auto& [u, v, weight, count] : arcs)
    if (u < v || (directed_ && v < u)) pairs.push_back({std::min(u, v), std::max(u, v), 1, 1});
  pairs = net_changes(std::move(pairs));
  std::vector<int> adjacent; // for each pair: before, and now
  for (const auto& [u, v, weight, count] : pairs) {
    adjacent.push_back(owns(u) && neighbours_.contains(u, v));
    adjacent.push_back((owns(u) && edges_.contains(u, v)) || (directed_ && edges_.contains(v, u)));
  }
  core::all_reduce(comm_, std::span(adjacent), core::Reduce::max);
  for (std::size_t i = 0; i < pairs.size(); ++i) pairs[i].count = adjacent[2 * i + 1] - adjacent[2 * i];
  std::erase_if(pairs, [](const ArcChange& pair) { return pair.count == 0; });
  return pairs;
}

std::uint64_t DynamicGraph::fingerprint_of(std::uint32_t source, std::uint32_t target, double weight) const {
  return fingerprint_of_arc(fingerprint_of_vertex(number(numbers_.id(target))), number(numbers_.id(source)),
                            weighted_ ? std::bit_cast<std::uint64_t>(weight) : 0);
}

bool DynamicGraph::may_have(std::uint64_t fingerprint) const {
  if (fingerprint == fingerprint_ || view_ != GraphView::neighbours) return fingerprint == fingerprint_;
  std::array<std::uint64_t, 3> sums{};
  auto& [simple, loops, reversed] = sums;
  for (const std::uint32_t v : owned_) {
    simple += fingerprint_of_vertex(number(numbers_.id(v)));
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
      if (directed_ || u <= v) input.edges.append({numbers_.id(u), numbers_.id(v)}, weight);
    });
  }
  return input;
}

core::checkpoint::Table DynamicGraph::save() const {
  SavedEdges saved(weighted_);
  for (const std::uint32_t v : by_id_) {
    saved.begin_row();
    edges_.for_each(v, [&](std::uint32_t u, double weight) {
      if (directed_ || u <= v) saved.add(numbers_.id(u), weight);
    });
  }
  core::checkpoint::Table table("vertices", owned_.size());
  table.add<GlobalId>("id", owned_ids());
  saved.add_to(table);
  return table;
}

} // namespace pregel
