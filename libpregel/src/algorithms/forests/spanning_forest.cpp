// The minimum spanning forest: of all sets of edges that connect what is connected, the one of least weight. Each rank
// first finds the forest of its own part: of the edges of a graph few are left (light_edges.hpp). Then trees grow
// together over all ranks in Borůvka's rounds (forest_program.hpp).
//
// Edges are ordered by (weight, smaller end, larger end): no two are equal, so the forest is unique and no round can
// close a cycle.
//
// Direction is ignored; of repeated edges the lightest counts; loops never do. Without weights every edge weighs 1.
#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "algorithms/kernel_support.hpp"
#include "algorithms/on_threads.hpp"
#include "engine/services/injected_faults.hpp"
#include "forest_program.hpp"
#include "graph/touched_table.hpp"
#include "pregel/detail/exchange/deliver.hpp"

namespace pregel {
namespace {

Forest forest_by_rounds(const DistributedGraph& graph, core::ThreadTeam& team, const RunOptions& options) {
  const bool counts_rounds = options.max_supersteps != RunOptions{}.max_supersteps || faults_count_supersteps(options);
  ForestProgram program(graph, !counts_rounds);
  return {run_part_program(program, graph, team, options), program.take_edges()};
}

/// Edges whose smaller ends are local vertices. Local.
Buckets<ForestEdge> sorted_by_ends(const DistributedGraph& graph, core::ThreadTeam& team,
                                   std::span<const ForestEdge> edges) {
  constexpr std::size_t kEdgesOfABucket = 1024, kMostBuckets = 4096;
  const std::size_t count = std::min(edges.size() / kEdgesOfABucket + 1, kMostBuckets);
  const std::size_t ordinals_of_a_bucket = graph.slot_count() / count + 1;
  Buckets<ForestEdge> buckets(
      team, edges.size(), count, [&](std::size_t i) { return graph.index.ordinal(edges[i].u) / ordinals_of_a_bucket; },
      [&](std::size_t i) { return edges[i]; });
  team.for_blocks(count, 1, [&](int, std::size_t bucket, std::size_t) {
    std::ranges::sort(buckets[bucket], {}, [](const ForestEdge& edge) { return std::pair(edge.u, edge.v); });
  });
  return buckets;
}

} // namespace

static AlgorithmRun run_msf(const DistributedGraph& graph, core::ThreadTeam& team, const AlgorithmOptions& options,
                            const RunOptions& run_options) {
  Forest forest =
      (options.variant == "contraction" ? forest_by_contraction : forest_by_rounds)(graph, team, run_options);
  if (graph.comm->size() > 1) {
    core::UntouchedVector<ForestEdge> mine;
    deliver(
        *graph.comm, forest.edges, [&](const ForestEdge& edge) { return graph.owner(GlobalId{edge.u}); },
        [&](std::span<const ForestEdge> arrived) { mine.insert(mine.end(), arrived.begin(), arrived.end()); });
    forest.edges = std::move(mine);
  }
  const Buckets<ForestEdge> sorted = sorted_by_ends(graph, team, std::exchange(forest.edges, {}));
  const std::span<const ForestEdge> edges = sorted.all();
  auto from = touched_table<GlobalId>(edges.size(), team);
  auto to = touched_table<GlobalId>(edges.size(), team);
  auto weight = touched_table<double>(edges.size(), team);
  for_each_on_threads(team, edges.size(), [&](std::size_t i) {
    from[i] = GlobalId{edges[i].u};
    to[i] = GlobalId{edges[i].v};
    weight[i] = edges[i].weight;
  });
  return {std::move(forest.report),
          table_of(std::move(from), NamedColumn{"to", std::move(to)}, NamedColumn{"weight", std::move(weight)})};
}

Algorithm msf_algorithm() {
  return {.name = "msf",
          .summary = "minimum spanning forest; a line \"u v weight\" for each of its edges",
          .variants = {{.by_part = true, .lacks = {"relay-exchange"}},
                       {.name = "contraction", .help = "mutates the graph", .by_part = true}},
          .reads = {.weights = true},
          .meaning = {.result = ResultKind::edges, .accuracy = Accuracy::exact, .weights = WeightUse::lengths},
          .needs = always(GraphNeeds{.path = MessagePath::both_ways, .push = false, .simple = true}),
          .memory =
              [](const AlgorithmOptions& options, const GraphShare&) {
                const double per_edge = options.variant == "contraction" ? kMutatingBytesAnEdge : 0;
                return MemoryUse{.per_vertex = 90, .per_edge = per_edge, .per_mirror = 90};
              },
          .run = run_msf};
}

} // namespace pregel
