// Single-source shortest paths with non-negative weights: every vertex keeps its best known distance and informs its
// neighbours when it improves; an arc adds its weight to what passes along it (Bellman-Ford by messages; Malewicz et
// al., "Pregel", SIGMOD 2010, section 5.3). The result is the smallest sum over all paths, whatever the order of
// relaxations, because min ignores order and each path's sum is added from the source outwards.
//
// - standard: a vertex passes a distance on only when no smaller one is left, up to a step delta (Meyer, Sanders,
//   "Delta-stepping: a parallelizable shortest path algorithm", J. Algorithms, 2003). By default this is a search that
//   looks ahead (search/search_program.hpp), and not the vertex program.
// - textbook: a vertex that improved stays active for one more superstep; aggregates how many vertices are reachable
//
// With parents a second phase follows when no distance improves any more. An arc is tight if the distance of its sender
// and its weight make the distance of its receiver. A wave from the source runs along tight arcs alone; the parent of a
// vertex is the smallest id among those from which the wave comes. Choosing among all tight arcs at once would not do:
// where edges weigh nothing, two vertices could become each other's parent.
#include <algorithm>
#include <bit>
#include <cmath>
#include <limits>
#include <numeric>
#include <optional>
#include <tuple>

#include "edge_weights.hpp"
#include "engine/part/second_run.hpp"
#include "engine/program/option_effects.hpp"
#include "kernel_support.hpp"
#include "pregel/engine/serialization.hpp"
#include "pregel/error.hpp"
#include "search/search.hpp"
#include "source_sets.hpp"
#include "spreading_programs.hpp"

namespace pregel {
namespace {

constexpr double kInfinity = Distances::kInfinity;

struct ShortestPathTree {
  static constexpr bool kUntuned = true;
  struct Value {
    double distance = kInfinity;
    GlobalId parent = kNoVertex;
  };
  struct Message {
    double distance = kInfinity;
    GlobalId sender = kNoVertex;
  };
  static constexpr bool combine_in_any_order = true, waits_in_buckets = true;
  static Message combine(const Message& a, const Message& b) {
    return std::tie(a.distance, a.sender) < std::tie(b.distance, b.sender) ? a : b;
  }
  static Message along(Message m, double weight) { return {m.distance + weight, m.sender}; }
  static std::string describe(const Message& m) { return trace_text(m.distance); }
  static std::string describe(const Value& value) { return trace_text(value.distance); }

  GlobalId source;
  DistanceBuckets buckets;
  bool distances_known = false;

  [[nodiscard]] bool takes_message(const Value& value, const Message& m) const {
    return distances_known ? value.parent == kNoVertex && m.distance == value.distance : m.distance < value.distance;
  }
  void compute(Vertex<ShortestPathTree>& vertex, std::span<const Message> messages, Context& context) const {
    vertex.vote_to_halt();
    Value& value = vertex.value();
    if (context.superstep() == 0) value = {};
    const bool is_source = vertex.id() == source;
    Message best; // without a combiner there are several
    for (const Message& m : messages) best = combine(best, m);
    if (distances_known) {
      if (value.parent != kNoVertex || !(is_source || best.distance == value.distance)) return;
      if (!is_source && messages.empty()) return; // unreachable
      value.parent = is_source ? source : best.sender;
    } else {
      value.distance = is_source ? 0.0 : std::min(value.distance, best.distance);
      if (!(value.distance >= 0 && value.distance < kInfinity) || !buckets.is_open(value.distance, vertex, context))
        return;
    }
    vertex.send_to_neighbors({value.distance, vertex.id()});
  }
  void master(MasterContext& context) {
    if (distances_known || context.messages_sent() != 0 || context.lowest_bucket()) return;
    distances_known = true;
    context.wake_all();
  }
  template <class Archive>
  void serialize(Archive& archive, unsigned) {
    archive& distances_known;
  }
};

struct TextbookShortestPaths : Distances {
  static constexpr bool kUntuned = true;
  SumAggregator<std::uint64_t> reachable{};

