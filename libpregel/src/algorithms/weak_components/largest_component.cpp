// The components are found by our own wcc on a copy of the edges. Then each edge travels to the owner of its source,
// who knows whether it stays: both ends are in one component.
#include <algorithm>
#include <span>
#include <vector>

#include "core/mpi/collectives.hpp"
#include "job/prepare/edge_stream.hpp"
#include "pregel/detail/engine/program/algorithm.hpp"
#include "pregel/detail/exchange/deliver.hpp"
#include "pregel/detail/job/prepare/prepare.hpp"
#include "pregel/graph/graph_builder.hpp"

namespace pregel {

Algorithm wcc_algorithm(); // not by find_algorithm(), as a program may have replaced the table

namespace {

[[nodiscard]] GraphInput copy_without_weights(const GraphInput& input) {
  GraphInput copy;
  input.edges.for_each([&](Edge edge, double) { copy.edges.append(edge); });
  copy.vertices = input.vertices;
  copy.contiguous_first = input.contiguous_first;
  copy.contiguous_vertices = input.contiguous_vertices;
  return copy;
}

/// The label of the largest component; of several, the smallest. Collective.
[[nodiscard]] std::uint64_t largest_label(const core::Communicator& comm, const std::vector<GlobalId>& labels) {
  std::unordered_map<GlobalId, std::uint64_t> mine;
  for (const GlobalId label : labels) ++mine[label];
  std::pair<std::uint64_t, std::uint64_t> best{}; // size, and the label's complement
  for (const auto& [label, size] : sums_by_id(comm, mine)) best = std::max(best, {size, ~number(label)});
  const std::uint64_t most = core::all_reduce_value(comm, best.first, core::Reduce::max);
  return core::all_reduce_value(comm, best.first == most ? ~best.second : number(kNoVertex), core::Reduce::min);
}

} // namespace

GraphInput keep_largest_component(const core::Communicator& comm, GraphInput&& input, core::ThreadTeam& team) {
  BuildOptions build;
  const Algorithm wcc = wcc_algorithm();
  build.needs = wcc.needs({});
  const DistributedGraph graph = build_graph(comm, copy_without_weights(input), build, team);
  const AlgorithmRun components = wcc.run(graph, team, {.variant = "standard"}, {});
  const auto& labels = std::get<std::vector<GlobalId>>(components.result.columns.front().values);
  const std::uint64_t label = largest_label(comm, labels);

  GraphInput kept;
  std::vector<bool> stays(graph.local_count, false);
  for (std::size_t i = 0; i < labels.size(); ++i) { // ascending by id, as graph.ascending is
    if (number(labels[i]) != label) continue;
    stays[index(graph.ascending[i])] = true;
    kept.vertices.push_back(graph.id_of(graph.ascending[i]));
  }
  kept.edges = EdgeBlocks(input.edges.weighted());
  auto produce = produce_edges(
      input.edges,
      [](Edge edge, double weight) {
        return MovingEdge{number(edge.source), number(edge.target), weight};
      },
      [&](const MovingEdge& edge) { return graph.owner(GlobalId{edge.source}); });
  collectives::routed_exchange<MovingEdge>(comm, produce, [&](int, std::span<const MovingEdge> some) {
    for (const MovingEdge& edge : some) {
      if (stays[index(*graph.find(GlobalId{edge.source}))])
        kept.edges.append({GlobalId{edge.source}, GlobalId{edge.target}}, edge.weight);
    }
  });
  kept.names = input.names;
  kept.directed = input.directed;
  kept.description = std::move(input.description);
  return kept;
}

} // namespace pregel
