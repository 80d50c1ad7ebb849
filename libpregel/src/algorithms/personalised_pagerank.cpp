// Personalised PageRank: how often a surfer is at a vertex who follows a random out-edge with probability d and else
// returns to the source (Page, Brin, Motwani, Winograd, "The PageRank citation ranking", 1999, section 6; Haveliwala,
// "Topic-sensitive PageRank", WWW 2002). From a vertex without out-edges he returns too. All mass starts at the source:
//
//   value = d (sum of value/outdegree over in-neighbours), and at the source also 1-d + d (mass of dangling vertices)
//
// The dangling mass is an exact sum, so the bits do not depend on the partition. Ends after --iterations updates, or
// when the largest change of any vertex falls below --tolerance. Its program is in rank_program.hpp.
#include <cmath>
#include <cstdint>
#include <numeric>
#include <string>

#include "edge_weights.hpp"
#include "kernel_support.hpp"

namespace pregel {
namespace {

PprOptions ppr_options(const AlgorithmOptions& all) {
  return {all.source.value_or(kNoVertex), all.damping, all.iterations, all.tolerance, all.names, all.single_precision};
}

} // namespace

GraphNeeds PprOptions::needs() const {
  return {.weights = true, .push = false, .dense = true, .any_order = true, .hubs = HubSplit::by_sender};
}

PageRankResult ppr(const DistributedGraph& graph, core::ThreadTeam& team, const PprOptions& options,
                   const RunOptions& asked) {
  const double tolerance = rank_tolerance(options.tolerance, graph.vertex_count);
  const RunOptions run_options =
      options.iterations ? asked : with_end(asked, updates_until(options.damping, tolerance) + 1);
  const PageRankOptions ranks{.damping = options.damping,
                              .iterations = options.iterations,
                              .tolerance = options.tolerance,
                              .names = options.names};
  if (options.single_precision) return rank_vertices<float>(graph, team, ranks, run_options, options.source);
  return rank_vertices<double>(graph, team, ranks, run_options, options.source);
}

Algorithm ppr_algorithm() {
  return entry_of({.name = "ppr",
                   .summary = "personalised PageRank with respect to the source",
                   .options = {"damping", "tolerance", "iterations", "precision"},
                   .needs_source = true,
                   .reads_weights = true,
                   .supersteps_an_iteration = 1,
                   .combines = true},
                  ppr, ppr_options);
}

} // namespace pregel
