// PageRank: the stationary distribution of a surfer who follows a random out-edge with probability d and jumps to a
// random vertex otherwise (Page, Brin, Motwani, Winograd, "The PageRank citation ranking", 1999; as a vertex program:
// Malewicz et al., "Pregel", SIGMOD 2010, section 5.1).
//
// - standard: value = (1-d)/n + d (sum of value/outdegree over in-neighbours + mass of dangling vertices / n). The
//   dangling mass is an exact sum, so the bits do not depend on the partition. Ends after --iterations updates, or when
//   the largest change of any vertex falls below --tolerance. Its program is in rank_program.hpp.
// - textbook: no dangling mass. Superstep 0 sends; a vertex halts in the superstep in which it READS a global largest
//   change below the tolerance; it still updates in that superstep.
// - local-halt: WRONG, kept as a counter-example. A vertex sends only while its OWN change exceeds the tolerance;
//   a vertex that stops sending takes its rank out of its neighbours' sums, they change, and the sum of all ranks
//   drifts away from 1.
#include <cmath>
#include <cstdint>
#include <optional>
#include <string>

#include "edge_weights.hpp"
#include "kernel_support.hpp"
#include "pregel/error.hpp"
#include "rank_convergence.hpp"

namespace pregel {
namespace {

/// Start value, shared by the variants.
[[nodiscard]] double uniform_rank(const Context& context) {
  return 1.0 / static_cast<double>(context.vertex_count());
}

struct TextbookPageRank {
  using Value = double;
  using Message = double;
  static Message combine(Message a, Message b) { return a + b; }

  double damping;
  RankConvergence convergence;
  MaxAggregator<double> max_delta{};

  void declare(AggregatorRegistry& registry) { max_delta = registry.max<double>("max_delta"); }
  void compute(Vertex<TextbookPageRank>& vertex, std::span<const Message> messages, Context& context) const {
    if (context.superstep() == 0) {
      vertex.value() = uniform_rank(context);
    } else {
      double sum = 0;
      for (const Message m : messages) sum += m;
      const double updated = (1.0 - damping) / static_cast<double>(context.vertex_count()) + damping * sum;
      context.aggregate(max_delta, std::abs(updated - vertex.value()));
      vertex.value() = updated;
      if (convergence.is_reached(context.aggregated(max_delta).value_or(1.0), context.superstep()))
        return vertex.vote_to_halt();
    }
    if (vertex.degree() != 0) vertex.send_to_neighbors(vertex.value() / vertex.degree());
  }
};

struct LocalHaltPageRank {
  using Value = double;
  using Message = double;
  static Message combine(Message a, Message b) { return a + b; }

  double damping;
  double tolerance;
  SumAggregator<double> rank_sum{};

  void declare(AggregatorRegistry& registry) { rank_sum = registry.sum<double>("rank_sum"); }
  void compute(Vertex<LocalHaltPageRank>& vertex, std::span<const Message> messages, Context& context) const {
    bool changed = true;
    if (context.superstep() == 0) {
      vertex.value() = uniform_rank(context);
    } else {
      double sum = 0;
      for (const Message m : messages) sum += m;
      const double updated = (1.0 - damping) / static_cast<double>(context.vertex_count()) + damping * sum;
      changed = std::abs(updated - vertex.value()) > tolerance;
      vertex.value() = updated;
    }
    context.aggregate(rank_sum, vertex.value());
    if (!changed) return vertex.vote_to_halt();
    if (vertex.degree() != 0) vertex.send_to_neighbors(vertex.value() / vertex.degree());
  }
};

PageRankOptions pagerank_options(const AlgorithmOptions& all) {
  const PageRankVariant variant = all.variant == "textbook"     ? PageRankVariant::textbook
                                  : all.variant == "local-halt" ? PageRankVariant::local_halt
                                                                : PageRankVariant::standard;
  return {all.damping, all.iterations, all.tolerance, variant, all.names, all.single_precision};
}

} // namespace

GraphNeeds PageRankOptions::needs() const {
  const bool standard = variant == PageRankVariant::standard;
  // In the standard variant every vertex sends in every superstep: PULL will do.
  return {.weights = standard,
          .push = !standard,
          .dense = true,
          .any_order = standard,
          .hubs = standard ? HubSplit::by_sender : HubSplit::by_block};
}

ResultTable PageRankResult::table() && {
  return table_of(std::move(ids), NamedColumn{"rank", std::move(rank)});
}

PageRankResult pagerank(const DistributedGraph& graph, core::ThreadTeam& team, const PageRankOptions& options,
                        const RunOptions& asked) {
  const double tolerance = rank_tolerance(options.tolerance, graph.vertex_count);
  const RunOptions run_options =
      options.iterations ? asked : with_end(asked, updates_until(options.damping, tolerance) + 1);
  const auto take = [&](PageRankResult& result, std::span<const double> ranks) { result.rank = rows(graph, ranks); };
  const auto run = [&](auto program) {
    return run_program<PageRankResult>(graph, team, std::move(program), run_options, take);
  };
  switch (options.variant) {
    case PageRankVariant::textbook:
      return run(TextbookPageRank{options.damping, {options.damping, options.tolerance, graph.vertex_count}});
    case PageRankVariant::local_halt: return run(LocalHaltPageRank{options.damping, tolerance});
    case PageRankVariant::standard: break;
  }
  if (options.single_precision) return rank_vertices<float>(graph, team, options, run_options, std::nullopt);
  return rank_vertices<double>(graph, team, options, run_options, std::nullopt);
}

Algorithm pagerank_algorithm() {
  return entry_of({.name = "pagerank",
                   .summary = "PageRank centrality",
                   .variants = {"standard", "textbook", "local-halt"},
                   .options = {"damping", "tolerance", "iterations", "precision"},
                   .reads_weights = true,
                   .unweighted_variants = {"textbook", "local-halt"},
                   .supersteps_an_iteration = 1,
                   .combines = true},
                  pagerank, pagerank_options);
}

} // namespace pregel
