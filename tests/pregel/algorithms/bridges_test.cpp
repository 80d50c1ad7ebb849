// Bridges against their definition: without the edge, its ends are not connected.
#include "structure_testing.hpp"

namespace pregel::testing_support {
namespace {

using Link = std::pair<oracle::Id, oracle::Id>;

/// With the smaller id first. In a directed graph each is there once.
std::multiset<Link> links_of(const oracle::Graph& graph) {
  std::multiset<Link> links;
  for (const auto& [u, v] : graph.edges) {
    const Link link = std::minmax(u, v);
    if (u != v && !(graph.directed && links.contains(link))) links.insert(link);
  }
  return links;
}

bool is_bridge(std::multiset<Link> links, const Link& link) {
  links.erase(links.find(link));
  std::set<oracle::Id> reached{link.first};
  for (std::size_t before = 0; before != reached.size() && !reached.contains(link.second);) {
    before = reached.size();
    for (const auto& [u, v] : links)
      if (reached.contains(u) || reached.contains(v)) reached.insert({u, v});
  }
  return !reached.contains(link.second);
}

class BridgesTest : public AlgorithmTest {
 protected:
  static void expect_bridges(const oracle::Graph& graph) {
    const std::multiset<Link> links = links_of(graph);
    const ResultTable rows = run_algorithm("biconnected", graph, GetParam(), {}).table;
    const auto& to = std::get<std::vector<GlobalId>>(rows.columns.at(0).values);
    const auto& bridge = std::get<std::vector<std::uint64_t>>(rows.columns.at(2).values);
    std::vector<Link> found;
    for (std::size_t row = 0; row < rows.ids.size(); ++row) {
      found.emplace_back(number(rows.ids[row]), number(to[row]));
      EXPECT_TRUE(links.contains(found.back()) && is_bridge(links, found.back()) == (bridge[row] == 1))
          << found.back().first << " " << found.back().second;
    }
    EXPECT_EQ(std::ranges::adjacent_find(found, std::greater_equal()), found.end());
    EXPECT_EQ(core::all_reduce_value(world(), found.size(), core::Reduce::sum),
              std::set<Link>(links.begin(), links.end()).size());
  }
};
INSTANTIATE_TEST_SUITE_P(All, BridgesTest, testing::ValuesIn(settings()), setting_name);

TEST_P(BridgesTest, OfAwkwardGraphs) {
  for_structure_graphs(GetParam(), expect_bridges);
}

TEST_P(BridgesTest, OfATreeWithRepeatsAndLoops) {
  oracle::Graph tree;
  for (oracle::Id v = 1; v < 60; ++v) {
    tree.edges.push_back({v / 3, v});
    if (v % 4 == 0) tree.edges.push_back({v / 3, v});
    if (v % 5 == 0) tree.edges.push_back({v, v / 3});
    if (v % 7 == 1) tree.edges.push_back({v - 1, v - 1});
  }
  oracle::normalise(tree);
  for (const bool directed : {true, false}) expect_bridges(oracle::with_direction(tree, directed));
  EXPECT_EQ(
      column_of<std::uint64_t>(run_algorithm("articulation", oracle::with_direction(tree, false), GetParam(), {})),
      column_of<std::uint64_t>(run_algorithm("articulation", tree, GetParam(), {})));
}

} // namespace
} // namespace pregel::testing_support
