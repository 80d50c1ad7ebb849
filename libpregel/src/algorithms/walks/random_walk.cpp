// A random walk from every vertex with the bias of node2vec (Grover, Leskovec, "node2vec: Scalable feature learning for
// networks", KDD 2016): a walker that came from t to v goes on to an out-neighbour x of v with a weight of
//   1/p   if x is t (back),
//   1     if there is an edge from t to x (near),
//   1/q   otherwise (away).
// times the weight of the edge. A repeated edge counts as often as it is listed. A walk ends early where no edge of a
// positive weight leads out.
//
// A candidate is drawn by the weights of the edges alone, and taken with a probability proportional to its
// bias, else drawn again (rejection, as in Yang et al., "KnightKing", SOSP 2019): no list of neighbours ever travels.
// Only where near or away matters for the draw at hand, the rank of t is asked whether an edge leads from there to x.
//
// Draws are a function of (seed, start, step, trial), so that walks depend on neither ranks nor threads. Every step is
// reported to the rank of the start, which keeps its walk. How walkers move: walk_program.hpp.
#include <cstdint>
#include <string>

#include "algorithms/edge_weights.hpp"
#include "algorithms/kernel_support.hpp"
#include "walk_program.hpp"

namespace pregel {
namespace {

constexpr KernelOption<std::uint64_t> kWalkSteps{.name = "iterations", .default_value = 10, .help = "the walk length"};

MemoryUse walk_memory(const AlgorithmOptions& options, const GraphShare& share) {
  const double walkers = std::min(6e6 * share.threads, 600 * share.vertices); // that the threads move
  const auto steps = static_cast<double>(options[kWalkSteps]);
  return {.per_vertex = 16 * steps, .further = walkers, .message_words = 2, .columns = steps};
}

} // namespace

static AlgorithmRun run_walks(const DistributedGraph& graph, core::ThreadTeam& team, const AlgorithmOptions& options,
                              const RunOptions& run_options) {
  const bool weighted = !options.traits.ignores_weights && graph.weighted;
  if (weighted) require_non_negative_weights(graph, nullptr, "walks need");
  const detail::WalkBias bias{1 / options[option::kReturnBias], 1 / options[option::kInOutBias]};
  WalkProgram program(graph, team.size(), {run_options.seed, options[kWalkSteps], bias, weighted});
  AlgorithmRun run{run_part_program(program, graph, team, run_options), table_of(ids_ascending(graph))};
  std::vector<NamedColumn>& columns = run.result.columns;
  for (std::vector<GlobalId>& step : std::move(program).take_steps())
    columns.push_back({"step_" + std::to_string(columns.size() + 1), std::move(step)});
  return run;
}

Algorithm random_walk_algorithm() {
  return {.name = "random-walk",
          .summary = "a random walk from every vertex, uniform or biased as in node2vec",
          .variants = {{.by_part = true}},
          .parameters = {kWalkSteps, option::kReturnBias, option::kInOutBias},
          .reads = {.weights = true, .seed = true},
          .capabilities = {.lacks = {"relay-exchange"}},
          .meaning = {.result = ResultKind::walks, .accuracy = Accuracy::random, .counts_repeats = true},
          .needs = always(GraphNeeds{.push = false, .out_edges = true}),
          .memory = walk_memory,
          .run = run_walks,
          .state_version = 2};
}

} // namespace pregel
