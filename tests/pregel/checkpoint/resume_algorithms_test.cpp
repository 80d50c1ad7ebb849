// Every algorithm of the registry, in every variant, interrupted at every superstep; and gone on with from states that
// somebody has made up.
#include <exception>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include "forged_state.hpp"
#include "pregel/formats/reader_testing.hpp"
#include "resumption.hpp"

namespace pregel::testing_support {
namespace {

struct Case {
  std::string name;
  const Algorithm* algorithm;
  AlgorithmOptions options;
  bool use_combiner = true;
  bool looks_ahead = false; ///< the other cases of bfs and sssp are vertex programs
};

/// Every algorithm and variant as it is run by default, so that one that is added later is tested too; and what differs
/// by an option.
std::vector<Case> cases() {
  std::vector<Case> all;
  for (const Algorithm& algorithm : algorithms()) {
    for (const std::string_view variant : algorithm.variant_names()) {
      for (const bool use_combiner : {true, false}) {
        if (!use_combiner && algorithm.variant(variant).by_part) continue; // they have none
        Case next{std::string(algorithm.name) + "_" + std::string(variant), &algorithm, {}, use_combiner};
        if (!use_combiner) next.name += "_no_combiner";
        std::ranges::replace(next.name, '-', '_');
        next.options.variant = variant;
        next.options.set(option::kTolerance, 0.01);
        if (variant == "hyperball") next.options.numbers["error"] = 0.1;
        all.push_back(std::move(next));
      }
    }
  }
  for (const std::string name : {"pagerank", "cdlp"}) {
    all.push_back({name + "_iterations", &find_algorithm(name), {}});
    all.back().options.set(option::kIterations, 5);
  }
  Case parents{"bfs_parents", &find_algorithm("bfs"), {}};
  parents.options.set(option::kParents, true);
  all.push_back({"bfs_parents_ahead", parents.algorithm, parents.options, true, true});
  all.push_back(std::move(parents));
  all.push_back({"bfs_ahead", &find_algorithm("bfs"), {}, true, true});
  all.push_back({"sssp_ahead", &find_algorithm("sssp"), {}, true, true});
  all.push_back({"bc_passes", &find_algorithm("bc"), {}});
  return all;
}

const std::vector<oracle::NamedGraph>& graphs() {
  static const std::vector<oracle::NamedGraph> all = [] {
    const std::set<std::string> names{"no_vertices", "isolated_vertices", "repeated_edges",
                                      "star",        "huge_ids",          "cycle_with_tails"};
    std::vector<oracle::NamedGraph> selected;
    for (const oracle::NamedGraph& named : selected_graphs())
      if (names.contains(named.name)) selected.push_back({named.name, oracle::with_weights(named.graph, 5)});
    selected.push_back({"random", oracle::with_weights(oracle::random_graph(120, 400, false, 21), 22)});
    return selected;
  }();
  return all;
}

/// Every vertex twice, on the left and on the right, with edges from left to right.
oracle::Graph two_sided(const oracle::Graph& graph) {
  oracle::Graph sides;
  const auto doubled = [&](oracle::Id id) { return 2 * position(graph, id); };
  for (const auto& [u, v] : graph.edges) sides.edges.push_back({doubled(u), doubled(v) + 1});
  for (const oracle::Id id : graph.vertices) sides.vertices.push_back(doubled(id));
  sides.weights = graph.weights;
  oracle::normalise(sides);
  return sides;
}

/// The run with a limit on supersteps.
Runner limited(const Runner& run, std::uint64_t supersteps) {
  return [run, supersteps](const DistributedGraph& g, core::ThreadTeam& team, RunOptions options) {
    options.max_supersteps = std::min(options.max_supersteps, supersteps);
    return run(g, team, options);
  };
}

/// A case on a graph.
struct Job {
  oracle::Graph graph;
  AlgorithmOptions options;
  GraphNeeds needs;
  Runner run;
};

Job job_of(const Case& c, const oracle::Graph& listed) {
  Job job{c.name.starts_with("matching_textbook") ? two_sided(listed) : listed, c.options, {}, {}};
  if (c.algorithm->name == "toposort") job.graph.directed = true;
  const std::vector<oracle::Id>& vertices = job.graph.vertices;
  if (c.algorithm->name == "eigenvector" && !vertices.empty()) { // which needs a cycle
    job.graph.edges.push_back({vertices.front(), vertices.front()});
    job.graph.weights.resize(job.graph.edges.size(), 3);
  }
  if (c.algorithm->needs_source() && !vertices.empty()) job.options.source = GlobalId{vertices.front()};
  if (c.algorithm->takes_sources() && !vertices.empty())
    job.options.sources = {GlobalId{vertices.front()}, GlobalId{vertices.back()}};
  if (c.algorithm->name == "bc" && c.name != "bc_passes" && !vertices.empty()) job.options.sources.resize(1);
  for (std::size_t i = 0; i < vertices.size(); ++i)
    if (world().rank() == 0) job.options.start_values.emplace_back(GlobalId{vertices[i]}, 0.1 * static_cast<double>(i));
  job.needs = c.algorithm->needs(job.options);
  job.needs.weights = c.algorithm->reads.weights && (c.algorithm->name != "bc" || c.name == "bc_passes");
  job.run = run_of(*c.algorithm, job.options);
  const bool has_two_methods =
      c.name == "bfs_standard" || c.name == "bfs_parents" || c.name == "sssp_standard" || c.name == "bc_standard";
  if (has_two_methods) job.run = limited(job.run, 100'000);
  return job;
}

class ResumedAlgorithms : public testing::TestWithParam<Case> {};

INSTANTIATE_TEST_SUITE_P(All, ResumedAlgorithms, testing::ValuesIn(cases()),
                         [](const auto& instance) { return instance.param.name; });

TEST_P(ResumedAlgorithms, FromEverySuperstep) {
  const Case& c = GetParam();
  const bool by_part = c.algorithm->variant(c.options.variant).by_part || c.name == "bc_passes" || c.looks_ahead ||
                       c.name.starts_with("cdlp_standard");
  std::size_t longest = 0;
  for (const auto& [name, listed] : graphs()) {
    if (listed.vertices.empty() && (c.algorithm->needs_source() || c.name.starts_with("bc_standard"))) continue;
    SCOPED_TRACE(name);
    const Job job = job_of(c, listed);
    const Runner run = c.options.variant == "local-halt" ? limited(job.run, 8) : job.run;
    longest = std::max(
        longest,
        expect_resumable(run, job.graph, {.needs = job.needs, .use_combiner = c.use_combiner, .by_part = by_part}));
  }
  EXPECT_GE(longest, by_part && world().size() == 1 ? 1U : 2U); // one rank has all of the graph
}

/// With the tolerance of the cases above, that method ends at once.
TEST(ResumedHits, FromEverySuperstepOfLanczosMethod) {
  const Job job = job_of({"hits", &find_algorithm("hits"), {}}, oracle::random_graph(40, 50, true, 1));
  EXPECT_GT(expect_resumable(job.run, job.graph, {.needs = job.needs}), 30U);
}

/// Whatever a state says, the run ends or an exception says why not. Each rank tries states of its own.
TEST_P(ResumedAlgorithms, FromForgedStates) {
  constexpr std::uint64_t kSupersteps = 40;
  const core::Communicator alone = world().split(world().rank(), 0);
  const Job job = job_of(GetParam(), graphs().back().graph);
  BuildOptions build_options;
  build_options.needs = job.needs;
  const DistributedGraph graph = build(job.graph, build_options, alone);
  const Runner run = GetParam().looks_ahead ? job.run : limited(job.run, kSupersteps);
  core::ThreadTeam team(1);
  RunOptions options;
  options.use_combiner = GetParam().use_combiner;
  Keeper keeper;
  options.checkpointer = &keeper;
  (void)run(graph, team, options);

  const FuzzBudget budget(alone, 20);
  std::uint64_t round = 0, refused = 0;
  for (; budget.allows(round); ++round) {
    core::CounterRandom random(51 + static_cast<std::uint64_t>(world().rank()), round);
    const KeptState forged = forge(keeper.states()[random.below(keeper.states().size())], random);
    Keeper restorer(&forged);
    options.checkpointer = &restorer;
    try {
      (void)run(graph, team, options);
    } catch (const std::exception&) {
      ++refused;
    }
  }
  EXPECT_GT(refused, 0U);
}

} // namespace
} // namespace pregel::testing_support
