// HITS: a good hub points to good authorities, a good authority is pointed to by good hubs (Kleinberg, "Authoritative
// sources in a hyperlinked environment", J. ACM 46, 1999). From 1/sqrt(n) everywhere, an update replaces each authority
// by the sum of the hubs that point to it, then each hub by the sum of the authorities it points to, and scales both to
// length 1.
//
// An update takes two supersteps: hubs travel along the edges, authorities against them. Both go to all neighbours, and
// the mark of an arc (ArcDirection) indicates whether this message is one that the receiver should hear.
//
// The length of a vector is known one superstep after its numbers, so numbers travel as summed and the receiver
// divides. Lengths are roots of exact sums: the bits do not depend on the partition. Ends after --iterations updates,
// or when the largest change of any authority falls below --tolerance.
#include <cmath>

#include "kernel_support.hpp"
#include "pregel/engine/serialization.hpp"
#include "pregel/error.hpp"

namespace pregel {
namespace {

/// Sums are doubles whatever Real is.
template <class Real>
struct Hits {
  struct Value {
    Real hub = 0, authority = 0; ///< of length 1; the one that `sum` is about is an update behind
    Real sum = 0;                ///< of the superstep's vector, not scaled yet
  };
  using Message = Real;
  using Received = double;
  static constexpr bool always_active = true;
  static Received combine(Received a, Received b) { return a + b; }
  static Received neutral() { return 0; } // to compute(), a sum of 0 and no message are the same
  static std::string describe(Received m) { return trace_text(m); }
  static std::string describe(const Value& value) { return trace_text(static_cast<double>(value.authority)); }

  bool directed;
  std::optional<std::uint64_t> iterations;
  double tolerance;

  SumAggregator<double> squares{};
  MaxAggregator<double> max_delta{};
  double length = 1;           // of the last superstep's sums
  bool to_authorities = false; // what this superstep's messages are for

  [[nodiscard]] static bool makes_authorities(std::uint64_t superstep) { return superstep % 2 == 1; }
  [[nodiscard]] double scaled(double sum) const { return length > 0 ? sum / length : 0.0; }

  void declare(AggregatorRegistry& registry) {
    squares = registry.sum<double>("squares");
    max_delta = registry.max<double>("max_delta");
  }
  void begin_superstep(const Context& context) { to_authorities = makes_authorities(context.superstep()); }
  [[nodiscard]] Received along(Message m, double mark) const {
    const bool heard = !directed || (to_authorities ? ArcDirection::in(mark) : ArcDirection::out(mark));
    return heard ? static_cast<Received>(m) : 0.0;
  }

  void compute(Vertex<Hits>& vertex, std::span<const Received> messages, Context& context) const {
    Value& value = vertex.value();
    if (context.superstep() == 0) {
      value.sum = static_cast<Real>(1.0 / std::sqrt(static_cast<double>(context.vertex_count())));
      value.hub = value.authority = value.sum;
    } else {
      settle(value, context);
      double sum = 0;
      for (const Received m : messages) sum += m;
      value.sum = static_cast<Real>(scaled(sum));
      context.aggregate(squares, static_cast<double>(value.sum) * static_cast<double>(value.sum));
    }
    if (!iterations || context.superstep() < 2 * *iterations) vertex.send_to_neighbors(value.sum);
  }
  /// Takes over the vector of the superstep before, now that its length is known.
  void settle(Value& value, Context& context) const {
    if (makes_authorities(context.superstep())) {
      value.hub = static_cast<Real>(scaled(value.sum));
      return;
    }
    const auto updated = static_cast<Real>(scaled(value.sum));
    if (!iterations) context.aggregate(max_delta, change_of(value.authority, updated));
    value.authority = updated;
  }
  void master(MasterContext& context) {
    length = std::sqrt(context.aggregated(squares).value_or(1.0));
    const bool whole_update = !makes_authorities(context.superstep());
    const bool enough =
        iterations ? context.superstep() >= 2 * *iterations
                   : whole_update && context.superstep() > 0 && context.aggregated(max_delta).value_or(0) < tolerance;
    if (enough) context.halt();
  }
  template <class Archive>
  void serialize(Archive& archive, unsigned) {
    archive& length;
  }
};

template <class Real>
AlgorithmRun hits_in(const DistributedGraph& graph, core::ThreadTeam& team, const AlgorithmOptions& options,
                     const RunOptions& run_options) {
  using Program = Hits<Real>;
  Engine<Program> engine(graph,
                         Program{graph.directed, options.given(option::kIterations), options[option::kTolerance]}, team,
                         run_options);
  RunReport report = run_engine(graph, engine);
  // The last superstep's vector is still as summed.
  const Program& program = engine.program();
  const bool authorities_last = Program::makes_authorities(report.supersteps() - 1);
  const auto column = [&](bool is_last, Real Program::Value::*scaled) {
    return rows(graph, std::as_const(engine).values(), [&, is_last, scaled](const typename Program::Value& v) {
      return is_last ? program.scaled(v.sum) : static_cast<double>(v.*scaled);
    });
  };
  return {std::move(report),
          table_of(ids_ascending(graph), NamedColumn{"authority", column(authorities_last, &Program::Value::authority)},
                   NamedColumn{"hub", column(!authorities_last, &Program::Value::hub)})};
}

} // namespace

static AlgorithmRun run_hits(const DistributedGraph& graph, core::ThreadTeam& team, const AlgorithmOptions& options,
                             const RunOptions& asked) {
  require_directions_alone(graph, "hits");
  const RunOptions run_options = options.given(option::kIterations) ? asked : with_end(asked, 2 * kMostUpdates + 1);
  if (options[option::kPrecision] == "float") return hits_in<float>(graph, team, options, run_options);
  return hits_in<double>(graph, team, options, run_options);
}

Algorithm hits_algorithm() {
  return {.name = "hits",
          .summary = "HITS hub and authority scores",
          .parameters = {option::kTolerance, option::kIterations, option::kPrecision},
          .capabilities = {.combines = true},
          .meaning = {.accuracy = Accuracy::iterated, .disregards_weights = true, .counts_repeats = true},
          .time = {.supersteps_an_iteration = 2},
          .needs = always(GraphNeeds{.path = MessagePath::both_ways,
                                     .directions = true,
                                     .push = false,
                                     .dense = true,
                                     .hubs = HubSplit::by_block}),
          .memory = always(MemoryUse{.per_vertex = 24, .columns = 2}),
          .run = run_hits};
}

} // namespace pregel
