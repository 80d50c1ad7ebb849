// The methods that the engine and the kernels choose between hosts: they give the bits of one host, go on from their
// checkpoints elsewhere, and send less.
#include <string>

#include <gtest/gtest.h>

#include "core/random.hpp"
#include "io/builder/graph_plan.hpp"
#include "pregel/detail/io/generators/generators.hpp"
#include "pregel/detail/io/stored/prepared_graph.hpp"
#include "pregel/detail/job/job_checkpoints.hpp"
#include "pregel/formats/reader_testing.hpp"
#include "resumption.hpp"

namespace pregel::testing_support {
namespace {

constexpr const char* kSkewed = "kron:scale=15,weights=int";

/// How a job is spread. With no ranks per host, all share one.
struct Spread {
  int ranks_per_host = 1;
  int threads = 1;
  Use compress = Use::off;
  ArcLayout layout = ArcLayout::automatic;
};
constexpr Spread kOneHost{.ranks_per_host = 0};

DistributedGraph spread_graph(const std::string& spec, const GraphNeeds& needs, Spread spread, bool directed = false,
                              const core::Communicator& comm = world()) {
  core::ThreadTeam team(spread.threads);
  const ExchangeOptions exchange{spread.compress, Use::automatic, Use::automatic, spread.ranks_per_host};
  const BuildOptions options{.directed = directed,
                             .layout = spread.layout,
                             .needs = needs,
                             .distribution = {.hub_threshold = std::nullopt, .exchange = exchange}};
  return build_graph(comm, generate(comm, parse_generator(spec), team), options, team);
}

struct SpreadKernel {
  SpreadKernel(const char* name, std::string generator, bool weights = false, bool is_directed = false)
      : algorithm(find_algorithm(name)), spec(std::move(generator)), directed(is_directed) {
    options.source = GlobalId{0};
    if (algorithm.time.supersteps_an_iteration != 0) options.set(option::kIterations, 6);
    needs = algorithm.needs(options);
    needs.weights = weights;
  }

  [[nodiscard]] RunOutcome run(Spread spread, Checkpointer* checkpointer = nullptr,
                               const core::Communicator& comm = world()) const {
    core::ThreadTeam team(spread.threads);
    RunOptions how;
    how.checkpointer = checkpointer;
    return run_of(algorithm, options)(spread_graph(spec, needs, spread, directed, comm), team, how);
  }

  /// Returns the reports on one host and on a host for each rank.
  std::pair<RunReport, RunReport> expect_bits_of_one_host() const { // NOLINT(modernize-use-nodiscard)
    SCOPED_TRACE(std::string(algorithm.name) + " on " + spec);
    const RunOutcome wanted = run(kOneHost);
    Keeper keeper;
    const RunOutcome apart = run({}, &keeper);
    EXPECT_TRUE(apart.values == wanted.values);
    Keeper resumed(&keeper.states().at(keeper.states().size() / 2));
    EXPECT_TRUE(run({2, 3, Use::on, ArcLayout::segments}, &resumed).values == wanted.values);
    return {wanted.report, apart.report};
  }

