// The algorithms as typed functions, and a vertex program of one's own as an algorithm of the table. That the results
// are right is for the tests of each algorithm, which go through the table: the functions call the same rows.
#include "pregel/algorithms/functions.hpp"

#include <numeric>

#include "algorithm_testing.hpp"
#include "core/error.hpp"
#include "core/mpi/collectives.hpp"
#include "pregel/algorithms/run_program.hpp"
#include "pregel/detail/algorithms/communities.hpp"
#include "pregel/detail/job/prepare/graph_source.hpp"

namespace pregel::testing_support {
namespace {

/// 0 - 1 - 2 - 3 - 4, weights 1, and 9 - 10.
DistributedGraph path_graph(const GraphNeeds& needs) {
  GraphInput input;
  if (world().rank() == 0) {
    for (std::uint64_t v = 0; v < 4; ++v) input.edges.append({GlobalId{v}, GlobalId{v + 1}}, 1);
    input.edges.append({GlobalId{9}, GlobalId{10}}, 1);
  }
  return build_graph(world(), std::move(input), {.directed = false, .needs = needs});
}

TEST(AlgorithmFunctions, ResultsAreTypedColumnsOfThisRanksVertices) {
  core::ThreadTeam team(1);
  const BfsOptions search{.source = GlobalId{1}, .parents = true};
  const DistributedGraph graph = path_graph(search.needs());
  const BfsResult found = bfs(graph, team, search);
  ASSERT_EQ(found.ids.size(), graph.local_count);
  ASSERT_EQ(found.depth.size(), found.ids.size());
  ASSERT_TRUE(found.parent);
  ASSERT_EQ(found.parent->size(), found.ids.size());
  EXPECT_TRUE(std::ranges::is_sorted(found.ids));
  for (std::size_t i = 0; i < found.ids.size(); ++i) {
    const auto id = static_cast<std::int64_t>(number(found.ids[i]));
    EXPECT_EQ(found.depth[i], id > 4 ? kUnreachableDepth : std::abs(id - 1)) << id;
  }
  EXPECT_EQ(found.report.supersteps(), 5U);

  const PageRankResult ranks = pagerank(graph, team, {.damping = 0.9, .iterations = 10});
  const double mine = std::accumulate(ranks.rank.begin(), ranks.rank.end(), 0.0);
  EXPECT_NEAR(core::all_reduce_value(world(), mine, core::Reduce::sum), 1, 1e-12);
}

TEST(AlgorithmFunctions, NeedsKeepTheWeightsOfASource) {
  core::ThreadTeam team(1);
  const SsspOptions search{.source = GlobalId{0}};
  const LoadedGraph loaded =
      load_graph(world(), {.file = {.graph_file = "", .weighted = true}, .generator = "chain:n=4,weights=real"},
                 search.needs(), {}, team);
  const SsspResult found = sssp(loaded.graph, team, search);
  for (const double distance : found.distance) EXPECT_NE(distance, 1); // weights are below 1
}

/// A triangle whose long edge 0 - 2 is no shortest path, built for `needs`.
DistributedGraph triangle_with_a_detour(const GraphNeeds& needs, bool weighted) {
  GraphInput input;
  input.edges = EdgeBlocks(weighted);
  if (world().rank() == 0) {
    input.edges.append({GlobalId{0}, GlobalId{1}}, 1);
    input.edges.append({GlobalId{1}, GlobalId{2}}, 1);
    input.edges.append({GlobalId{0}, GlobalId{2}}, 5);
  }
  return build_graph(world(), std::move(input), {.directed = false, .needs = needs});
}

double sum_on_all_ranks(const std::vector<double>& values) {
  return core::all_reduce_value(world(), std::accumulate(values.begin(), values.end(), 0.0), core::Reduce::sum);
}

TEST(AlgorithmFunctions, NeedsOfWeightedBetweennessKeepTheWeights) {
  core::ThreadTeam team(1);
  for (const bool weighted : {false, true}) {
    const BcOptions options{.weighted = weighted};
    const BcResult found = bc(triangle_with_a_detour(options.needs(), true), team, options);
    EXPECT_EQ(sum_on_all_ranks(found.centrality) > 0, weighted);
  }
}

TEST(AlgorithmFunctions, NeedsByNameKeepTheWeightsOfTheInput) {
  core::ThreadTeam team(1);
  const Algorithm& row = find_algorithm("sssp");
  const AlgorithmOptions options{.source = GlobalId{0}};
  for (const bool weighted : {false, true}) {
    const DistributedGraph graph = triangle_with_a_detour(row.needs(options), weighted);
    EXPECT_EQ(graph.weighted, weighted);
    const AlgorithmRun run = row.run(graph, team, options, {});
    EXPECT_EQ(sum_on_all_ranks(std::get<std::vector<double>>(run.result.columns[0].values)), weighted ? 3 : 2);
  }
  for (const Algorithm& each : algorithms()) EXPECT_EQ(each.needs({}).weights, each.reads.weights) << each.name;
  EXPECT_FALSE(find_algorithm("pagerank").needs({.variant = "textbook"}).weights);
}

TEST(AlgorithmFunctions, RunsByNameRefuseWrongOptions) {
  core::ThreadTeam team(1);
  const Algorithm& row = find_algorithm("pagerank");
  const DistributedGraph graph = path_graph(row.needs({}));
  const std::vector<AlgorithmOptions> wrong{{.variant = "nosuch"},           {.numbers = {{"dampng", 0.9}}},
                                            {.numbers = {{"damping", 1.5}}}, {.numbers = {{"iterations", 2.5}}},
                                            {.texts = {{"damping", "0.9"}}}, {.texts = {{"precision", "half"}}}};
  for (const AlgorithmOptions& options : wrong) EXPECT_THROW((void)row.run(graph, team, options, {}), core::InputError);
  const AlgorithmOptions shared_with_katz{.numbers = {{"iterations", 2}, {"alpha", 0.1}}};
  EXPECT_EQ(row.run(graph, team, shared_with_katz, {}).result.ids.size(), graph.local_count);
}

TEST(AlgorithmFunctions, TablesTakeTheColumnsOver) {
  core::ThreadTeam team(1);
  const DistributedGraph graph = path_graph(DegreeOptions().needs());
  DegreeResult degrees = degree(graph, team);
  const std::vector<std::uint64_t> wanted = degrees.degree;
  const ResultTable table = std::move(degrees).table();
  ASSERT_EQ(table.columns.size(), 3U);
  EXPECT_EQ(table.ids.size(), graph.local_count);
  EXPECT_EQ(std::get<std::vector<std::uint64_t>>(table.columns[0].values), wanted);
  EXPECT_TRUE(degrees.degree.empty()); // NOLINT(bugprone-use-after-move): that is the question
}

/// A typed function gives the table of the row `name`. Collective.
template <class Options>
void expect_result_of_row(const char* name, auto function, const Options& options, const AlgorithmOptions& all = {}) {
  SCOPED_TRACE(name);
  core::ThreadTeam team(2);
  const DistributedGraph graph = build(oracle::random_graph(60, 240, true, 1), {.needs = options.needs()});
  const ResultTable typed = function(graph, team, options, {}).table();
  const ResultTable wanted = find_algorithm(name).run(graph, team, all, {}).result;
  EXPECT_EQ(typed.ids, wanted.ids);
  ASSERT_EQ(typed.columns.size(), wanted.columns.size());
  for (std::size_t c = 0; c < typed.columns.size(); ++c) {
    EXPECT_EQ(typed.columns[c].name, wanted.columns[c].name);
    EXPECT_TRUE(typed.columns[c].values == wanted.columns[c].values);
  }
}

TEST(AlgorithmFunctions, HaveTheDefaultsAndColumnsOfTheirRows) {
  const GlobalId source{oracle::random_graph(60, 240, true, 1).vertices.front()};
  expect_result_of_row("pagerank", pagerank, PageRankOptions{});
  expect_result_of_row("ppr", ppr, PprOptions{source}, {.source = source});
  expect_result_of_row("hits", hits, HitsOptions{});
  expect_result_of_row("bc", bc, BcOptions{});
  expect_result_of_row("bfs", bfs, BfsOptions{source}, {.source = source});
  expect_result_of_row("sssp", sssp, SsspOptions{source, true}, {.source = source, .numbers = {{"parents", 1}}});
  expect_result_of_row("diameter", diameter, DiameterOptions{});
  expect_result_of_row("wcc", wcc, WccOptions{});
  expect_result_of_row("scc", scc, SccOptions{});
  expect_result_of_row("cdlp", cdlp, CdlpOptions{});
  expect_result_of_row("louvain", louvain, ModularityOptions{});
  expect_result_of_row("leiden", leiden, ModularityOptions{.resolution = 2}, {.numbers = {{"resolution", 2}}});
  expect_result_of_row("kcore", kcore, KcoreOptions{true}, {.texts = {{"count-mutual", "twice"}}});
  expect_result_of_row("ktruss", ktruss, KtrussOptions{});
  expect_result_of_row("triangles", triangles, TrianglesOptions{});
  expect_result_of_row("lcc", lcc, LccOptions{});
  expect_result_of_row("degree", degree, DegreeOptions{});
  expect_result_of_row("mis", mis, MisOptions{});
  expect_result_of_row("coloring", coloring, ColoringOptions{});
  expect_result_of_row("matching", matching, MatchingOptions{});
  expect_result_of_row("msf", msf, MsfOptions{});
  expect_result_of_row("random-walk", random_walk, RandomWalkOptions{.p = 2}, {.numbers = {{"p", 2}}});
  expect_result_of_row("gcn", gcn, GcnOptions{.sage = true}, {.variant = "sage"});
  expect_result_of_row("aggregate", aggregate, AggregateOptions{});
}

/// Every vertex learns the largest id around it.
struct LargestNeighbour {
  using Value = std::uint64_t;
  using Message = std::uint64_t;
  void compute(Vertex<LargestNeighbour>& vertex, std::span<const Message> messages, Context& context) const {
    if (context.superstep() == 0) vertex.send_to_neighbors(number(vertex.id()));
    for (const Message m : messages) vertex.value() = std::max(vertex.value(), m);
    vertex.vote_to_halt();
  }
};

TEST(OwnAlgorithms, JoinTheTable) {
  static const std::size_t before = [] { // once in a process, however often the test is repeated
    const std::size_t count = algorithms().size();
    add_algorithms({vertex_program<LargestNeighbour>("largest-neighbour", "the largest id around a vertex")});
    return count;
  }();
  ASSERT_EQ(algorithms().size(), before + 1);
  const Algorithm& own = find_algorithm("largest-neighbour");
  core::ThreadTeam team(1);
  const DistributedGraph graph = path_graph(own.needs({}));
  const AlgorithmRun run = own.run(graph, team, {}, {});
  const auto& values = std::get<std::vector<std::uint64_t>>(run.result.columns.at(0).values);
  for (std::size_t i = 0; i < run.result.ids.size(); ++i) {
    const std::uint64_t id = number(run.result.ids[i]);
    EXPECT_EQ(values[i], id == 4 ? 3 : id == 10 ? 9 : id + 1);
  }
  EXPECT_THROW(add_algorithms({vertex_program<LargestNeighbour>("pagerank", "taken")}), core::InputError);
}

} // namespace
} // namespace pregel::testing_support
