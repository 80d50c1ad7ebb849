// Shortest paths against Dijkstra's algorithm with a heap. Both add a path's weights from the source outwards, so even
// real weights must give equal bits.
#include <cmath>

#include "algorithm_testing.hpp"
#include "core/error.hpp"

namespace pregel::testing_support {
namespace {

class ShortestPathsTest : public AlgorithmTest {};
INSTANTIATE_TEST_SUITE_P(All, ShortestPathsTest, testing::ValuesIn(settings()), setting_name);

void check(const oracle::Graph& graph, const Setting& setting, const std::vector<const char*>& variants) {
  for (const oracle::Id source : sources_in(graph)) {
    for (const char* variant : variants) {
      SCOPED_TRACE(std::string(variant) + " from " + std::to_string(source));
      AlgorithmOptions options;
      options.source = GlobalId{source};
      options.variant = variant;
      const AlgorithmOutcome outcome = run_algorithm("sssp", graph, setting, options);
      EXPECT_EQ(outcome.columns, std::vector<std::string>{"distance"});
      EXPECT_EQ(column_of<double>(outcome), by_id(graph, oracle::shortest_paths(graph, source)));
    }
  }
}

TEST_P(ShortestPathsTest, Unweighted) {
  for (const auto& [name, graph] : graphs_for(GetParam())) {
    SCOPED_TRACE(name);
    check(graph, GetParam(), {"standard"});
  }
}

TEST_P(ShortestPathsTest, WholeWeights) {
  for (const auto& [name, graph] : graphs_for(GetParam())) {
    SCOPED_TRACE(name);
    check(oracle::with_weights(graph, 31), GetParam(), {"standard", "textbook"});
  }
}

TEST_P(ShortestPathsTest, RealAndZeroWeights) {
  for (const auto& [name, plain] : graphs_for(GetParam())) {
    SCOPED_TRACE(name);
    oracle::Graph graph = oracle::with_weights(plain, 32, 1000);
    for (double& weight : graph.weights) weight = weight < 100 ? 0.0 : weight / 7;
    check(graph, GetParam(), {"standard"});
  }
}

/// Every vertex that is reached has a parent whose distance and edge make its own, and parents lead to the source:
/// zero weights must not close a circle.
TEST_P(ShortestPathsTest, ParentsLeadToTheSource) {
  for (const auto& [name, plain] : graphs_for(GetParam())) {
    if (plain.vertices.empty() || plain.vertices.size() > 300) continue;
    SCOPED_TRACE(name);
    oracle::Graph graph = oracle::with_weights(plain, 33, 1000);
    for (double& weight : graph.weights) weight = weight < 400 ? 0.0 : weight / 7;
    const oracle::Id source = sources_in(graph).back();
    AlgorithmOptions options;
    options.source = GlobalId{source};
    options.set(option::kParents, true);
    const AlgorithmOutcome outcome = run_algorithm("sssp", graph, GetParam(), options);
    EXPECT_EQ(outcome.columns, (std::vector<std::string>{"distance", "parent"}));
    const auto distances = column_of<double>(outcome);
    const auto parents = column_of<GlobalId>(outcome, 1);
    EXPECT_EQ(distances, by_id(graph, oracle::shortest_paths(graph, source)));
    std::map<std::pair<oracle::Id, oracle::Id>, double> lightest;
    const auto arcs = oracle::out_arcs(graph);
    for (std::size_t u = 0; u < arcs.size(); ++u) {
      for (const auto& [target, weight] : arcs[u]) {
        const auto [place, is_new] = lightest.try_emplace({graph.vertices[u], graph.vertices[target]}, weight);
        if (!is_new) place->second = std::min(place->second, weight);
      }
    }
    for (const auto& [id, distance] : distances) {
      if (std::isinf(distance)) {
        EXPECT_EQ(parents.at(id), kNoVertex) << id;
        continue;
      }
      oracle::Id vertex = id;
      std::size_t steps = 0;
      for (; vertex != source && steps <= graph.vertices.size(); ++steps) {
        const oracle::Id parent = number(parents.at(vertex));
        ASSERT_TRUE(lightest.contains({parent, vertex})) << parent << " " << vertex;
        ASSERT_EQ(distances.at(parent) + lightest.at({parent, vertex}), distances.at(vertex));
        vertex = parent;
      }
      ASSERT_EQ(vertex, source) << "the parents of " << id << " go round in a circle";
    }
    EXPECT_EQ(parents.at(source), GlobalId{source});
  }
}

TEST(ShortestPathsErrors, NegativeWeightsAndNanAreRefusedByName) {
  for (const double bad : {-1.0, -0x1p-1074, std::numeric_limits<double>::quiet_NaN()}) {
    oracle::Graph graph = oracle::with_weights(oracle::random_graph(60, 200, true, 5), 1);
    graph.weights[77] = bad;
    const std::string edge =
        "edge " + std::to_string(graph.edges[77].source) + " " + std::to_string(graph.edges[77].target) + " has weight";
    AlgorithmOptions options;
    options.source = GlobalId{0};
    try {
      (void)run_algorithm("sssp", graph, {}, options);
      ADD_FAILURE() << "not refused";
    } catch (const core::InputError& error) {
      EXPECT_NE(std::string(error.what()).find(edge), std::string::npos) << error.what();
    }
  }
}

} // namespace
} // namespace pregel::testing_support
