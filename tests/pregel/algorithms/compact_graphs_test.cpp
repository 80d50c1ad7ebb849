// Compact graphs: the same results in half the memory.
#include "algorithm_testing.hpp"

namespace pregel::testing_support {
namespace {

ResultTable result_on(const Algorithm& algorithm, const oracle::Graph& graph, const AlgorithmOptions& options,
                      GraphNeeds needs) {
  needs.weights = algorithm.reads.weights && !graph.weights.empty();
  core::ThreadTeam team(2);
  return algorithm.run(build(graph, {.needs = needs}), team, options, {}).result;
}

GraphNeeds compact_needs(const Algorithm& algorithm) {
  return algorithm.needs({.traits = {.may_be_compact = true}});
}

TEST(CompactGraphs, GiveTheSameResults) {
  std::size_t algorithms_tested = 0;
  for (const Algorithm& algorithm : algorithms()) {
    if (!compact_needs(algorithm).compact) continue;
    ++algorithms_tested;
    for (const auto& [name, plain] : selected_graphs()) {
      if (plain.vertices.empty()) continue;
      const oracle::Graph graph = plain.edges.size() % 2 == 0 ? plain : oracle::with_weights(plain, 1);
      SCOPED_TRACE(std::string(algorithm.name) + " on " + name);
      AlgorithmOptions options;
      options.source = GlobalId{graph.vertices.front()};
      options.set(option::kIterations, 3);
      const ResultTable full = result_on(algorithm, graph, options, algorithm.needs(options));
      const ResultTable compact = result_on(algorithm, graph, options, compact_needs(algorithm));
      EXPECT_EQ(compact.ids, full.ids);
      EXPECT_TRUE(compact.columns.at(0).values == full.columns.at(0).values);
    }
  }
  EXPECT_GE(algorithms_tested, 6U);
}

TEST(CompactGraphs, TakeLittleMoreThanTheirArcs) {
  constexpr oracle::Id kVertices = 20'000;
  oracle::Graph path;
  path.directed = false;
  for (oracle::Id v = 1; v < kVertices; ++v) path.edges.push_back({v - 1, v});
  oracle::normalise(path);
  for (const char* const name : {"pagerank", "bfs", "wcc"}) {
    const DistributedGraph graph =
        build(path, {.partition = PartitionKind::range, .needs = compact_needs(find_algorithm(name))});
    const std::uint64_t bytes = core::all_reduce_value(world(), graph.bytes(), core::Reduce::sum);
    EXPECT_LE(bytes, 4 * graph.arc_count + 20 * kVertices) << name;
  }
}

TEST(CompactGraphs, KeepIdsAndDegreesThatAreTooLargeToBeNarrow) {
  constexpr oracle::Id kHub = oracle::Id{1} << 40;
  oracle::Graph star;
  star.directed = false;
  for (oracle::Id leaf = 0; leaf < 256; ++leaf) star.edges.push_back({kHub, leaf});
  oracle::normalise(star);
  const DistributedGraph graph = build(star, {.needs = {.compact = true}});
  std::vector<std::uint32_t> degrees(graph.local_count);
  for (std::size_t v = 0; v < degrees.size(); ++v) degrees[v] = graph.degree(v);
  const auto found = gather(graph, degrees);
  EXPECT_EQ(found.size(), 257U);
  EXPECT_EQ(found.at(kHub), 256U);
}

} // namespace
} // namespace pregel::testing_support
