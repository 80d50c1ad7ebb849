// Weakly connected components against union-find.
#include <numeric>
#include <random>

#include "algorithm_testing.hpp"

namespace pregel::testing_support {
namespace {

class ComponentsTest : public AlgorithmTest {};
INSTANTIATE_TEST_SUITE_P(All, ComponentsTest, testing::ValuesIn(settings()), setting_name);

TEST_P(ComponentsTest, SmallestIds) {
  for (const auto& [name, graph] : graphs_for(GetParam())) {
    for (const bool directed : {true, false}) {
      for (const char* variant : {"standard", "textbook"}) {
        SCOPED_TRACE(name + (directed ? " directed " : " undirected ") + variant);
        const oracle::Graph turned = oracle::with_direction(graph, directed);
        AlgorithmOptions options;
        options.variant = variant;
        const AlgorithmOutcome outcome = run_algorithm("wcc", turned, GetParam(), options);
        EXPECT_EQ(outcome.columns, std::vector<std::string>{"component"});
        std::map<std::uint64_t, GlobalId> wanted;
        for (const auto& [id, label] : by_id(turned, oracle::components(turned))) wanted[id] = GlobalId{label};
        EXPECT_EQ(column_of<GlobalId>(outcome), wanted);
      }
    }
  }
}

/// Three components in which vertex i has an edge to earlier(i).
oracle::Graph three_trees(std::size_t (*earlier)(std::size_t), bool shuffled) {
  constexpr std::size_t kSize = 3000;
  oracle::Graph graph;
  graph.vertices.resize(3 * kSize);
  std::iota(graph.vertices.begin(), graph.vertices.end(), oracle::Id{5});
  std::vector<oracle::Id> ids = graph.vertices;
  if (shuffled) std::shuffle(ids.begin(), ids.end(), std::mt19937(1));
  for (std::size_t v = 0; v < ids.size(); ++v) {
    if (const std::size_t i = v % kSize; i != 0) graph.edges.push_back({ids[v], ids[v - i + earlier(i)]});
  }
  return graph;
}

TEST_P(ComponentsTest, LongThinGraphsTakeFewSupersteps) {
  const auto path = +[](std::size_t i) { return i - 1; };
  const auto caterpillar = +[](std::size_t i) { return (i - 1) / 4 * 4; };
  const auto spider = +[](std::size_t i) { return i < 50 ? 0 : i - 50; };
  const auto binary_tree = +[](std::size_t i) { return (i - 1) / 2; };
  for (const auto shape : {path, caterpillar, spider, binary_tree}) {
    for (const bool shuffled : {false, true}) {
      const oracle::Graph graph = three_trees(shape, shuffled);
      const AlgorithmOutcome outcome = run_algorithm("wcc", graph, GetParam(), {});
      std::map<std::uint64_t, GlobalId> wanted;
      for (const auto& [id, label] : by_id(graph, oracle::components(graph))) wanted[id] = GlobalId{label};
      EXPECT_EQ(column_of<GlobalId>(outcome), wanted);
      EXPECT_LE(outcome.report.supersteps(), 4U);
      EXPECT_LE(outcome.report.bytes_sent, 600 * graph.vertices.size());
    }
  }
}

} // namespace
} // namespace pregel::testing_support
