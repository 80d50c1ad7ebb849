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
//
// In personalised PageRank the surfer always jumps to the source, where all mass starts (Haveliwala, "Topic-sensitive
// PageRank", WWW 2002).
#include <cmath>
#include <cstdint>
#include <optional>
#include <string>

#include "edge_weights.hpp"
#include "kernel_support.hpp"
#include "pregel/algorithms/many_sources.hpp"
#include "pregel/error.hpp"
#include "rank_program.hpp"
#include "source_sets.hpp"

namespace pregel {
namespace {

/// Both variants: they differ only in when a vertex halts.
struct TextbookPageRank {
  static constexpr bool kUntuned = true;
  using Value = double;
  using Message = double;
  static Message combine(Message a, Message b) { return a + b; }

  double damping;
  RankConvergence convergence;
  std::optional<double> own_tolerance; ///< local-halt
  MaxAggregator<double> max_delta{};
  SumAggregator<double> rank_sum{};

  void declare(AggregatorRegistry& registry) {
    if (own_tolerance) rank_sum = registry.sum<double>("rank_sum");
    if (!own_tolerance) max_delta = registry.max<double>("max_delta");
  }
  void compute(Vertex<TextbookPageRank>& vertex, std::span<const Message> messages, Context& context) const {
    const auto n = static_cast<double>(context.vertex_count());
    const bool begins = context.superstep() == 0;
    const double sum = std::accumulate(messages.begin(), messages.end(), 0.0);
    const double updated = begins ? 1.0 / n : (1.0 - damping) / n + damping * sum;
    const double change = std::abs(updated - std::exchange(vertex.value(), updated));
    if (own_tolerance) {
      context.aggregate(rank_sum, updated);
      if (!begins && change <= *own_tolerance) return vertex.vote_to_halt();
    } else if (!begins) {
      context.aggregate(max_delta, change);
      if (convergence.is_reached(context.aggregated(max_delta).value_or(1.0), context.superstep()))
        return vertex.vote_to_halt();
    }
    if (vertex.degree() != 0) vertex.send_to_neighbors(updated / vertex.degree());
  }
};

PageRankOptions pagerank_options(const AlgorithmOptions& all) {
  const PageRankVariant variant = all.variant == "textbook"     ? PageRankVariant::textbook
                                  : all.variant == "local-halt" ? PageRankVariant::local_halt
                                                                : PageRankVariant::standard;
  return {all.damping, all.iterations, all.tolerance, variant, all.names, all.single_precision};
}

PprOptions ppr_options(const AlgorithmOptions& all) {
  return {all.source.value_or(kNoVertex), all.damping, all.iterations, all.tolerance, all.names, all.single_precision};
}

GraphNeeds compact_rank_needs(const AlgorithmOptions& all) {
  GraphNeeds needs = pagerank_options(all).needs();
  needs.weights = false; // a graph has them if its source does
  needs.compact = true;
  return needs;
}

std::vector<Parameter> rank_parameters() {
  return {with_member_default({"damping", &AlgorithmOptions::damping, "probability of following an edge", 0, 1}),
          {"tolerance", &AlgorithmOptions::tolerance,
           "stop when every vertex changes by less than this (default: 1e-9, or 0.001/n with n > 1e6 vertices)"},
          iterations_parameter("number of iterations, instead of --tolerance"),
          precision_parameter("standard")};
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

static PageRankResult run_variant(const DistributedGraph& graph, core::ThreadTeam& team, const PageRankOptions& options,
                                  const RunOptions& asked, Seeds seeds) {
  const double tolerance = rank_tolerance(options.tolerance, graph.vertex_count);
  const RunOptions run_options =
      options.iterations ? asked : with_end(asked, updates_until(options.damping, tolerance) + 1);
  if (options.variant != PageRankVariant::standard) {
    TextbookPageRank program{options.damping, {options.damping, options.tolerance, graph.vertex_count}, {}};
    if (options.variant == PageRankVariant::local_halt) program.own_tolerance = tolerance;
    return run_for(&PageRankResult::rank, graph, team, program, run_options);
  }
  if (options.single_precision) return rank_vertices<float>(graph, team, options, run_options, seeds);
  return rank_vertices<double>(graph, team, options, run_options, seeds);
}

PageRankResult pagerank(const DistributedGraph& graph, core::ThreadTeam& team, const PageRankOptions& options,
                        const RunOptions& run_options) {
  return run_variant(graph, team, options, run_options, {});
}

GraphNeeds PprOptions::needs() const {
  return PageRankOptions{}.needs();
}

static PageRankResult rank_from_seeds(const DistributedGraph& graph, core::ThreadTeam& team, Seeds seeds,
                                      const PprOptions& options, const RunOptions& run_options) {
  const PageRankOptions ranks{options.damping,           options.iterations, options.tolerance,
                              PageRankVariant::standard, options.names,      options.single_precision};
  return run_variant(graph, team, ranks, run_options, seeds);
}

PageRankResult ppr(const DistributedGraph& graph, core::ThreadTeam& team, const PprOptions& options,
                   const RunOptions& run_options) {
  const std::pair seed{options.source, 1.0};
  return rank_from_seeds(graph, team, {&seed, 1}, options, run_options);
}

PageRankResult ppr_from_seeds(const DistributedGraph& graph, core::ThreadTeam& team,
                              const std::map<GlobalId, double>& seeds, const PprOptions& options,
                              const RunOptions& run_options) {
  double total = 0;
  std::uint64_t owned = 0;
  for (const auto& [seed, weight] : seeds) {
    if (!(weight >= 0))
      refuse_on_all_ranks("the weight of the seed " + word_for(graph, options.names, seed) + " is negative or missing");
    total += weight;
    owned += graph.find(seed) ? 1U : 0U;
  }
  if (!(total > 0 && std::isfinite(total)))
    refuse_on_all_ranks("the weights of the seeds must have a positive, finite sum");
  if (core::all_reduce_value(*graph.comm, owned, core::Reduce::sum) != seeds.size())
    refuse_on_all_ranks("a seed is no vertex of the graph");
  std::vector<std::pair<GlobalId, double>> probabilities(seeds.begin(), seeds.end());
  for (auto& seed : probabilities) seed.second /= total;
  return rank_from_seeds(graph, team, probabilities, options, run_options);
}

Algorithm pagerank_algorithm() {
  return entry_of(
      {.name = "pagerank",
       .summary = "PageRank centrality",
       .variants = {"standard", "textbook", "local-halt"},
       .reads_weights = true,
       .unweighted_variants = {"textbook", "local-halt"},
       .supersteps_an_iteration = 1,
       .combines = true,
       .parameters = rank_parameters(),
       .variant_help = "textbook ignores dangling vertices, local-halt is a deliberately wrong counter-example",
       .async_form = pagerank_form,
       .incremental_form = &kIncrementalPagerank,
       .compact_needs = compact_rank_needs},
      pagerank, pagerank_options);
}

Algorithm ppr_algorithm() {
  Algorithm entry = entry_of({.name = "ppr",
                              .summary = "personalised PageRank with respect to the source",
                              .needs_source = true,
                              .reads_weights = true,
                              .supersteps_an_iteration = 1,
                              .combines = true,
                              .parameters = rank_parameters(),
                              .async_form = ppr_form,
                              .compact_needs = compact_rank_needs},
                             ppr, ppr_options);
  entry.run = [single = entry.run](const DistributedGraph& graph, core::ThreadTeam& team, const AlgorithmOptions& all,
                                   const RunOptions& run_options) {
    if (detail::sources_as(all) != detail::SourcesAs::set) return single(graph, team, all, run_options);
    std::map<GlobalId, double> seeds;
    for (const GlobalId source : all.sources) seeds[source] = all.start_values.empty() ? 1 : 0;
    for (const auto& [source, weight] : all.start_values) seeds[source] += weight;
    PageRankResult result = ppr_from_seeds(graph, team, seeds, ppr_options(all), run_options);
    AlgorithmRun run{std::move(result.report), {}};
    run.result = std::move(result).table();
    return run;
  };
  return with_source_columns(std::move(entry),
                             "one run per source (runs), one run from all sources with optional weights (set), or one "
                             "result column per source (columns)",
                             {"rank", std::vector<double>()});
}

} // namespace pregel
