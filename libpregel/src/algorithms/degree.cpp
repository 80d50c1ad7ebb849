// Degrees: how many edges enter and leave each vertex, and how they are distributed over the graph. The graph knows both
// numbers, so nothing is sent. Everything is counted as it is listed: loops (once each way) and repeats too.
//
// The histogram is kept in aggregators whose bounds double, the usual way to look at degrees that follow a power law:
// degree_0, degree_1, degree_2_to_3, degree_4_to_7, and so on.
#include <bit>
#include <cmath>

#include "edge_weights.hpp"
#include "kernel_support.hpp"
#include "on_threads.hpp"
#include "pregel/part/part_program.hpp"

namespace pregel {
namespace {

constexpr KernelOption<std::string_view> kCountLoops{
    .name = "count-loops", .help = "how a self-loop of an undirected graph counts", .choices = "twice|once"};

/// Superstep 0 finds the loops that count again, and superstep 1 makes the statistics.
class Degrees final : public PartProgram {
 public:
  Degrees(const DistributedGraph& graph, bool loops_twice) : graph_(graph), loops_twice_(loops_twice) {}

  [[nodiscard]] std::uint64_t entering(std::size_t v) const { return graph_.in_arcs.length(v) + again(v); }
  [[nodiscard]] std::uint64_t leaving(std::size_t v) const { return graph_.degree(v) + again(v); }
  [[nodiscard]] std::uint64_t total(std::size_t v) const { return leaving(v) + (graph_.directed ? entering(v) : 0); }

 private:
  static constexpr std::size_t kDigits = 35; // in- and out-degree are below 2^32 each
  static constexpr std::size_t kBlock = 16384;

  [[nodiscard]] std::uint64_t again(std::size_t v) const { return loops_.empty() ? 0 : loops_[v]; }

  void declare(PartState& state) override {
    AggregatorRegistry& registry = state.aggregators;
    largest_ = registry.max<std::uint64_t>("max_degree");
    largest_in_ = registry.max<std::uint64_t>("max_in_degree");
    largest_out_ = registry.max<std::uint64_t>("max_out_degree");
    smallest_ = registry.min<std::uint64_t>("min_degree");
    mean_ = registry.sum<double>("mean_degree");
    for (std::size_t digits = 0; digits < kDigits; ++digits) {
      const std::uint64_t first = digits == 0 ? 0 : std::uint64_t{1} << (digits - 1);
      const std::string bounds =
          digits < 2 ? std::to_string(first) : std::to_string(first) + "_to_" + std::to_string(2 * first - 1);
      histogram_[digits] = registry.count("degree_" + bounds);
    }
    state.accepts_message_logs = true;
  }

  void step(GraphPart& part) override {
    if (part.superstep() == 0)
      count_loops(part);
    else
      summarise(part);
    part.count(graph_.local_count, 0);
    part.continue_if(part.superstep() == 0 && graph_.vertex_count != 0);
  }
  void restore(GraphPart& part, const core::checkpoint::Part& /*tables*/) override { count_loops(part); }

  void trace(TraceDetails& details, bool describe_vertices) const override {
    if (!describe_vertices) return;
    for (const LocalId v : graph_.ascending)
      details.vertices.push_back({graph_.id_of(v), true, 0, trace_text(entering(index(v)) + leaving(index(v))), ""});
  }

  void count_loops(GraphPart& part) {
    if (!loops_twice_) return;
    const auto loops_at = [&](std::size_t v) {
      std::uint32_t loops = 0;
      for (const Slot slot : graph_.in_arcs.row(v)) loops += index(slot) == v ? 1U : 0U;
      return loops;
    };
    if (sum_on_threads(part.team(), graph_.local_count, [&](std::size_t v) { return std::uint64_t{loops_at(v)}; }) != 0)
      loops_ = array_on_threads(part.team(), graph_.local_count, loops_at);
  }

  void summarise(GraphPart& part) {
    std::atomic<std::uint64_t> sum = 0;
    part.for_blocks(graph_.local_count, kBlock, [&](int thread, std::size_t begin, std::size_t end) {
      std::uint64_t largest = 0, largest_in = 0, largest_out = 0, smallest = ~std::uint64_t{0}, of_block = 0;
      std::array<std::uint64_t, kDigits> counts{};
      for (std::size_t v = begin; v < end; ++v) {
        const std::uint64_t degree = total(v);
        largest = std::max(largest, degree);
        largest_in = std::max(largest_in, entering(v));
        largest_out = std::max(largest_out, leaving(v));
        smallest = std::min(smallest, degree);
        of_block += degree;
        ++counts[static_cast<std::size_t>(std::bit_width(degree))];
      }
      sum += of_block;
      Context context = part.context(thread);
      context.aggregate(largest_, largest);
      context.aggregate(largest_in_, largest_in);
      context.aggregate(largest_out_, largest_out);
      context.aggregate(smallest_, smallest);
      for (std::size_t digits = 0; digits < kDigits; ++digits)
        if (counts[digits] != 0) context.aggregate(histogram_[digits], counts[digits]);
    });
    const auto of_all = static_cast<double>(part.reduce(sum.load(), core::Reduce::sum));
    if (graph_.comm->rank() == 0) part.context().aggregate(mean_, of_all / static_cast<double>(graph_.vertex_count));
  }

  const DistributedGraph& graph_;
  bool loops_twice_;
  core::UntouchedVector<std::uint32_t> loops_; // by local vertex; empty if none count again
  MaxAggregator<std::uint64_t> largest_{}, largest_in_{}, largest_out_{};
  MinAggregator<std::uint64_t> smallest_{};
  SumAggregator<double> mean_{};
  std::array<CountAggregator, kDigits> histogram_{}; // by the number of binary digits
};

} // namespace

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
  Degrees degrees(graph, loops_twice);
  RunReport report = run_part_program(degrees, graph, team, run_options);
  const auto column = [&](const char* name, const auto& cell_of) {
    return NamedColumn{name, rows_on_threads(graph, team, cell_of)};
  };
  AlgorithmRun run{
      std::move(report),
      table_of(ids_on_threads(graph, team), column("degree", [&](LocalId v) { return degrees.total(index(v)); }),
               column("in_degree", [&](LocalId v) { return degrees.entering(index(v)); }),
               column("out_degree", [&](LocalId v) { return degrees.leaving(index(v)); }))};
  if (graph.weighted) add_weighted_degrees(graph, loops_twice, run);
  return run;
}

Algorithm degree_algorithm() {
  return {.name = "degree",
          .summary = "in-degree, out-degree and total degree, with statistics",
          .variants = {{.by_part = true}},
          .parameters = {kCountLoops},
          .reads = {.weights = true},
          .capabilities = {.combines = true,
                           .lacks = {"compress-exchange", "relay-exchange"},
                           .ignores = {"layout", "log-messages"}},
          .meaning = {.accuracy = Accuracy::exact, .weights = WeightUse::further_columns, .counts_repeats = true},
          .needs = always(GraphNeeds{.push = false}),
          .memory = always(MemoryUse{.per_vertex = 32, .columns = 4}),
          .run = run_degrees,
          .state_version = 2,
          .result_version = 2};
}

} // namespace pregel