  const Algorithm& algorithm;
  std::string spec;
  bool directed;
  AlgorithmOptions options;
  GraphNeeds needs;
};

TEST(AcrossHosts, TheDefaultPartitionKeepsLocality) {
  EXPECT_EQ(spread_graph("road:n=40000", {}, {}).partitioner.kind(), PartitionKind::range);
  EXPECT_EQ(spread_graph("er:n=20000,degree=4", {}, {}).partitioner.kind(), PartitionKind::hash);
  EXPECT_EQ(spread_graph("kron:scale=12", {}, {}).partitioner.kind(), PartitionKind::hash);
}

TEST(AcrossHosts, PageRankSendsFewerValuesOnASkewedGraph) {
  for (const bool weighted_and_directed : {false, true}) {
    const SpreadKernel pagerank("pagerank", kSkewed, weighted_and_directed, weighted_and_directed);
    const auto [together, apart] = pagerank.expect_bits_of_one_host();
    EXPECT_LT(10 * apart.values_sent, 8 * together.values_sent);
    EXPECT_EQ(apart.messages_delivered(), together.messages_delivered());
  }
}

TEST(AcrossHosts, AValueCrossesToAHostOnce) {
  const SpreadKernel pagerank("pagerank", kSkewed);
  const core::Communicator pair = world().split(world().rank() / 2, 0);
  const std::uint64_t alone = pagerank.run({}, nullptr, pair).report.bytes_between_hosts;
  EXPECT_LT(10 * pagerank.run({.ranks_per_host = 2}).report.bytes_between_hosts, 11 * alone);
}

TEST(AcrossHosts, SettledLabelsAreNotSentAgain) {
  const auto [together, apart] = SpreadKernel("cdlp", "kron:scale=12").expect_bits_of_one_host();
  EXPECT_LT(10 * apart.values_sent, 7 * together.values_sent);
}

TEST(AcrossHosts, CoreNumbersTakeFewRounds) {
  const auto [together, apart] = SpreadKernel("kcore", "kron:scale=13").expect_bits_of_one_host();
  EXPECT_LT(2 * apart.rounds, together.rounds);
  for (const char* const spec : {"web:n=10000", "star:n=500", "chain:n=3"})
    SpreadKernel("kcore", spec).expect_bits_of_one_host();
}

TEST(AcrossHosts, SearchesKeepTheirBits) {
  for (const char* const spec :
       {"er:n=40000,degree=8,weights=int", "web:n=20000,weights=real", "road:n=20000,weights=int"}) {
    for (const bool directed : {false, true}) {
      SpreadKernel("bfs", spec, false, directed).expect_bits_of_one_host();
      SpreadKernel("sssp", spec, true, directed).expect_bits_of_one_host();
    }
  }
}

/// The level after the hub's neighbours has most vertices. Top-down, it would follow a third of all arcs.
TEST(AcrossHosts, TheLargeLevelsOfASkewedGraphGoBottomUp) {
  SpreadKernel bfs("bfs", "kron:scale=18");
  const DistributedGraph graph = spread_graph(bfs.spec, bfs.needs, {});
  constexpr unsigned kBitsOfId = 32;
  const std::uint64_t bid = std::uint64_t{graph.degree(0)} << kBitsOfId | number(graph.id_at(0)); // hubs come first
  bfs.options.source = GlobalId{static_cast<std::uint32_t>(core::all_reduce_value(world(), bid, core::Reduce::max))};
  core::ThreadTeam team(1);
  EXPECT_LT(10 * run_of(bfs.algorithm, bfs.options)(graph, team, {}).report.messages_sent(), graph.arc_count);
}

/// With a giant component, with one that leaves much, and with none.
TEST(AcrossHosts, ComponentsAreThoseOfLabelPropagation) {
  for (const char* const spec : {kSkewed, "er:n=30000,edges=36000", "er:n=30000,edges=24000", "records:n=30000"}) {
    const SpreadKernel wcc("wcc", spec);
    SpreadKernel textbook = wcc;
    textbook.options.variant = "textbook";
    EXPECT_TRUE(wcc.run({.threads = 2}).values == textbook.run(kOneHost).values) << spec;
    const RunReport apart = wcc.expect_bits_of_one_host().second;
    if (std::string_view(spec) != kSkewed) continue;
    EXPECT_LT(apart.bytes_sent, spread_graph(spec, wcc.needs, {}).plan.mirrors_everywhere)
        << "less than a byte a mirror";
  }
}

/// A mesh whose vertices are hashed, as they are with shuffled ids.
TEST(AcrossHosts, KernelsDoNotMultiplyTheirWorkWithoutLocality) {
  core::ThreadTeam team(1);
  const auto run = [&](const SpreadKernel& kernel) {
    const BuildOptions options{.directed = false,
                               .partition = PartitionKind::hash,
                               .needs = kernel.needs,
                               .distribution = {.exchange = {.compress = Use::off, .ranks_per_host = 1}}};
    const DistributedGraph graph =
        build_graph(world(), generate(world(), parse_generator(kernel.spec), team), options, team);
    const RunOutcome outcome = run_of(kernel.algorithm, kernel.options)(graph, team, {});
    EXPECT_TRUE(outcome.values == kernel.run(kOneHost).values) << kernel.algorithm.name;
    return std::pair(outcome.report, graph.arc_count);
  };
  constexpr const char* kMesh = "grid:rows=300,cols=300,weights=int";
  const auto [bfs, arcs] = run({"bfs", kMesh});
  EXPECT_LE(bfs.messages_sent(), arcs);
  EXPECT_LT(bfs.rounds, 700U) << "there are 599 levels";
  EXPECT_LT(run({"sssp", kMesh, true}).first.messages_sent(), 2 * arcs);
  EXPECT_LT(run({"wcc", kMesh}).first.bytes_sent, 12 * arcs);
}

/// Compares graphs for PageRank that come from elsewhere with one that was built for it.
class PageRankCut : public testing::Test {
 protected:
  void expect_as_built(const DistributedGraph& graph) {
    EXPECT_EQ(graph.cut.hub_count, built_.graph.cut.hub_count);
    EXPECT_EQ(graph.fingerprint, built_.graph.fingerprint);
    EXPECT_EQ(graph.segments.built(), built_.graph.segments.built());
    const Runner run = run_of(pagerank_.algorithm, pagerank_.options);
    const RunOutcome found = run(graph, team_, {}), wanted = run(built_.graph, team_, {});
    EXPECT_TRUE(found.values == wanted.values);
    EXPECT_EQ(found.report.bytes_sent, wanted.report.bytes_sent);
  }

