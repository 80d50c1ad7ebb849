// The operations of part programs, their failures, and their bytes against a count at the MPI layer.
#include "pregel/part/part_program.hpp"

#include <numeric>
#include <stdexcept>

#include <gtest/gtest.h>

#include "pregel/support/pregel_testing.hpp"
#include "support/awkward_graphs.hpp"

namespace {

std::uint64_t mpi_bytes = 0;

void count_bytes(std::int64_t elements, MPI_Datatype type) {
  int bytes = 0;
  PMPI_Type_size(type, &bytes);
  mpi_bytes += static_cast<std::uint64_t>(elements * bytes);
}

} // namespace

using pregel::testing_support::world;

// NOLINTBEGIN(readability-identifier-naming): MPI's profiling interface
int MPI_Alltoallv(const void* from, const int* counts, const int* offsets, MPI_Datatype type, void* to,
                  const int* to_counts, const int* to_offsets, MPI_Datatype to_type, MPI_Comm comm) {
  count_bytes(std::reduce(counts, counts + world().size()) - counts[world().rank()], type);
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

struct OneStep : PartProgram {
  std::function<void(GraphPart&)> work;
  void step(GraphPart& part) override { work(part); }
};

class PartOperations : public testing::TestWithParam<Use> {
 protected:
  static void run(const std::function<void(GraphPart&)>& work) {
    BuildOptions options;
    options.distribution.exchange.compress = GetParam();
    const DistributedGraph graph = testing_support::build(oracle::random_graph(300, 900, false, 5), options);
    core::ThreadTeam team(2);
    OneStep program;
    program.work = work;
    EXPECT_EQ(run_part_program(program, graph, team, {}).supersteps(), 1U);
  }
};
INSTANTIATE_TEST_SUITE_P(Compression, PartOperations, testing::Values(Use::off, Use::on));

TEST_P(PartOperations, MirrorsGetTheValuesOfTheFrontierAlone) {
  run([](GraphPart& part) {
    const DistributedGraph& graph = part.graph();
    std::vector<GlobalId> values(graph.slot_count(), kNoVertex);
    part.for_blocks(graph.local_count, 7, [&](int, std::size_t begin, std::size_t end) {
      for (std::size_t v = begin; v < end; ++v) values[v] = graph.slot_ids[v];
    });
    const auto is_chosen = [&](std::uint32_t slot) { return number(graph.slot_ids[slot]) % 3 == 0; };
    VertexSet frontier(graph.slot_count());
    for (std::uint32_t v = 0; v < graph.local_count; ++v)
      if (is_chosen(v)) frontier.insert(v);
    part.update_mirrors(values, &frontier);
    for (std::uint32_t slot = graph.local_count; slot < graph.slot_count(); ++slot) {
      EXPECT_EQ(frontier.contains(slot), is_chosen(slot));
      EXPECT_EQ(values[slot], is_chosen(slot) ? graph.slot_ids[slot] : kNoVertex);
    }
    part.update_mirrors(values);
    EXPECT_EQ(values, graph.slot_ids);
  });
}

TEST_P(PartOperations, OneRankDeliversAndAsksInManyRounds) {
  run([](GraphPart& part) {
    constexpr std::size_t kItems = 150'000;
    const DistributedGraph& graph = part.graph();
    std::vector<GlobalId> ids(world().rank() == 0 ? kItems : 0);
    for (std::size_t i = 0; i < ids.size(); ++i) ids[i] = graph.slot_ids[i % graph.slot_count()];
    std::size_t mine = 0;
    part.deliver(ids, std::identity(), [&](std::span<const GlobalId> arrived) {
      for (const GlobalId id : arrived) mine += graph.find(id) ? 1 : 0;
    });
    EXPECT_EQ(part.reduce(mine, core::Reduce::sum), kItems);
    EXPECT_TRUE(part.ask(ids, [&](std::uint32_t v) { return graph.slot_ids[v]; }) == ids);
  });
}

TEST_P(PartOperations, AnExceptionOnOneRankReachesAll) {
  for (int place = 0; place < 4; ++place) {
    const auto pass = [place](int here) {
      if (here == place && world().rank() == world().size() - 1) throw core::InputError("no luck");
      return here;
    };
    const auto work = [&](GraphPart& part) {
      pass(0);
      part.deliver(part.graph().slot_ids, std::identity(), [&](auto) { pass(1); });
      (void)part.ask(part.graph().slot_ids, [&](std::uint32_t) { return pass(2); });
      pass(3);
    };
    EXPECT_THROW(run(work), core::InputError) << place;
  }
}

TEST_P(PartOperations, WrongArgumentsAreErrors) {
  std::vector<GlobalId> absent{GlobalId{123'456'789}}, received;
  EXPECT_THROW(run([&](GraphPart& part) { part.update_mirrors(absent); }), core::Error);
  EXPECT_THROW(run([&](GraphPart& part) { part.exchange(absent, {}, received); }), core::Error);
  EXPECT_THROW(run([&](GraphPart& part) { (void)part.ask(absent, std::identity()); }), core::Error);
}

struct MpiCount : RunObserver {
  std::uint64_t bytes = 0;
  void run_begins(const RunReport& /*report*/) override { mpi_bytes = 0; }
  void run_ends(const RunReport& /*report*/) override { bytes = mpi_bytes; }
};

TEST(PartPrograms, ReportTheBytesThatMpiGets) {
  const core::Communicator comm = world().split(0, world().rank()); // without the node's memory
  const oracle::Graph input = oracle::random_graph(3000, 30000, false, 6);
  core::ThreadTeam team(1);
  for (const char* name : {"msf", "random-walk", "triangles", "lcc", "ktruss", "louvain", "leiden"}) {
    const Algorithm& algorithm = find_algorithm(name);
    BuildOptions options;
    options.needs = algorithm.needs({});
    const DistributedGraph graph = testing_support::build(input, options, comm);
    MpiCount count;
    const RunReport report = algorithm.run(graph, team, {}, {.observers = {&count}}).report;
    const auto counted = static_cast<double>(core::all_reduce_value(comm, count.bytes, core::Reduce::sum));
    EXPECT_EQ(counted > 0, comm.size() > 1) << name;
    EXPECT_NEAR(static_cast<double>(report.bytes_sent), counted, 0.1 * counted) << name;
  }
}

} // namespace
} // namespace pregel
