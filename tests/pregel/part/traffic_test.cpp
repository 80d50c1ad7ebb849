// What every kernel and variant hands to MPI, against its report and its row of the feature matrix.
#include <numeric>
#include <utility>

#include <gtest/gtest.h>

#include "engine/program/features.hpp"
#include "engine/program/shared_options.hpp"
#include "pregel/detail/engine/services/run_observer.hpp"
#include "pregel/support/pregel_testing.hpp"
#include "support/awkward_graphs.hpp"

namespace {

std::uint64_t mpi_bytes = 0, mpi_calls = 0;

void count_bytes(std::int64_t elements, MPI_Datatype type) {
  ++mpi_calls;
  int bytes = 0;
  PMPI_Type_size(type, &bytes);
  mpi_bytes += static_cast<std::uint64_t>(elements * bytes);
}

} // namespace

using pregel::testing_support::world;

// NOLINTBEGIN(readability-identifier-naming): MPI's profiling interface
int MPI_Alltoallv(const void* from, const int* counts, const int* offsets, MPI_Datatype type, void* to,
                  const int* to_counts, const int* to_offsets, MPI_Datatype to_type, MPI_Comm comm) {
  int rank = 0, ranks = 0;
  PMPI_Comm_rank(comm, &rank);
  PMPI_Comm_size(comm, &ranks);
  count_bytes(std::reduce(counts, counts + ranks) - counts[rank], type);
  return PMPI_Alltoallv(from, counts, offsets, type, to, to_counts, to_offsets, to_type, comm);
}
int MPI_Allgatherv(const void* from, int count, MPI_Datatype type, void* to, const int* counts, const int* offsets,
                   MPI_Datatype to_type, MPI_Comm comm) {
  count_bytes(count * (world().size() - 1), type);
  return PMPI_Allgatherv(from, count, type, to, counts, offsets, to_type, comm);
}
int MPI_Allreduce(const void* from, void* to, int count, MPI_Datatype type, MPI_Op operation, MPI_Comm comm) {
  count_bytes(count, type);
  return PMPI_Allreduce(from, to, count, type, operation, comm);
}
int MPI_Isend(const void* from, int count, MPI_Datatype type, int rank, int tag, MPI_Comm comm, MPI_Request* request) {
  count_bytes(count, type);
  return PMPI_Isend(from, count, type, rank, tag, comm, request);
}
// NOLINTEND(readability-identifier-naming)

namespace pregel {
namespace {

/// Of all ranks, between the start and the end of a run.
struct Traffic : RunObserver {
  std::array<std::uint64_t, 2> counted{};
  std::uint64_t reported = 0, between_hosts = 0;
  void run_begins(const RunReport& /*report*/) override { mpi_bytes = mpi_calls = 0; }
  void run_ends(const RunReport& /*report*/) override { counted = {mpi_bytes, mpi_calls}; }
};

Traffic traffic_of(const AskedRun& run, const ExchangeOptions& exchange) {
  static const oracle::Graph any = oracle::random_graph(3000, 24000, true, 6);
  // Equal distances would travel as bits, and leave nothing but the reductions.
  oracle::Graph input = run.algorithm.name == "sssp" ? oracle::with_weights(any, 7) : any;
  if (run.algorithm.name == "matching") // its textbook variant needs edges from left to right
    std::erase_if(input.edges, [](const auto& edge) { return edge.source % 2 == 0 || edge.target % 2 == 1; });
  if (run.algorithm.name == "scc") // only components that the pivot leaves need values to be sent
    std::erase_if(input.edges, [](const auto& edge) { return edge.source % 3 != edge.target % 3; });
  if (run.algorithm.name == "diameter" && run.options.variant != "lower-bound") // spares a search from each vertex
    std::erase_if(input.edges, [](const auto& edge) { return edge.source % 16 != 0 || edge.target % 16 != 0; });
  const core::Communicator comm = world().split(0, world().rank()); // without the node's memory
  AlgorithmOptions options = run.options;
  options.sources = {options.source.emplace(GlobalId{input.edges.front().source})};
  if (options.variant == "hyperball") options.sources.clear(); // so that all vertices send
  BuildOptions build{.needs = run.algorithm.needs(options)};
  build.needs.weights = build.needs.weights || !input.weights.empty();
  build.distribution.exchange = exchange;
  const DistributedGraph graph = testing_support::build(input, build, comm);
  core::ThreadTeam team(1);
  Traffic traffic;
  const RunReport report = run.algorithm.run(graph, team, options, {.observers = {&traffic}}).report;
  traffic.reported = report.bytes_sent;
  traffic.between_hosts = report.bytes_between_hosts;
  core::all_reduce(comm, std::span<std::uint64_t>(traffic.counted), core::Reduce::sum);
  return traffic;
}

TEST(PartProgram, MostBytesOfShortestPathsCrossHostsIfEachRankHasOne) {
  const AlgorithmOptions options;
  const AskedRun run{*std::ranges::find(algorithms(), std::string_view("sssp"), &Algorithm::name), options};
  for (const Use compress : {Use::off, Use::on}) {
    EXPECT_EQ(traffic_of(run, {.compress = compress}).between_hosts, 0U);
    const Traffic apart = traffic_of(run, {compress, Use::off, Use::off, 1});
    EXPECT_GT(apart.between_hosts, apart.reported / 2);
    EXPECT_LE(apart.between_hosts, apart.reported);
  }
}

void expect_traffic_as_its_row_says(const AskedRun& run) {
  SCOPED_TRACE(std::string(run.algorithm.name) + " " + run.options.variant);
  const Traffic plain = traffic_of(run, {Use::off, Use::off, Use::off, 1});
  const auto bytes = static_cast<double>(plain.counted[0]);
  EXPECT_GT(bytes, 0);
  EXPECT_NEAR(static_cast<double>(plain.reported), bytes, 0.05 * bytes);
  if (has_feature(run, "compress-exchange")) // equal values travel as bits between hosts, even without the option
    EXPECT_NE(traffic_of(run, {.compress = Use::on}).counted, traffic_of(run, {}).counted);
  else
    EXPECT_EQ(traffic_of(run, {Use::on, Use::off, Use::off, 1}).counted, plain.counted);
  const Traffic both = traffic_of(run, {Use::off, Use::on, Use::on, 2});
  const bool settles_labels = run.algorithm.name == "cdlp" && !run.options.given(option::kIterations);
  EXPECT_EQ(both.counted != traffic_of(run, {Use::off, Use::off, Use::on, 2}).counted,
            has_feature(run, "overlap-exchange") && !settles_labels);
  EXPECT_EQ(both.counted != traffic_of(run, {Use::off, Use::on, Use::off, 2}).counted,
            has_feature(run, "relay-exchange"));
}

TEST(EveryKernel, ReportsItsBytesAndExchangesAsItsRowSays) {
  for (const Algorithm& algorithm : algorithms()) {
    for (const std::string_view variant : algorithm.variant_names()) {
      AlgorithmOptions options;
      options.variant = variant;
      expect_traffic_as_its_row_says({algorithm, options});
      if (algorithm.name != "cdlp") continue;
      options.set(option::kIterations, 10);
      expect_traffic_as_its_row_says({algorithm, options});
    }
  }
}

} // namespace
} // namespace pregel
