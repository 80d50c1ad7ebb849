// The minimum spanning forest by contraction, as a vertex program that mutates its graph (random mate: Miller, Reif,
// "Parallel tree contraction and its application", FOCS 1985). In each round every vertex tosses a coin. One with tails
// whose lightest edge leads to one with heads gives that edge to the forest and all its other edges to that neighbour;
// of edges that become parallel the lightest stays. A quarter of the vertices leave in a round, in expectation.
//
// The weight of an edge in the contracted graph is its position among all edges in their order: so no two are equal,
// and each names the edge that it was at first.
#include <algorithm>
#include <span>
#include <vector>

#include "core/detail/exact_sum.hpp"
#include "forest_program.hpp"
#include "graph/sample_count.hpp"
#include "pregel/detail/exchange/deliver.hpp"
#include "pregel/mutation/mutating_engine.hpp"

namespace pregel {
namespace {

struct Contraction {
  static constexpr bool kUntuned = true;
  struct Value {
    GlobalId parent = kNoVertex; ///< into which the vertex was contracted
    std::uint64_t edge = 0;      ///< position of the edge to it
  };
  using Message = Edge; // from a neighbour to its parent
  static constexpr bool mutates = true;
  static std::string describe(const Value& value) {
    return value.parent == kNoVertex ? "root" : trace_text(value.parent);
  }

  void compute(Vertex<Contraction>& vertex, std::span<const Message> contracted, Context& context) const {
    if (vertex.degree() == 0) return vertex.vote_to_halt();
    context.superstep() % 2 == 0 ? choose_parent(vertex, context) : move_edges(vertex, contracted, context);
  }

  static void choose_parent(Vertex<Contraction>& vertex, const Context& context) {
    OutEdgeView lightest = vertex.edges()[0];
    for (const OutEdgeView edge : vertex.edges())
      if (edge.weight < lightest.weight) lightest = edge;
    const auto has_heads = [&](GlobalId id) { return context.random(id).below(2) == 0; };
    if (has_heads(vertex.id()) || !has_heads(lightest.target)) return;
    vertex.value() = {lightest.target, static_cast<std::uint64_t>(lightest.weight)};
    vertex.send_to_neighbors({vertex.id(), lightest.target});
  }

  static void move_edges(Vertex<Contraction>& vertex, std::span<const Message> contracted, Context& context) {
    const GlobalId parent = vertex.value().parent;
    if (parent == kNoVertex) return;
    for (const OutEdgeView edge : vertex.edges()) {
      const auto found = std::ranges::equal_range(contracted, edge.target, {}, &Edge::source);
      const GlobalId other = found.empty() ? edge.target : found.front().target;
      context.remove_edge(vertex.id(), edge.target);
      if (other != parent) context.add_edge(parent, other, edge.weight);
    }
  }
};

/// All edges in their order, a range on each rank: a sample sort. Collective.
std::vector<ForestEdge> sorted_edges(const DistributedGraph& graph) {
  std::vector<ForestEdge> edges, samples;
  for (std::uint32_t v = 0; v < graph.local_count; ++v) {
    for (std::uint64_t a = graph.in_arcs.offsets[v]; a < graph.in_arcs.offsets[v + std::size_t{1}]; ++a) {
      const GlobalId id = graph.slot_ids[v], other = graph.slot_ids[index(graph.in_arcs.entries[a])];
      if (id < other) edges.push_back({graph.in_arcs.weights[a], number(id), number(other)});
    }
  }
  const std::size_t distance = edges.size() / detail::samples_per_rank(graph.comm->size()) + 1;
  for (std::size_t i = 0; i < edges.size(); i += distance) samples.push_back(edges[i]);
  samples = core::all_gather_varying<ForestEdge>(*graph.comm, samples);
  std::sort(samples.begin(), samples.end());
  edges = delivered(*graph.comm, edges, [&](const ForestEdge& edge) {
    const std::ptrdiff_t below = std::lower_bound(samples.begin(), samples.end(), edge) - samples.begin();
    return static_cast<int>(below * graph.comm->size() / (std::ssize(samples) + 1));
  });
  std::sort(edges.begin(), edges.end());
  return edges;
}

/// The graph whose weights are positions; `first` is that of this rank's first edge. Collective.
MutableGraph graph_to_contract(const DistributedGraph& graph, const std::vector<ForestEdge>& edges, std::uint64_t first,
                               core::ThreadTeam& team) {
  GraphInput input;
  input.edges = EdgeBlocks(true);
  for (const ForestEdge& e : edges) input.edges.append({GlobalId{e.u}, GlobalId{e.v}}, static_cast<double>(first++));
  BuildOptions build{
      .directed = false, .partitioner = graph.partitioner, .needs = {.weights = true, .out_edges = true}};
  build.distribution.exchange = exchange_options_of(graph);
  const auto lightest = [](std::optional<double> existing, std::span<const double> requested) {
    return std::min(existing.value_or(requested.front()), requested.front());
  };
  return {build_graph(*graph.comm, std::move(input), build, team), build.needs, {.resolve = lightest}};
}

} // namespace

Forest forest_by_contraction(const DistributedGraph& graph, core::ThreadTeam& team, const RunOptions& options) {
  const core::Communicator& comm = *graph.comm;
  const std::vector<ForestEdge> edges = sorted_edges(graph);
  const auto first = core::exclusive_scan_sum<std::uint64_t>(comm, edges.size());
  MutableGraph contracted = graph_to_contract(graph, edges, first, team);
  MutatingEngine<Contraction> engine(contracted, {}, team, options);
  Forest forest{engine.run(), {}};
  forest.report.reduce(comm);

  std::vector<std::uint64_t> chosen;
  for (const Contraction::Value& value : engine.values())
    if (value.parent != kNoVertex) chosen.push_back(value.edge);
  const std::vector<std::uint64_t> firsts = core::all_gather(comm, first);
  chosen = delivered(comm, chosen, [&](std::uint64_t position) {
    return static_cast<int>(std::ranges::upper_bound(firsts, position) - firsts.begin() - 1);
  });
  core::ExactSum weight;
  core::agree(comm, [&] {
    for (const std::uint64_t position : chosen)
      weight.add(forest.edges.emplace_back(edges.at(position - first)).weight);
  });
  const auto count = core::all_reduce_value<std::uint64_t>(comm, chosen.size(), core::Reduce::sum);
  forest.report.aggregates.emplace_back("forest_edges", static_cast<double>(count));
  forest.report.aggregates.emplace_back("forest_weight", core::sum_over_ranks(comm, weight));
  return forest;
}

} // namespace pregel
