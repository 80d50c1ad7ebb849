// The bits of real algorithms in every combination of partitioner, vertex cut, layout, threads and techniques of the
// exchange. hubs_test.cpp does the same for a combiner that shows any change of order.
#include <gtest/gtest.h>

#include "pregel/support/pregel_testing.hpp"
#include "resumption.hpp"

namespace pregel::testing_support {
namespace {

class Combinations : public testing::TestWithParam<const char*> {
 protected:
  Combinations() {
    options_.source = GlobalId{graph_.edges.front().source};
    options_.set(option::kIterations, 3);
  }

  /// Bits 0 to 4 switch a technique on each.
  [[nodiscard]] BuildOptions spread_as(unsigned bits) const {
    const auto is_on = [bits](unsigned bit) { return (bits >> bit & 1) != 0; };
    const auto use = [&](unsigned bit) { return is_on(bit) ? Use::on : Use::off; };
    BuildOptions build{.layout = is_on(4) ? ArcLayout::segments : ArcLayout::rows,
                       .tile_side = 64,
                       .needs = algorithm_.needs(options_),
                       .distribution = {.hub_threshold = is_on(3) ? 6 : Distribution::kNoCut,
                                        .exchange = {use(0), use(1), use(2), 2}}};
    build.needs.weights = algorithm_.name == "sssp" || algorithm_.name == "ppr";
    build.needs.dense = algorithm_.capabilities.combines;
    return build;
  }

  const Algorithm& algorithm_ = find_algorithm(GetParam());
  const oracle::Graph graph_ = oracle::with_weights(oracle::random_graph(300, 1500, true, 5), 7);
  AlgorithmOptions options_;
};

INSTANTIATE_TEST_SUITE_P(All, Combinations, testing::Values("pagerank", "ppr", "hits", "sssp", "wcc", "cdlp"),
                         [](const auto& instance) { return instance.param; });

TEST_P(Combinations, GiveTheBitsOfOneRank) {
  const Runner run = run_of(algorithm_, options_);
  core::ThreadTeam one(1), two(2);
  const core::Communicator alone = world().split(world().rank(), 0);
  const RunOutcome wanted = run(build(graph_, spread_as(0), alone), one, {});
  ASSERT_EQ(wanted.values.size(), graph_.vertices.size());
  for (const PartitionKind kind : computed_partitions()) {
    const Partitioner partitioner = build(graph_, {.partition = kind}).partitioner;
    for (unsigned bits = 0; bits < 32; ++bits) {
      BuildOptions options = spread_as(bits);
      options.partitioner = partitioner;
      const DistributedGraph built = build(graph_, options);
      for (core::ThreadTeam* const team : {&one, &two}) {
        EXPECT_TRUE(run(built, *team, {}).values == wanted.values)
            << partition_name(kind) << ", combination " << bits << ", " << team->size() << " threads";
      }
    }
  }
}

} // namespace
} // namespace pregel::testing_support
