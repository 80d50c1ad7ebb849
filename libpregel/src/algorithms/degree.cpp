// Degrees: how many edges enter and leave each vertex, and how they are distributed over the graph. The engine knows
// how many leave (out_degrees, agreed at load); the others are counted by messages, one along each edge. Everything is
// counted as it is listed: loops (once each way) and repeats too.
//
// The histogram is kept in aggregators whose bounds double, the usual way to look at degrees that follow a power law:
// degree_0, degree_1, degree_2_to_3, degree_4_to_7, and so on.
#include <bit>
#include <cmath>

#include "edge_weights.hpp"
#include "kernel_support.hpp"

namespace pregel {
namespace {

constexpr KernelOption<std::string_view> kCountLoops{
    .name = "count-loops", .help = "how a self-loop of an undirected graph counts", .choices = "twice|once"};

struct CountDegrees {
  static constexpr bool kUntuned = true;
  struct Value {
    std::uint64_t in = 0, out = 0;
  };
  using Message = std::uint64_t;
  static constexpr bool combine_in_any_order = true;
  static Message combine(Message a, Message b) { return a + b; }
  static std::string describe(Message edges) { return trace_text(edges); }
  static std::string describe(const Value& value) { return trace_text(value.in + value.out); }

  bool directed;
  const DistributedGraph* loops_twice = nullptr; // the undirected graph, if its loops count at both of their ends
  MaxAggregator<std::uint64_t> largest{}, largest_in{}, largest_out{};
  MinAggregator<std::uint64_t> smallest{};
  SumAggregator<double> mean{};
  std::vector<CountAggregator> histogram = {}; // by the number of binary digits

  void declare(AggregatorRegistry& registry) {
    constexpr int kDigits = 35; // in- and out-degree are below 2^32 each
    largest = registry.max<std::uint64_t>("max_degree");
    largest_in = registry.max<std::uint64_t>("max_in_degree");
    largest_out = registry.max<std::uint64_t>("max_out_degree");
    smallest = registry.min<std::uint64_t>("min_degree");
    mean = registry.sum<double>("mean_degree");
    for (int digits = 0; digits < kDigits; ++digits) {
      const std::uint64_t first = digits == 0 ? 0 : std::uint64_t{1} << (digits - 1);
      const std::string bounds =
          digits < 2 ? std::to_string(first) : std::to_string(first) + "_to_" + std::to_string(2 * first - 1);
      histogram.push_back(registry.count("degree_" + bounds));
    }
  }

  void compute(Vertex<CountDegrees>& vertex, std::span<const Message> messages, Context& context) const {
    if (context.superstep() == 0) {
      const std::uint64_t again = loops_twice != nullptr ? loops_at(vertex.id()) : 0;
      vertex.value() = {again, vertex.degree() + again};
      vertex.send_to_neighbors(1);
      return;
    }
    for (const Message m : messages) vertex.value().in += m;
    aggregate(vertex.value(), context);
    vertex.vote_to_halt();
  }
  [[nodiscard]] std::uint64_t loops_at(GlobalId id) const {
    const std::uint32_t v = index(loops_twice->find(id).value_or(LocalId{}));
    return static_cast<std::uint64_t>(std::ranges::count(loops_twice->in_arcs.row(v), Slot{v}));
  }
  [[nodiscard]] std::uint64_t degree(const Value& value) const { return directed ? value.in + value.out : value.out; }
  void aggregate(const Value& value, Context& context) const {
    const std::uint64_t d = degree(value);
    context.aggregate(largest, d);
    context.aggregate(largest_in, value.in);
    context.aggregate(largest_out, value.out);
    context.aggregate(smallest, d);
    context.aggregate(mean, static_cast<double>(d) / static_cast<double>(context.vertex_count()));
    context.aggregate(histogram[static_cast<std::size_t>(std::bit_width(d))], 1);
  }
};

} // namespace

static AlgorithmRun count_degrees(const DistributedGraph& graph, core::ThreadTeam& team, const CountDegrees& program,
                                  const RunOptions& run_options) {
  using Value = CountDegrees::Value;
  Engine<CountDegrees> engine(graph, program, team, run_options);
  RunReport report = run_engine(graph, engine);
  const std::span<const Value> values = std::as_const(engine).values();
  const auto degree = [&](const Value& value) { return program.degree(value); };
  return {std::move(report), table_of(ids_ascending(graph), NamedColumn{"degree", rows(graph, values, degree)},
                                      NamedColumn{"in_degree", rows(graph, values, &Value::in)},
                                      NamedColumn{"out_degree", rows(graph, values, &Value::out)})};
}

/// Collective.
static void add_weighted_degrees(const DistributedGraph& graph, bool loops_twice, AlgorithmRun& run) {
  const Rows<Slot>& arcs = graph.in_arcs;
  std::vector<double> entering(graph.local_count);
  for (std::uint32_t v = 0; v < graph.local_count; ++v) {
    for (std::uint64_t a = arcs.start(v); a < arcs.start(v + std::size_t{1}); ++a) // by the senders' ids, on any ranks
      entering[v] += arcs.weights[a] * (loops_twice && index(arcs.entries[a]) == v ? 2 : 1);
  }
  const std::vector<double> leaving = graph.directed ? sums_of_leaving_weights(graph) : entering;
  std::vector<double> total = entering;
  if (graph.directed) std::ranges::transform(entering, leaving, total.begin(), std::plus());
  const bool overflows = std::ranges::any_of(total, [](double sum) { return !std::isfinite(sum); });
  if (core::all_reduce_value(*graph.comm, overflows ? 1 : 0, core::Reduce::max) != 0)
    throw_on_all_ranks(GraphError("the weights of a vertex sum to more than a double can hold; scale them down"));
  ResultTable& table = run.result;
  table.columns.push_back({"weighted_degree", rows<double>(graph, total)});
  table.columns.push_back({"weighted_in_degree", rows<double>(graph, entering)});
  table.columns.push_back({"weighted_out_degree", rows<double>(graph, leaving)});
}

static AlgorithmRun run_degrees(const DistributedGraph& graph, core::ThreadTeam& team, const AlgorithmOptions& all,
                                const RunOptions& run_options) {
  const bool loops_twice = !graph.directed && all[kCountLoops] == "twice";
  AlgorithmRun run = count_degrees(graph, team, {graph.directed, loops_twice ? &graph : nullptr}, run_options);
  if (graph.weighted) add_weighted_degrees(graph, loops_twice, run);
  return run;
}

Algorithm degree_algorithm() {
  return {.name = "degree",
          .summary = "in-degree, out-degree and total degree, with statistics",
          .parameters = {kCountLoops},
          .reads = {.weights = true},
          .capabilities = {.combines = true},
          .meaning = {.accuracy = Accuracy::exact, .weights = WeightUse::further_columns, .counts_repeats = true},
          .needs = always(GraphNeeds{.push = false}),
          .memory = always(MemoryUse{.per_vertex = 32, .columns = 4}),
          .run = run_degrees,
          .result_version = 2};
}

} // namespace pregel
