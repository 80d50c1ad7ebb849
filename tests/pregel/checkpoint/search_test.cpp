// Searches that look ahead, on graphs that are long enough for it: against the oracles, and against the vertex programs
// that a limit on supersteps brings back.
#include <cmath>

#include "core/random.hpp"
#include "pregel/algorithms/algorithm_testing.hpp"
#include "resumption.hpp"

namespace pregel::testing_support {
namespace {

constexpr std::uint64_t kFarLimit = 1'000'000;

/// A grid from which a fifth of the edges is missing, so that shortest paths wind. Some edges are repeated.
oracle::Graph winding_grid(std::uint64_t width, std::uint64_t height, bool directed) {
  core::CounterRandom random(width);
  oracle::Graph graph;
  graph.directed = directed;
  const auto connect = [&](oracle::Id a, oracle::Id b) {
    if (random.below(5) != 0 || a == 0) graph.edges.push_back({a, b});
    if (random.below(3) == 0) graph.edges.push_back({b, a});
  };
  for (oracle::Id v = 0; v < width * height; ++v) {
    if (v % width + 1 < width) connect(v, v + 1);
    if (v + width < width * height) connect(v, v + width);
    if (v % width == 0) graph.edges.push_back({v, v + width}); // a spine
  }
  oracle::normalise(graph);
  return graph;
}

/// A path from vertex 0 that ends in a dense graph: the frontier explodes while the search looks ahead.
oracle::Graph lollipop(bool directed) {
  constexpr oracle::Id kPath = 45, kHead = 3000;
  core::CounterRandom random(1);
  oracle::Graph graph;
  graph.directed = directed;
  for (oracle::Id v = 0; v < kPath; ++v) graph.edges.push_back({v, v + 1});
  for (oracle::Id e = 0; e < 12 * kHead; ++e) graph.edges.push_back({kPath + e % kHead, kPath + random.below(kHead)});
  oracle::normalise(graph);
  return graph;
}

/// Weights over 24 powers of ten, which no float holds, and zeros.
oracle::Graph with_wild_weights(oracle::Graph graph) {
  core::CounterRandom random(2);
  for (std::size_t e = 0; e < graph.edges.size(); ++e)
    graph.weights.push_back(random.below(8) == 0 ? 0
                                                 : std::pow(10.0, static_cast<double>(random.below(240)) / 10 - 12));
  return graph;
}

std::vector<oracle::Graph> long_graphs() {
  return {winding_grid(12, 150, false), winding_grid(12, 150, true), winding_grid(150, 100, false), lollipop(false),
          lollipop(true)};
}

AlgorithmOptions from_vertex_0() {
  AlgorithmOptions options;
  options.source = GlobalId{0};
  options.sources = {GlobalId{0}};
  return options;
}

class SearchTest : public AlgorithmTest {};
INSTANTIATE_TEST_SUITE_P(All, SearchTest,
                         testing::Values(Setting{PartitionKind::hash, 1}, Setting{PartitionKind::range, 2}),
                         setting_name);

TEST_P(SearchTest, DepthsAreRightInFewSupersteps) {
  for (const oracle::Graph& graph : long_graphs()) {
    const std::vector<std::int64_t> depths = oracle::bfs(graph, 0);
    const AlgorithmOutcome ahead = run_algorithm("bfs", graph, GetParam(), from_vertex_0());
    EXPECT_EQ(column_of<std::int64_t>(ahead), by_id(graph, depths));
    const AlgorithmOutcome by_levels =
        run_algorithm("bfs", graph, GetParam(), from_vertex_0(), {.max_supersteps = kFarLimit});
    EXPECT_LT(2 * ahead.report.supersteps(), by_levels.report.supersteps());
  }
}

TEST_P(SearchTest, DistancesAreRightForAnyWeights) {
  for (const oracle::Graph& plain : long_graphs()) {
    for (const oracle::Graph& graph : {plain, oracle::with_weights(plain, 3), with_wild_weights(plain)}) {
      EXPECT_EQ(column_of<double>(run_algorithm("sssp", graph, GetParam(), from_vertex_0())),
                by_id(graph, oracle::shortest_paths(graph, 0)));
    }
  }
}

TEST_P(SearchTest, ALimitCountsLevels) {
  const oracle::Graph graph = winding_grid(12, 150, false);
  std::vector<std::int64_t> depths = oracle::bfs(graph, 0);
  for (std::int64_t& depth : depths) depth = depth < 40 ? depth : oracle::kUnreachable;
  const AlgorithmOutcome outcome = run_algorithm("bfs", graph, GetParam(), from_vertex_0(), {.max_supersteps = 40});
  EXPECT_TRUE(outcome.report.cut_short);
  EXPECT_EQ(column_of<std::int64_t>(outcome), by_id(graph, depths));
}

TEST_P(SearchTest, BetweennessHasTheBitsOfTheVertexProgram) {
  std::vector<oracle::Graph> graphs = long_graphs();
  oracle::Graph& with_hub = graphs.emplace_back(winding_grid(150, 100, false)); // whose sum is by blocks
  for (oracle::Id v = 1; v < 15000; v += 2) with_hub.edges.push_back({1, v});
  for (const oracle::Graph& graph : graphs) {
    EXPECT_EQ(
        column_of<double>(run_algorithm("bc", graph, GetParam(), from_vertex_0())),
        column_of<double>(run_algorithm("bc", graph, GetParam(), from_vertex_0(), {.max_supersteps = kFarLimit})));
  }
}

TEST(SearchCheckpoints, GoOnElsewhere) {
  for (const bool directed : {false, true}) {
    const oracle::Graph grid = winding_grid(6, 50, directed);
    const ResumptionOptions options{.needs = {.weights = true}, .by_part = true};
    EXPECT_GT(expect_resumable(run_of(find_algorithm("bfs"), from_vertex_0()), grid, {.by_part = true}), 16U);
    EXPECT_GT(expect_resumable(run_of(find_algorithm("sssp"), from_vertex_0()), with_wild_weights(grid), options), 16U);
  }
}

TEST(SearchCheckpoints, GoOnWithALimitThatIsAddedOrDropped) {
  const oracle::Graph grid = oracle::with_weights(winding_grid(6, 50, false), 4);
  const DistributedGraph graph = build(grid, {.needs = {.weights = true}});
  core::ThreadTeam team(1);
  for (const char* const name : {"bfs", "sssp"}) {
    const Runner run = run_of(find_algorithm(name), from_vertex_0());
    const RunOutcome wanted = run(graph, team, {});
    for (const auto& [first, second] :
         {std::pair(kFarLimit, RunOptions{}.max_supersteps), {RunOptions{}.max_supersteps, kFarLimit}}) {
      Keeper keeper;
      (void)run(graph, team, {.max_supersteps = first, .checkpointer = &keeper});
      Keeper restorer(&keeper.states().at(10));
      EXPECT_EQ(run(graph, team, {.max_supersteps = second, .checkpointer = &restorer}).values, wanted.values) << name;
    }
  }
}

} // namespace
} // namespace pregel::testing_support
