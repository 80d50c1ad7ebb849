// Neighbours take turns: the results are those of a sequential program, and the checker tells when they do not.
#include "async_testing.hpp"

namespace pregel::testing_support {
namespace {

TEST(Serialisable, ColoursAreThoseOfTheGreedyWalk) {
  std::size_t turn = 0;
  for (const oracle::NamedGraph& named : oracle::awkward_graphs()) {
    FormOnGraph form("coloring", named.graph);
    ++turn;
    for (const std::size_t mode : {std::size_t{0}, 1 + turn % 4}) {
      const FormRun done = form.run(nth_mode(mode, kSchedules[turn % 3]));
      EXPECT_TRUE(form.agrees(done)) << named.name;
      EXPECT_EQ(aggregate_of(done, "violations"), 0) << named.name;
      EXPECT_EQ(aggregate_of(done, "conflicts"), 0) << named.name;
    }
  }
}

TEST(Serialisable, SpinsAreTheSameInAllModesAndOnThreads) {
  FormOnGraph form("ising", oracle::random_graph(6000, 12000, false, 11));
  form.options.algorithm.set(option::kIterations, 4);
  for (std::size_t mode = 0; mode < 5; ++mode) {
    AsyncOptions options = nth_mode(mode, kSchedules[mode % 3]);
    options.flush_seconds = 1e-3;
    const FormRun done = form.run(options, {}, 2);
    EXPECT_TRUE(form.agrees(done));
    EXPECT_EQ(aggregate_of(done, "violations"), 0);
  }
}

/// Pairs of vertices 2i and 2i+1, which the partition by modulo puts on different ranks.
oracle::Graph pairs_of_vertices(oracle::Id pairs) {
  oracle::Graph graph{.vertices = {}, .edges = {}, .weights = {}, .directed = false};
  for (oracle::Id i = 0; i < pairs; ++i) graph.edges.push_back({2 * i, 2 * i + 1});
  oracle::normalise(graph);
  return graph;
}

/// A run without the guarantee that has so many violations. A busy machine may run ranks one after the other, which
/// violates nothing, so it takes several attempts.
FormRun run_at_once(FormOnGraph& form, double violations) {
  form.options.serialisable = false;
  for (int attempt = 0;; ++attempt) {
    FormRun done = form.run({.mode = Mode::block, .delay_seconds = 0.005 * attempt});
    if (aggregate_of(done, "violations") >= violations || attempt == 30) return done;
  }
}

// Two coupled spins agree with probability e^(1/T) / (e^(1/T) + e^(-1/T)): the energy of a vertex is -tanh(1/T) / 2.
// The mean of 20000 pairs has a standard deviation of 0.003.
TEST(Serialisable, GibbsSamplingHasTheBoltzmannDistributionOnlyWithTheGuarantee) {
  FormOnGraph form("ising", pairs_of_vertices(20000), PartitionKind::modulo);
  form.options.algorithm.set(option::kIterations, 10);
  const double exact = -std::tanh(1 / form.options.temperature) / 2;
  EXPECT_NEAR(aggregate_of(form.run({}), "energy"), exact, 0.012);
  EXPECT_GT(std::abs(aggregate_of(run_at_once(form, 20000 * 10 * 10), "energy") - exact), 0.05);
}

// Two neighbours have the same colour exactly if neither has seen the other's.
TEST(Serialisable, TheCheckerCountsTheUpdatesThatRanAtOnce) {
  FormOnGraph form("coloring", pairs_of_vertices(5000), PartitionKind::modulo);
  const FormRun done = run_at_once(form, 1);
  EXPECT_GT(aggregate_of(done, "conflicts"), 0);
  EXPECT_EQ(aggregate_of(done, "violations"), aggregate_of(done, "conflicts"));
}

} // namespace
} // namespace pregel::testing_support
