// Katz centrality: the walks that end in a vertex, where one of k edges counts alpha^k times the product of its weights
// (Katz, "A new status index derived from sociometric analysis", Psychometrika 18, 1953). As in NetworkX the empty walk
// counts too, and the scores are scaled to length 1. Superstep k adds the walks of k edges.
//
// The sum converges if alpha is below 1 over the largest eigenvalue. No eigenvalue exceeds the largest sum of the weights
// into a vertex, so the default alpha is safe.
#include <cmath>

#include <fmt/format.h>

#include "algorithms/edge_weights.hpp"
#include "algorithms/kernel_support.hpp"
#include "pregel/engine/serialization.hpp"

namespace pregel {
namespace {

constexpr KernelOption<double> kKatzAlpha{
    .name = "alpha",
    .help = "attenuation factor per edge of a walk (default: 0.1, or less if needed to guarantee convergence)"};

struct Katz {
  using Value = double;
  using Message = double; // the walks of this superstep's length
  static constexpr bool always_active = true;
  static Message combine(Message a, Message b) { return a + b; }
  static Message neutral() { return 0; }
  static Message along(Message walks, double weight) { return walks * weight; }

  double alpha, tolerance;
  std::optional<std::uint64_t> iterations;
  MaxAggregator<double> change{}, largest{};

  void declare(AggregatorRegistry& registry) {
    change = registry.max<double>("max_delta");
    largest = registry.max<double>("");
  }
  void compute(Vertex<Katz>& vertex, std::span<const Message> messages, Context& context) const {
    double sum = 0;
    for (const Message message : messages) sum += message;
    const double walks = context.superstep() == 0 ? 1 : alpha * sum;
    vertex.value() += walks;
    context.aggregate(change, walks / vertex.value());
    context.aggregate(largest, walks);
    vertex.send_to_neighbors(walks);
  }
  bool compute_arrays(VertexArrays<Katz> vertices, Context& context) const {
    if (context.superstep() == 0) return false;
    double most_change = 0, most_walks = 0;
    for (std::size_t i = 0; i < vertices.values.size(); ++i) {
      const double walks = vertices.sent[i] = alpha * vertices.folded[i];
      most_change = std::max(most_change, walks / (vertices.values[i] += walks));
      most_walks = std::max(most_walks, walks);
    }
    context.aggregate(change, most_change);
    context.aggregate(largest, most_walks);
    return true;
  }
  void master(MasterContext& context) const {
    if (const double most = context.aggregated(largest).value_or(0); !(most < 1e100)) {
      const double growth = std::pow(std::min(most, 1e308), 1 / static_cast<double>(context.superstep()));
      refuse_on_all_ranks(
          fmt::format("katz does not converge: {} {} must be below 1 over the largest eigenvalue, about {:.2g}",
                      core::option_name("alpha"), alpha, alpha / growth));
    }
    if (iterations ? context.superstep() >= *iterations : context.aggregated(change).value_or(0) < tolerance)
      context.halt();
  }
};

double safe_alpha(const DistributedGraph& graph) {
  double most = 0;
  for (std::uint32_t v = 0; v < graph.local_count; ++v) {
    const Rows<Slot>& arcs = graph.in_arcs;
    double sum = graph.weighted ? 0 : static_cast<double>(arcs.length(v));
    for (std::uint64_t a = arcs.offsets[v]; graph.weighted && a < arcs.offsets[v + std::size_t{1}]; ++a)
      sum += arcs.weights[a];
    most = std::max(most, sum);
  }
  most = core::all_reduce_value(*graph.comm, most, core::Reduce::max);
  if (std::isinf(most)) refuse_on_all_ranks("katz: a sum of weights is too large for a double");
  return most <= 9 ? 0.1 : 0.9 / most;
}

AlgorithmRun run_katz(const DistributedGraph& graph, core::ThreadTeam& team, const AlgorithmOptions& options,
                      const RunOptions& asked) {
  require_non_negative_weights(graph, options.names, "Katz centrality needs");
  const double alpha = options.given(kKatzAlpha).value_or(safe_alpha(graph));
  const std::optional<std::uint64_t> iterations = options.given(option::kIterations);
  AlgorithmRun run = run_for("centrality", graph, team, Katz{alpha, options[option::kTolerance], iterations},
                             iterations ? asked : with_end(asked, kMostUpdates + 1));
  scale_to_length_one(graph, std::get<std::vector<double>>(run.result.columns[0].values));
  run.report.aggregates.emplace_back("alpha", alpha);
  return run;
}

} // namespace

Algorithm katz_algorithm() {
  return {.name = "katz",
          .summary = "Katz centrality",
          .parameters = {kKatzAlpha,
                         option::kTolerance.with_help(
                             "stop when every vertex grows by less than this fraction of its value"),
                         option::kIterations},
          .reads = {.weights = true},
          .capabilities = {.combines = true},
          .meaning = {.accuracy = Accuracy::iterated, .counts_repeats = true},
          .time = {.supersteps_an_iteration = 1},
          .needs = always(GraphNeeds{.push = false, .dense = true}),
          .run = run_katz};
}

} // namespace pregel
