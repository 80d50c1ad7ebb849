// Multilevel partitioning by the Scotch library (Pellegrini, Roman, HPCN 1996). Rank 0 gets the whole graph. The
// sequential library is used because it works with any MPI, also one in which a rank may die.
#include <cstdint>
#include <cstdio>
#include <limits>
#include <memory>
#include <numeric>

#include <scotch.h>

#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "methods.hpp"
#include "pregel/detail/exchange/boundary_exchange.hpp"
#include "pregel/error.hpp"

namespace pregel {
namespace {

using ScotchArray = std::vector<SCOTCH_Num>;

/// Rows of neighbours; vertices are numbered rank after rank.
struct ScotchInput {
  ScotchArray offsets, neighbours, loads;
};

/// On rank 0; empty on the others. Collective.
ScotchInput gather_for_scotch(const DistributedGraph& graph) {
  const core::Communicator& comm = *graph.comm;
  ScotchArray numbers(graph.slot_count());
  const std::uint64_t first = core::exclusive_scan_sum(comm, std::uint64_t{graph.local_count});
  std::iota(numbers.begin(), numbers.begin() + graph.local_count, static_cast<SCOTCH_Num>(first));
  VertexSet all;
  BoundaryExchange(graph, sizeof(SCOTCH_Num)).exchange(reinterpret_cast<std::byte*>(numbers.data()), all, true);
  ScotchArray degrees, neighbours, loads;
  if (comm.rank() == 0) degrees.push_back(0);
  for (std::uint32_t v = 0; v < graph.local_count; ++v) {
    degrees.push_back(static_cast<SCOTCH_Num>(graph.in_arcs.length(v)));
    loads.push_back(static_cast<SCOTCH_Num>(load_of(graph, v)));
  }
  for (const Slot slot : graph.in_arcs.entries) neighbours.push_back(numbers[index(slot)]);
  const auto gather = [&](std::span<const SCOTCH_Num> mine) { return core::gather_varying(comm, mine, 0); };
  ScotchInput input{gather(degrees), gather(neighbours), gather(loads)};
  std::partial_sum(input.offsets.begin(), input.offsets.end(), input.offsets.begin());
  return input;
}

/// The part of each vertex. Local.
std::vector<int> call_scotch(const ScotchInput& input, int parts) {
  if (input.loads.empty()) return {};
  const auto check = [](int status) {
    if (status != 0) throw GraphError("Scotch could not partition the graph");
  };
  SCOTCH_Graph graph;
  check(SCOTCH_graphInit(&graph));
  const std::unique_ptr<SCOTCH_Graph, decltype(&SCOTCH_graphExit)> frees_graph(&graph, SCOTCH_graphExit);
  SCOTCH_Strat strategy;
  check(SCOTCH_stratInit(&strategy));
  const std::unique_ptr<SCOTCH_Strat, decltype(&SCOTCH_stratExit)> frees_strategy(&strategy, SCOTCH_stratExit);
  check(SCOTCH_graphBuild(&graph, 0, static_cast<SCOTCH_Num>(input.loads.size()), input.offsets.data(), nullptr,
                          input.loads.data(), nullptr, input.offsets.back(), input.neighbours.data(), nullptr));
  check(SCOTCH_stratGraphMapBuild(&strategy, SCOTCH_STRATDEFAULT, parts, kLoadTolerance));
  ScotchArray found(input.loads.size());
  // One thread and fresh random numbers: else the partition differs from call to call.
  SCOTCH_randomReset();
  SCOTCH_Context context;
  check(SCOTCH_contextInit(&context));
  const std::unique_ptr<SCOTCH_Context, decltype(&SCOTCH_contextExit)> frees_context(&context, SCOTCH_contextExit);
  check(SCOTCH_contextThreadSpawn(&context, 1, nullptr));
  SCOTCH_Graph bound;
  check(SCOTCH_graphInit(&bound));
  const std::unique_ptr<SCOTCH_Graph, decltype(&SCOTCH_graphExit)> frees_bound(&bound, SCOTCH_graphExit);
  check(SCOTCH_contextBindGraph(&context, &graph, &bound));
  check(SCOTCH_graphPart(&bound, parts, &strategy, found.data()));
  return {found.begin(), found.end()};
}

} // namespace

Partitioner partition_by_scotch(const PartitionRequest& request) {
  const core::Communicator& comm = request.comm;
  const DistributedGraph graph = request.neighbours();
  core::agree(comm, [&] {
    if (graph.arc_count + kVertexLoad * graph.vertex_count > std::numeric_limits<SCOTCH_Num>::max())
      throw core::InputError("the graph has more edges than this build of Scotch can count; ldg and fennel can");
  });
  const ScotchInput input = gather_for_scotch(graph);
  const std::vector<GlobalId> ids = core::gather_varying(comm, std::span(graph.slot_ids).first(graph.local_count), 0);
  const std::vector<int> parts = core::agree(comm, [&] { return call_scotch(input, comm.size()); });
  return Partitioner::listed(comm, PartitionKind::scotch, ids, parts);
}

} // namespace pregel
