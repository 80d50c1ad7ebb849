// PageRank and communities on graphs with weights, and sums that no double holds.
#include <cmath>
#include <limits>

#include "algorithm_testing.hpp"
#include "core/error.hpp"
#include "pregel/error.hpp"
#include "support/weighted_oracles.hpp"

namespace pregel::testing_support {
namespace {

class WeightedTest : public AlgorithmTest {};
INSTANTIATE_TEST_SUITE_P(All, WeightedTest, testing::ValuesIn(settings()), setting_name);

/// A few graphs with loops and repeats, directed and not, whose weights are tenths: their sums are rounded. Some edges
/// weigh nothing, so that some vertices with edges are dangling.
std::vector<oracle::Graph> weighted_graphs() {
  std::vector<oracle::Graph> graphs;
  for (const std::uint64_t seed : {301U, 302U, 303U}) {
    oracle::Graph graph =
        oracle::with_weights(oracle::random_graph(60, 60 * (1 + seed % 3), seed % 2 == 0, seed), seed);
    for (double& weight : graph.weights) weight = weight < 5 ? 0 : std::floor(weight / 3) / 10;
    graphs.push_back(std::move(graph));
  }
  return graphs;
}

void expect_close(const std::map<std::uint64_t, double>& found, const std::map<std::uint64_t, double>& wanted) {
  ASSERT_EQ(found.size(), wanted.size());
  for (const auto& [id, rank] : wanted) EXPECT_NEAR(found.at(id), rank, 1e-14) << "vertex " << id;
}

TEST_P(WeightedTest, PageRankSharesByWeight) {
  for (const oracle::Graph& graph : weighted_graphs()) {
    AlgorithmOptions options;
    options.set(option::kIterations, 12);
    expect_close(column_of<double>(run_algorithm("pagerank", graph, GetParam(), options)),
                 by_id(graph, oracle::weighted_pagerank(graph, 12)));
    options.source = GlobalId{graph.vertices[7]};
    options.set(option::kDamping, 0.5);
    expect_close(column_of<double>(run_algorithm("ppr", graph, GetParam(), options)),
                 by_id(graph, oracle::weighted_pagerank(graph, 12, 0.5, graph.vertices[7])));
  }
}

TEST_P(WeightedTest, CommunitiesByHeaviestLabel) {
  for (const oracle::Graph& graph : weighted_graphs()) {
    for (const std::uint64_t rounds : {1U, 4U}) {
      AlgorithmOptions options;
      options.set(option::kIterations, rounds);
      const AlgorithmOutcome outcome = run_algorithm("cdlp", graph, GetParam(), options);
      const std::vector<oracle::Id> labels = oracle::heaviest_labels(graph, rounds);
      std::map<std::uint64_t, GlobalId> wanted;
      for (const auto& [id, label] : by_id(graph, labels)) wanted[id] = GlobalId{label};
      EXPECT_EQ(column_of<GlobalId>(outcome), wanted);
      ASSERT_EQ(outcome.report.aggregates.back().first, "modularity");
      EXPECT_NEAR(outcome.report.aggregates.back().second, oracle::weighted_modularity(graph, labels), 1e-12);
    }
  }
}

/// The heaviest edge wins, not the most edges: 1 has three light neighbours with one label after a round, and a heavy
/// one.
TEST(Weighted, AHeavyEdgeOutweighsManyLightOnes) {
  oracle::Graph graph{{}, {{1, 2}, {1, 3}, {1, 4}, {1, 9}}, {0.1, 0.1, 0.1, 5}, false};
  oracle::normalise(graph);
  AlgorithmOptions options;
  options.set(option::kIterations, 1);
  EXPECT_EQ(column_of<GlobalId>(run_algorithm("cdlp", graph, {}, options)).at(1), GlobalId{9});
}

/// Of repeated edges the lightest stays, in each direction by itself.
TEST(Weighted, DroppedRepeatsKeepTheLightestOfEachDirection) {
  oracle::Graph graph{{}, {{1, 2}, {1, 2}, {2, 1}, {2, 1}, {1, 3}}, {4, 1, 2, 7, 3.5}, true};
  oracle::normalise(graph);
  BuildOptions build_options;
  build_options.needs = find_algorithm("cdlp").needs({});
  build_options.needs.weights = true;
  build_options.multi_edges = MultiEdges::drop;
  const DistributedGraph built = build(graph, build_options);
  EXPECT_EQ(built.edge_count, 3U);
  core::ThreadTeam team(1);
  AlgorithmOptions options;
  options.set(option::kIterations, 1);
  AlgorithmRun run = find_algorithm("cdlp").run(built, team, options, {});
  EXPECT_EQ(column_of<GlobalId>({std::move(run.report), {}, std::move(run.result)}).at(1), GlobalId{3}); // 3.5 > 1 + 2
}

TEST(Weighted, WeightsOfOneChangeNoBit) {
  const oracle::Graph plain = oracle::random_graph(500, 3000, true, 77);
  oracle::Graph ones = plain;
  ones.weights.assign(plain.edges.size(), 1.0);
  AlgorithmOptions options;
  options.set(option::kIterations, 6);
  options.source = GlobalId{plain.vertices[3]};
  for (const char* name : {"pagerank", "ppr"})
    EXPECT_EQ(column_of<double>(run_algorithm(name, ones, {}, options)),
              column_of<double>(run_algorithm(name, plain, {}, options)));
  EXPECT_EQ(column_of<GlobalId>(run_algorithm("cdlp", ones, {}, options)),
            column_of<GlobalId>(run_algorithm("cdlp", plain, {}, options)));
}

template <class Error>
void expect_error(const char* name, const oracle::Graph& graph, const std::string& reason,
                  bool single_precision = false) {
  SCOPED_TRACE(name);
  AlgorithmOptions options;
  options.source = GlobalId{1};
  options.set(option::kIterations, 3);
  options.set(option::kPrecision, single_precision ? "float" : "double");
  try {
    (void)run_algorithm(name, graph, {}, options);
    ADD_FAILURE() << "no error";
  } catch (const Error& error) {
    EXPECT_NE(std::string(error.what()).find(reason), std::string::npos) << error.what();
  }
}

TEST(Weighted, NegativeWeightsAreRefused) {
  for (const bool directed : {true, false}) {
    oracle::Graph graph{{}, {{1, 2}, {2, 3}}, {1, -1}, directed};
    oracle::normalise(graph);
    for (const char* name : {"pagerank", "ppr", "cdlp", "sssp"})
      expect_error<core::InputError>(name, graph, "weights that are not negative: edge 2 3 has");
  }
}

/// A sum that no double holds is an error on every rank, never an infinite result.
TEST(Weighted, SumsOverTheLargestDoubleAreErrors) {
  oracle::Graph path{{}, {{1, 2}, {2, 3}, {3, 4}}, {1e308, 1e308, 1}, false};
  oracle::normalise(path);
  expect_error<GraphError>("sssp", path, "the distance of vertex 3 is larger than the largest double");
  expect_error<GraphError>("pagerank", path, "the weights of the edges that leave vertex 2 add up to more than");
  const oracle::Graph light{{1, 2}, {{1, 2}}, {1e-40}, false};
  expect_error<GraphError>("ppr", light, "the limits of single precision", true);
  expect_error<GraphError>("msf", path, "`forest_weight` is larger than the largest double");
  oracle::Graph repeats{{}, {{1, 2}, {1, 2}, {1, 2}}, {1e308, 1e308, 1}, true};
  oracle::normalise(repeats);
  expect_error<core::Error>("cdlp", repeats, "add up to more than the largest double");
}

} // namespace
} // namespace pregel::testing_support
