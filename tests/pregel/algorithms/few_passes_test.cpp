// Methods that reach a result in fewer supersteps than its definition would take.
#include <cmath>
#include <numbers>
#include <string>

#include "algorithm_testing.hpp"
#include "support/neighbour_oracles.hpp"

namespace pregel::testing_support {
namespace {

class FewPasses : public AlgorithmTest {};
INSTANTIATE_TEST_SUITE_P(All, FewPasses, testing::ValuesIn(settings()), setting_name);

oracle::Graph path(oracle::Id vertices, bool directed) {
  oracle::Graph graph;
  for (oracle::Id v = 1; v < vertices; ++v) graph.edges.push_back({v - 1, v});
  graph.directed = directed;
  oracle::normalise(graph);
  return graph;
}

/// With loops, the matrix of a path has the first mode of a string as its leading vector. Updates would take 40,000 supersteps.
TEST_P(FewPasses, HitsFindsTheModeOfAString) {
  constexpr oracle::Id kVertices = 100;
  oracle::Graph graph = path(kVertices, false);
  for (const oracle::Id v : graph.vertices) graph.edges.push_back({v, v});
  for (const auto& [precision, error] : {std::pair{"double", 1e-7}, std::pair{"float", 1e-4}}) {
    AlgorithmOptions options;
    options.set(option::kPrecision, precision);
    const AlgorithmOutcome outcome = run_algorithm("hits", graph, GetParam(), options);
    EXPECT_LT(outcome.report.supersteps(), 1000U) << precision;
    for (const std::size_t column : {0U, 1U}) {
      for (const auto& [v, score] : column_of<double>(outcome, column)) {
        const double angle = std::numbers::pi * static_cast<double>(v + 1) / (kVertices + 1);
        EXPECT_NEAR(score, std::sin(angle) * std::sqrt(2.0 / (kVertices + 1)), error) << precision << ", vertex " << v;
      }
    }
  }
}

/// Also where the largest singular value is repeated, so that the limit depends on the start.
TEST_P(FewPasses, HitsHasTheLimitOfUpdates) {
  std::vector<oracle::NamedGraph> graphs = graphs_for(GetParam());
  std::erase_if(graphs, [](const oracle::NamedGraph& named) { return named.graph.vertices.size() > 40; });
  graphs.push_back({"bipartite", path(12, false)});
  graphs.push_back({"sparse", oracle::random_graph(40, 50, true, 1)});
  for (const auto& [name, graph] : graphs) {
    const oracle::Importance wanted = oracle::hubs_and_authorities(graph, 2000);
    const AlgorithmOutcome outcome = run_algorithm("hits", graph, GetParam(), {});
    const auto authorities = column_of<double>(outcome, 0), hubs = column_of<double>(outcome, 1);
    for (std::size_t v = 0; v < graph.vertices.size(); ++v) {
      EXPECT_NEAR(authorities.at(graph.vertices[v]), wanted.authorities[v], 1e-7) << name;
      EXPECT_NEAR(hubs.at(graph.vertices[v]), wanted.hubs[v], 1e-7) << name;
      EXPECT_GE(std::min(authorities.at(graph.vertices[v]), hubs.at(graph.vertices[v])), 0) << name;
    }
  }
}

/// An update changes each authority by 2.5e-7.
TEST(Hits, SeparatesStarsOfNearlyEqualSize) {
  constexpr oracle::Id kLeaves = 12'500;
  oracle::Graph graph;
  for (oracle::Id leaf = 2; leaf <= 2 * kLeaves; ++leaf) graph.edges.push_back({leaf % 2, leaf});
  oracle::normalise(graph);
  AlgorithmOptions options;
  options.set(option::kTolerance, 1e-6);
  const auto hubs = column_of<double>(run_algorithm("hits", graph, {}, options), 1);
  EXPECT_NEAR(hubs.at(0), 1, 1e-6);
  EXPECT_NEAR(hubs.at(1), 0, 1e-6);
}

/// Cliques of seven with a tail. One tail is longer, which raises the eigenvalue by 2.9e-9 of itself.
TEST(Lanczos, FindsOneLeadingComponentAmongManyCloseOnes) {
  constexpr oracle::Id kStride = 12;
  oracle::Graph graph;
  graph.directed = false;
  for (oracle::Id first = 0; first <= 100 * kStride; first += kStride) {
    for (oracle::Id v = 1; v < (first == 0 ? kStride : kStride - 1); ++v)
      for (oracle::Id u = v < 7 ? 0 : v - 1; u < v; ++u) graph.edges.push_back({first + u, first + v});
  }
  oracle::normalise(graph);
  for (const char* name : {"hits", "eigenvector"}) {
    double squares = 0;
    for (const auto& [v, score] : column_of<double>(run_algorithm(name, graph, {}, {})))
      squares += v < kStride ? score * score : 0;
    EXPECT_NEAR(squares, 1, 1e-4) << name;
  }
}

TEST_P(FewPasses, RanksOfAnUndirectedGraphAreExtrapolated) {
  const oracle::Graph undirected = path(300, false);
  oracle::Graph both_ways = oracle::with_direction(undirected, true);
  for (const auto& [u, v] : undirected.edges) both_ways.edges.push_back({v, u});
  for (const char* name : {"pagerank", "ppr"}) {
    AlgorithmOptions options;
    if (std::string(name) == "ppr") options.source = GlobalId{150};
    const AlgorithmOutcome fast = run_algorithm(name, undirected, GetParam(), options);
    const AlgorithmOutcome plain = run_algorithm(name, both_ways, GetParam(), options);
    EXPECT_LT(fast.report.supersteps(), plain.report.supersteps() * 6 / 10) << name;
    options.set(option::kIterations, 300);
    const auto wanted = column_of<double>(run_algorithm(name, both_ways, GetParam(), options));
    for (const auto& [v, rank] : column_of<double>(fast)) {
      EXPECT_NEAR(rank, wanted.at(v), 1e-8) << name << ", vertex " << v;
      EXPECT_GE(rank, 0) << name << ", vertex " << v;
    }
  }
}

TEST(Toposort, TakesASuperstepOnlyWhereAPathChangesRank) {
  const AlgorithmOutcome outcome = run_algorithm("toposort", path(20'000, true), {PartitionKind::range, 2}, {});
  EXPECT_LE(outcome.report.supersteps(), static_cast<std::uint64_t>(world().size()) + 1);
  for (const auto& [v, level] : column_of<std::int64_t>(outcome)) EXPECT_EQ(level, static_cast<std::int64_t>(v));
}

} // namespace
} // namespace pregel::testing_support