  void declare(AggregatorRegistry& registry) { reachable = registry.sum<std::uint64_t>("reachable"); }
  void compute(Vertex<TextbookShortestPaths>& vertex, std::span<const Message> messages, Context& context) const {
    if (!relax(vertex, messages, context)) vertex.vote_to_halt();
    if (context.superstep() > 0) context.aggregate(reachable, std::isinf(vertex.value()) ? 0 : 1);
  }
};

/// Delta follows the median weight, which outliers do not move, and falls with the mean degree: a sparse graph needs
/// wide buckets to fill its supersteps, and a dense one would relax its arcs many times in them. The sample and the
/// rounding do not depend on the partition. Collective.
DistanceBuckets choose_buckets(const DistributedGraph& graph) {
  constexpr std::uint64_t kLeastArcs = 256, kSampledVertices = 2048, kArcsOfSample = 16;
  constexpr int kFractionBits = 50; // that are dropped: a weight keeps its exponent and two more bits
  if (!graph.weighted || graph.arc_count < kLeastArcs) return {};
  const std::uint64_t threshold = ~std::uint64_t{0} / (graph.vertex_count / kSampledVertices + 1);
  std::vector<std::uint64_t> counts(std::size_t{1} << (63 - kFractionBits));
  for (std::uint32_t v = 0; v < graph.local_count; ++v) {
    if (number(graph.id_at(v)) * 0xd1342543de82ef95ULL > threshold) continue;
    const std::uint64_t first = graph.in_arcs.start(v), end = first + std::min(graph.in_arcs.length(v), kArcsOfSample);
    for (std::uint64_t a = first; a < end; ++a)
      ++counts[std::bit_cast<std::uint64_t>(std::abs(graph.in_arcs.weights[a])) >> kFractionBits];
  }
  core::all_reduce(*graph.comm, std::span(counts), core::Reduce::sum);
  counts.front() = 0; // arcs that weigh nothing
  std::partial_sum(counts.begin(), counts.end(), counts.begin());
  if (counts.back() == 0) return {};
  const auto middle = static_cast<std::uint64_t>(std::ranges::upper_bound(counts, counts.back() / 2) - counts.begin());
  const double degree = static_cast<double>(graph.arc_count) / static_cast<double>(graph.vertex_count);
  return {std::clamp(degree * degree / 48, 0.125, 64.0) / std::bit_cast<double>(middle << kFractionBits)};
}

} // namespace

void require_finite_sums(const DistributedGraph& graph, const NameDirectory* names, std::span<const double> distances) {
  const Rows<Slot>& arcs = graph.in_arcs;
  if (!graph.weighted) return;
  double longest = 0;
  for (const double distance : distances) longest = std::isinf(distance) ? longest : std::max(longest, distance);
  longest = core::all_reduce_value(*graph.comm, longest, core::Reduce::max);
  /// The smallest vertex without a path, for which an arc from a vertex with `distance_of` it is too long a way.
  const auto first_beyond = [&](const auto& distance_of) {
    std::uint64_t first = number(kNoVertex);
    for (std::size_t v = 0; v < graph.local_count; ++v) {
      if (!std::isinf(distances[v])) continue;
      for (std::uint64_t a = arcs.start(v); a < arcs.start(v + 1); ++a) {
        const double distance = distance_of(arcs.entries[a]);
        if (!std::isinf(distance) && std::isinf(distance + arcs.weights[a]))
          first = std::min(first, number(graph.id_at(v)));
      }
    }
    return first;
  };
  // Nearly always this shows that there is none, and nothing need be exchanged.
  const std::uint64_t first = first_beyond([longest](Slot) { return longest; });
  if (core::all_reduce_value(*graph.comm, first, core::Reduce::min) == number(kNoVertex)) return;
  const std::vector<double> by_slot = values_by_slot(graph, distances);
  refuse_overflow_at(graph, names, first_beyond([&](Slot slot) { return by_slot[index(slot)]; }));
}

void refuse_overflow_at(const DistributedGraph& graph, const NameDirectory* names, std::uint64_t vertex) {
  const std::uint64_t first = core::all_reduce_value(*graph.comm, vertex, core::Reduce::min);
  if (first == number(kNoVertex)) return;
  throw_on_all_ranks(GraphError("the distance of vertex " + word_for(graph, names, GlobalId{first}) +
                                " is larger than the largest double"));
}

template <class P>
static AlgorithmRun run_distances(const DistributedGraph& graph, core::ThreadTeam& team, P program,
                                  const NameDirectory* names, const RunOptions& run_options) {
  Engine<P> engine(graph, program, team, run_options);
  AlgorithmRun run{run_engine(graph, engine), table_of(ids_ascending(graph))};
  const auto add_distances = [&](std::span<const double> distances) {
    require_finite_sums(graph, names, distances);
    run.result.columns.push_back({"distance", rows(graph, distances)});
  };
  const auto values = std::as_const(engine).values();
  if constexpr (std::same_as<P, ShortestPathTree>) {
    add_distances(members_of(values, &P::Value::distance));
    run.result.columns.push_back({"parent", rows(graph, values, &P::Value::parent)});
  } else {
    add_distances(values);
  }
  return run;
}

static AlgorithmRun sssp_by_vertex_program(const DistributedGraph& graph, core::ThreadTeam& team,
                                           const AlgorithmOptions& options, const RunOptions& run_options) {
  const GlobalId source = options.source.value_or(kNoVertex);
  const bool parents = options[option::kParents];
  if (options.variant == "textbook" && !parents)
    return run_distances(graph, team, TextbookShortestPaths{{source}}, options.names, run_options);
  const core::Stopwatch choosing;
  const DistanceBuckets buckets = choose_buckets(graph);
  const double seconds = core::all_reduce_value(*graph.comm, choosing.seconds(), core::Reduce::max);
  const auto search = [&](DistanceBuckets with, const RunOptions& how) {
    if (parents) return run_distances(graph, team, ShortestPathTree{source, with}, options.names, how);
    return run_distances(graph, team, ShortestPaths{{source}, with}, options.names, how);
  };
  AlgorithmRun result = search(buckets, run_options);
  result.report.run_seconds += seconds;
  if (!result.report.cut_short || buckets.per_distance == 0) return result;

  // A single bucket costs more work, but needs the fewest supersteps: the limit may suffice for it.
  const RunOptions traced = detail::without_checkpoints(run_options);
  RunOptions untraced = traced;
  untraced.trace_file = untraced.trace_vertices_file = "";
  AlgorithmRun complete = search({}, untraced);
  if (complete.report.cut_short) return result;
  if (!traced.trace_file.empty() || !traced.trace_vertices_file.empty()) complete = search({}, traced);
  complete.report.run_seconds += result.report.run_seconds;
  return complete;
}

/// Released versions ran --mode auto without barriers on large sparse graphs.
static AlgorithmRun sssp_from_snapshot(const DistributedGraph& graph, core::ThreadTeam& team,
                                       const AlgorithmOptions& options, const RunOptions& run_options) {
  FormOptions form{.algorithm = options};
  form.async.mode = Mode::adaptive;
  form.async.schedule = Schedule::priority;
  return sssp_form().run(graph, team, form, run_options).run;
}

static AlgorithmRun run_sssp_with_barriers(const DistributedGraph& graph, core::ThreadTeam& team,
                                           const AlgorithmOptions& options, const RunOptions& run_options) {
  require_non_negative_weights(graph, options.names, "shortest paths need");
  const auto search = [&](const RunOptions& how) { return run_search(graph, team, options, how, false); };
  const auto program = [&](const RunOptions& how) { return sssp_by_vertex_program(graph, team, options, how); };
  const auto snapshot = [&](const RunOptions& how) { return sssp_from_snapshot(graph, team, options, how); };
  if (needs_search(options)) return search(run_options);
  if (options.variant == "textbook") return program(run_options);
  return detail::run_fastest_method(
      graph, run_options,
      {.search = search, .vertex_program = program, .can_search = can_search(graph), .without_barriers = snapshot});
}

Algorithm sssp_algorithm() {
  return {.name = "sssp",
          .summary = "single-source shortest paths, weighted or unweighted",
          .variants = {Variant{}, {"textbook", "is Bellman-Ford"}},
          .parameters = {option::kParents, option::kCutoff, option::kSourcesOfSearchAs},
          .reads = {.sources = SourceUse::one, .weights = true},
          .capabilities = {.combines = true,
                           .lacks = {"overlap-exchange"},
                           .async_form = std::make_shared<AsyncForm>(sssp_form()),
                           .incremental_form = &kIncrementalSssp,
                           .has_faster_method = [](const AlgorithmOptions& options,
                                                   bool) { return options.variant == "standard"; }},
          .meaning = {.accuracy = Accuracy::exact, .weights = WeightUse::lengths},
          .needs =
              [](const AlgorithmOptions& options) {
                const bool compact = options.traits.may_be_compact;
                return GraphNeeds{.undirected_push = !compact || options.variant == "textbook", .compact = compact};
              },
          .memory = memory_of_source_columns,
          .run = with_source_columns(run_sssp_with_barriers, {"distance", std::vector<double>()}),
          .state_version = 3};
}

} // namespace pregel