  core::ThreadTeam team_{1};
  SpreadKernel pagerank_{"pagerank", kSkewed, true};
  LoadedGraph built_{spread_graph(kSkewed, pagerank_.needs, {}), nullptr, "kron"};
  Placement placement_{
      .distribution = {.hub_threshold = std::nullopt, .exchange = {.compress = Use::off, .ranks_per_host = 1}}};
};

TEST_F(PageRankCut, IsMadeOfAWholeGraph) {
  ASSERT_GT(built_.graph.cut.hub_count, 1000U);
  BuildOptions options{.needs = pagerank_.needs};
  placement_.apply_to(options);
  DistributedGraph whole = spread_graph(kSkewed, {.weights = true, .compact = true}, {});
  expect_as_built(detail::cut_copy_of(whole, options, team_).value_or(DistributedGraph()));

  DistributedGraph road = spread_graph("road:n=40000", {.weights = true}, {});
  EXPECT_FALSE(detail::cut_copy_of(road, options, team_).has_value());
  EXPECT_NE(road.reasons.cut.find("would spare few messages"), std::string_view::npos);
}

TEST_F(PageRankCut, IsMadeOfAPreparedGraph) {
  const ScratchDirectory scratch(world());
  (void)save_prepared_graph({spread_graph(kSkewed, needs_of_prepared_graphs(), {}), nullptr, "kron"},
                            scratch.path("graph"));
  const PreparedGraph prepared(world(), prepared_graph_in(world(), scratch.path("graph")));
  ASSERT_TRUE(prepared.serves(pagerank_.needs, placement_));
  expect_as_built(prepared.load(pagerank_.needs, placement_, team_).graph);
}

/// Rank 0 has lost its part, as a spare has none.
TEST_F(PageRankCut, IsStoredWithTheLayout) {
  const ScratchDirectory scratch(world());
  JobCheckpoints checkpoints({.directory = scratch.path("checkpoints"), .every = 1}, {{"algorithm", "pagerank"}});
  checkpoints.prepare(world());
  checkpoints.begin_attempt(world(), 0);
  LoadedGraph before{spread_graph(kSkewed, pagerank_.needs, {}), nullptr, "kron"};
  checkpoints.keep_graph(before);
  const Slot* const arcs = before.graph.in_arcs.entries.data();
  const auto restored = [&](const Placement& placement, DistributedGraph* kept) {
    return checkpoints.load_shared_graph([&](const auto&) { return pagerank_.needs; }, placement, team_, kept)
        .value_or(LoadedGraph())
        .graph;
  };
  checkpoints.begin_attempt(world(), 1);
  const DistributedGraph found = restored(placement_, world().rank() == 0 ? nullptr : &before.graph);
  EXPECT_TRUE(world().rank() == 0 ? found.reasons.cut == "as the checkpoint has it"
                                  : found.in_arcs.entries.data() == arcs);
  expect_as_built(found);
  EXPECT_FALSE(restored({}, nullptr).cut.any()) << "this placement allows no cut";
}

/// Sends from all vertices, from half, from few, and to ids, so that each way of folding meets the cut.
struct Census {
  using Value = std::uint64_t;
  using Message = std::uint64_t;
  static constexpr bool combine_in_any_order = true;
  static Message combine(Message a, Message b) { return a + b; }

  bool throws = false;

  void compute(Vertex<Census>& vertex, std::span<const Message> messages, Context& context) const {
    constexpr std::array<std::uint64_t, 6> kOneIn{1, 1, 2, 300, 300, 1};
    const std::uint64_t id = number(vertex.id());
    const std::uint64_t k = context.superstep();
    if (throws && k == 1 && id == 77) throw GraphError("thrown by a vertex");
    vertex.value() = core::mix64(vertex.value() + id + (messages.empty() ? 1 : messages.front()));
    if (k == 4 && id % 50 == 0) vertex.send(GlobalId{id / 50}, id);
    if (k == kOneIn.size())
      vertex.vote_to_halt();
    else if (vertex.value() % kOneIn.at(k) == 0)
      vertex.send_to_neighbors(vertex.value());
  }
};

TEST(AcrossHosts, AProgramOfTheUserGetsTheCutToo) {
  core::ThreadTeam team(2);
  const RunOutcome wanted = run_of(Census{})(spread_graph(kSkewed, {}, kOneHost), team, {});
  const GraphNeeds needs{.dense = true, .any_order = true, .hubs = HubSplit::by_sender};
  for (const Spread spread : {Spread{1, 2, Use::on}, Spread{2, 2, Use::off, ArcLayout::segments}}) {
    const DistributedGraph graph = spread_graph(kSkewed, needs, spread);
    EXPECT_GT(graph.cut.hub_count, 1000U);
    EXPECT_THROW(run_of(Census{true})(graph, team, {}), core::Error);
    const RunOutcome found = run_of(Census{})(graph, team, {});
    EXPECT_TRUE(found.values == wanted.values);
    EXPECT_EQ(found.report.rounds, found.report.supersteps());
  }
}

} // namespace
} // namespace pregel::testing_support
