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
#include <map>
#include <optional>
#include <string>

#include "edge_weights.hpp"
#include "kernel_support.hpp"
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

GraphNeeds rank_needs(const AlgorithmOptions& options) {
  const bool standard = options.variant == "standard";
  // In the standard variant every vertex sends in every superstep: PULL will do.
  return {.push = !standard,
          .dense = true,
          .any_order = standard,
          .hubs = standard ? HubSplit::by_sender : HubSplit::by_block,
          .compact = options.traits.may_be_compact};
}

std::vector<Parameter> rank_parameters() {
  Parameter precision = option::kPrecision;
  precision.variant = "standard";
  return {option::kDamping,
          option::kTolerance.with_help(
              "stop when every vertex changes by less than this (default: 1e-9, or 0.001/n with n > 1e6 vertices)"),
          option::kIterations, precision};
}

} // namespace

static AlgorithmRun run_variant(const DistributedGraph& graph, core::ThreadTeam& team, const AlgorithmOptions& options,
                                const RunOptions& asked, Seeds seeds) {
  const double damping = options[option::kDamping],
               tolerance = rank_tolerance(options[option::kTolerance], graph.vertex_count);
  const RunOptions run_options =
      options.given(option::kIterations) ? asked : with_end(asked, updates_until(damping, tolerance) + 1);
  if (options.variant == "textbook" || options.variant == "local-halt") {
    TextbookPageRank program{damping, {damping, options[option::kTolerance], graph.vertex_count}, {}};
    if (options.variant == "local-halt") program.own_tolerance = tolerance;
    return run_for("rank", graph, team, program, run_options);
  }
  if (options[option::kPrecision] == "float") return rank_vertices<float>(graph, team, options, run_options, seeds);
  return rank_vertices<double>(graph, team, options, run_options, seeds);
}

/// Where the surfer jumps to, and with which probability. Collective.
static std::vector<std::pair<GlobalId, double>> seeds_of(const DistributedGraph& graph,
                                                         const AlgorithmOptions& options) {
  if (!has_set_of_sources(options)) return {{options.source.value_or(kNoVertex), 1.0}};
  std::map<GlobalId, double> seeds;
  for (const GlobalId source : options.sources) seeds[source] = options.start_values.empty() ? 1 : 0;
  for (const auto& [source, weight] : options.start_values) seeds[source] += weight;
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
  return probabilities;
}

static AlgorithmRun run_pagerank(const DistributedGraph& graph, core::ThreadTeam& team, const AlgorithmOptions& options,
                                 const RunOptions& run_options) {
  return run_variant(graph, team, options, run_options, {});
}

static AlgorithmRun run_ppr(const DistributedGraph& graph, core::ThreadTeam& team, const AlgorithmOptions& options,
                            const RunOptions& run_options) {
  return run_variant(graph, team, options, run_options, seeds_of(graph, options));
}

Algorithm pagerank_algorithm() {
  return {
      .name = "pagerank",
      .summary = "PageRank centrality",
      .variants = {Variant{},
                   {.name = "textbook", .help = "ignores dangling vertices", .lacks = {"weighted"}},
                   {.name = "local-halt", .help = "is a deliberately wrong counter-example", .lacks = {"weighted"}}},
      .parameters = rank_parameters(),
      .reads = {.weights = true},
      .capabilities = {.combines = true,
                       .async_form = std::make_shared<AsyncForm>(pagerank_form()),
                       .incremental_form = &kIncrementalPagerank},
      .meaning = {.accuracy = Accuracy::iterated, .counts_repeats = true},
      .time = {.supersteps_an_iteration = 1},
      .needs = rank_needs,
      .run = run_pagerank};
}

Algorithm ppr_algorithm() {
  std::vector<Parameter> parameters = rank_parameters();
  parameters.push_back(option::kSourcesAs.with_help("one run from all sources, or a column or a run for each"));
  return {.name = "ppr",
          .summary = "personalised PageRank with respect to the source",
          .parameters = std::move(parameters),
          .reads = {.sources = SourceUse::one, .weights = true},
          .capabilities = {.combines = true, .async_form = std::make_shared<AsyncForm>(ppr_form())},
          .meaning = {.accuracy = Accuracy::iterated, .counts_repeats = true},
          .time = {.supersteps_an_iteration = 1},
          .needs = rank_needs,
          .memory = memory_of_source_columns,
          .run = with_source_columns(run_ppr, {"rank", std::vector<double>()})};
}

} // namespace pregel
