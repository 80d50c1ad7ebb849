// Trusses and modularity against their definitions.
#include "pregel/detail/algorithms/communities.hpp"
#include "structure_testing.hpp"

namespace pregel::testing_support {
namespace {

/// For each k, what is left when edges in fewer than k-2 triangles are taken away.
std::map<oracle::Edge, double> truss_numbers(const oracle::Graph& graph) {
  std::map<oracle::Edge, double> trusses;
  auto left = neighbour_sets(graph);
  for (int k = 3, edges = 1; edges != 0;) {
    const std::size_t before = trusses.size();
    edges = 0;
    for (auto& entry : left) {
      const oracle::Id u = entry.first;
      for (const oracle::Id v : std::set(entry.second)) {
        ++edges;
        if (std::ranges::count_if(left[v], [&](oracle::Id w) { return left[u].contains(w); }) >= k - 2) continue;
        trusses[{std::min(u, v), std::max(u, v)}] = k - 1;
        left[u].erase(v);
        left[v].erase(u);
      }
    }
    k += trusses.size() == before;
  }
  return trusses;
}

using CommunityOf = std::map<oracle::Id, oracle::Id>;

double modularity_by_definition(const oracle::Graph& graph, const CommunityOf& community, double resolution) {
  std::map<oracle::Id, double> strengths;
  double inside = 0, total = 0;
  for (std::size_t e = 0; e < graph.edges.size(); ++e) {
    const oracle::Id a = community.at(graph.edges[e].source), b = community.at(graph.edges[e].target);
    for (double* const sum : {&strengths[a], &strengths[b], &total}) *sum += graph.weights[e];
    if (a == b) inside += graph.weights[e];
  }
  for (const auto& [id, strength] : strengths) inside -= resolution * strength * strength / (4 * total);
  return inside / total;
}

/// Each vertex is reached from the one that names its community, within it.
bool are_connected(const oracle::Graph& graph, const CommunityOf& community) {
  auto unreached = neighbour_sets(graph);
  std::vector<oracle::Id> stack;
  for (const auto& [id, name] : community) stack.push_back(name);
  while (!stack.empty()) {
    const auto vertex = unreached.extract(stack.back());
    stack.pop_back();
    if (!vertex) continue;
    for (const oracle::Id next : vertex.mapped())
      if (community.at(next) == community.at(vertex.key())) stack.push_back(next);
  }
  return unreached.empty();
}

class CohesiveGroupsTest : public AlgorithmTest {
 protected:
  /// Checks that the ranks together find what each finds alone, and the modularity that they report.
  static CommunityOf communities(decltype(&louvain) find, const oracle::Graph& graph,
                                 const ModularityOptions& options) {
    const core::Communicator alone = world().split(world().rank(), 0);
    const BuildOptions spread{.partition = GetParam().partition, .needs = options.needs()};
    core::ThreadTeam one(1), team(GetParam().threads);
    const CommunitiesResult all = find(build(graph, spread, alone), one, options, {});
    const CommunitiesResult mine = find(build(graph, spread), team, options, {});
    CommunityOf community;
    for (std::size_t i = 0; i < all.ids.size(); ++i) community[number(all.ids[i])] = number(all.community[i]);
    for (std::size_t i = 0; i < mine.ids.size(); ++i)
      EXPECT_EQ(number(mine.community[i]), community[number(mine.ids[i])]);
    if (!graph.edges.empty()) {
      EXPECT_NEAR(mine.report.aggregates.back().second, modularity_by_definition(graph, community, options.resolution),
                  1e-12);
    }
    return community;
  }
};
INSTANTIATE_TEST_SUITE_P(All, CohesiveGroupsTest, testing::ValuesIn(settings()), setting_name);

TEST_P(CohesiveGroupsTest, TrussesAreWhatPeelingLeaves) {
  for_structure_graphs(GetParam(), [](const oracle::Graph& graph) {
    const ResultTable table = run_algorithm("ktruss", graph, GetParam(), {}).table;
    const auto from = gather_lists(table.ids),
               to = gather_lists(std::get<std::vector<GlobalId>>(table.columns[0].values));
    const auto truss = gather_lists(std::get<std::vector<double>>(table.columns[1].values));
    std::map<oracle::Edge, double> found;
    for (std::size_t i = 0; i < from.size(); ++i) found[{number(from[i]), number(to[i])}] += truss[i];
    EXPECT_EQ(found, truss_numbers(graph));
  });
}

TEST_P(CohesiveGroupsTest, LeidenCommunitiesAreConnected) {
  std::vector<oracle::NamedGraph> graphs = structure_graphs_for(GetParam());
  graphs.push_back({"batches_of_many", oracle::random_graph(5000, 9000, false, 5)});
  for (const auto& [name, plain] : graphs) {
    const oracle::Graph graph = oracle::with_weights(plain, 3);
    const std::uint64_t small_level = GetParam().threads == 1 ? graph.edges.size() : 0;
    EXPECT_TRUE(are_connected(graph, communities(leiden, graph, {.resolution = 0.8, .small_level = small_level})))
        << name;
  }
}

/// Distributed levels, then levels of which only the nodes with arcs are gathered, then whole ones.
TEST_P(CohesiveGroupsTest, LevelsAreGatheredAlikeOnAnyRanks) {
  oracle::Graph graph = oracle::random_graph(3000, 1700, false, 9);
  graph.weights.assign(graph.edges.size(), 1);
  for (const auto find : {louvain, leiden})
    for (const std::uint64_t small_level : {600U, 2000U}) (void)communities(find, graph, {.small_level = small_level});
}

TEST_P(CohesiveGroupsTest, WeightsAndResolutionDecide) {
  oracle::Graph graph; // complete, with four heavy cliques
  for (oracle::Id u = 0; u < 20; ++u) {
    for (oracle::Id v = 0; v < u; ++v) {
      graph.edges.push_back({u, v});
      graph.weights.push_back(u % 4 == v % 4 ? 1 : 0.1);
    }
  }
  oracle::normalise(graph);
  for (const auto find : {louvain, leiden}) {
    for (const auto& [resolution, count] : {std::pair{0.1, 1U}, {1.0, 4U}, {10.0, 20U}})
      for (const auto& [id, name] : communities(find, graph, {.resolution = resolution, .small_level = 100}))
        EXPECT_EQ(name, id % count);
  }
}

} // namespace
} // namespace pregel::testing_support
