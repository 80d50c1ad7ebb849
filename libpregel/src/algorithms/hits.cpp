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
//
// Updates converge slowly where the two largest singular values are close. Without --iterations, Lanczos' method therefore
// takes over from time to time, and the next updates confirm its hubs. Here it is an update that subtracts the vector before
// the last (Golub, Kahan, SIAM J. Numerical Analysis 2, 1965). As in eigenvector.cpp it runs twice instead of keeping its
// basis: first for the tridiagonal matrix, then to add up the basis by that matrix's eigenvector.
#include <array>
#include <bit>
#include <cmath>
#include <vector>

#include "block_sum.hpp"
#include "centrality/tridiagonal.hpp"
#include "kernel_support.hpp"
#include "pregel/engine/serialization.hpp"
#include "pregel/error.hpp"

namespace pregel {
namespace {

/// What the supersteps of HITS do, for all vertices alike.
struct HitsSchedule {
  enum class Step : std::uint8_t {
    update,
    send_hubs, ///< before and after each run of Lanczos' method
    extend,    ///< the basis and the matrix
    combine    ///< the basis once more, into the hubs
  };

  static constexpr std::uint64_t kPeriod = 16; ///< supersteps after which updates give way to Lanczos' method

  double length = 1; ///< of the last superstep's sums
  Step step = Step::update;
  std::uint64_t position = 0;  ///< in the basis; among updates, the supersteps before the method may begin again
  std::vector<double> matrix;  ///< as largest_eigenpair() takes it
  std::vector<double> factors; ///< its eigenvector, once it is complete

  /// After a superstep that was not the last. `tolerance` is that of the relative residual.
  void advance(std::uint64_t superstep, double tolerance) {
    constexpr std::uint64_t kTwoUpdates = 4;
    switch (step) {
      case Step::update:
        if (position == 0 && superstep % kPeriod == kPeriod - 1) step = Step::send_hubs;
        position -= position != 0 ? 1 : 0;
        return;
      case Step::send_hubs:
        step = factors.empty() ? Step::extend : position == 0 ? Step::combine : Step::update;
        if (step == Step::update) *this = {length, step, kTwoUpdates, {}, {}};
        return;
      case Step::extend: return extend(tolerance);
      case Step::combine:
        if (++position >= factors.size()) step = Step::send_hubs;
        return;
    }
  }

  /// A basis of an odd size ends with hubs, which the next superstep has to send.
  void extend(double tolerance) {
    matrix.insert(matrix.end(), {0, length});
    if (++position % 2 == 0 || position == 1) return;
    const bool is_exhausted = std::min(length, matrix.at(matrix.size() - 3)) <= 1e-6 * matrix[1];
    if (position / 2 % std::bit_ceil(position / 64 + 1) != 0 && !is_exhausted) return; // a check costs `position` steps
    Eigenpair pair = largest_eigenpair(matrix);
    if (length * std::abs(pair.vector.back()) <= tolerance * pair.value)
      *this = {length, Step::send_hubs, 0, {}, std::move(pair.vector)};
  }

  /// The state of plain updates is the length alone. A minus before it announces the rest.
  template <class Archive>
  void serialize(Archive& archive, unsigned /*version*/) {
    double first = step == Step::update && position == 0 ? length : -length;
    archive& first;
    length = std::abs(first);
    if (!std::signbit(first)) return;
    archive& step& position;
    for (std::vector<double>* const reals : {&matrix, &factors}) {
      std::size_t size = reals->size();
      archive& size;
      if constexpr (Archive::is_loading::value) reals->clear();
      // One by one, so that a damaged size takes no more memory than the archive has.
      for (std::size_t i = 0; i < size; ++i) archive&(Archive::is_loading::value ? reals->emplace_back() : (*reals)[i]);
    }
  }
};

/// Sums are doubles whatever Real is.
template <class Real>
struct Hits {
  using Step = HitsSchedule::Step;
  struct Value {
    Real hub = 0, authority = 0; ///< of length 1; the one that `sum` is about is an update behind
    Real sum = 0;                ///< of the superstep's vector, not scaled yet
    Real previous = 0;           ///< in the basis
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
  HitsSchedule schedule{};
  bool has_updated = true;     // in the last superstep
  bool to_authorities = false; // what this superstep's messages are for
  double unheard_mark = 0;

  [[nodiscard]] static bool makes_authorities(std::uint64_t superstep) { return superstep % 2 == 1; }
  [[nodiscard]] double scaled(double sum) const { return schedule.length > 0 ? sum / schedule.length : 0.0; }

  void declare(AggregatorRegistry& registry) {
    squares = registry.sum<double>("squares");
    max_delta = registry.max<double>("max_delta");
  }
  void begin_superstep(const Context& context) {
    to_authorities = makes_authorities(context.superstep());
    if (directed) unheard_mark = to_authorities ? ArcDirection::kOut : ArcDirection::kIn;
    if (schedule.step == Step::combine && schedule.position >= schedule.factors.size())
      throw GraphError("the checkpoint lacks a number of Lanczos' method");
  }
  /// Without a branch, which could not be predicted.
  [[nodiscard]] Received along(Message m, double mark) const {
    const bool heard = std::bit_cast<std::uint64_t>(mark) != std::bit_cast<std::uint64_t>(unheard_mark);
    return std::bit_cast<double>(std::bit_cast<std::uint64_t>(Received{m}) & -std::uint64_t{heard});
  }

  void compute(Vertex<Hits>& vertex, std::span<const Received> messages, Context& context) const {
    Value& value = vertex.value();
    if (context.superstep() == 0) {
      value.sum = static_cast<Real>(1.0 / std::sqrt(static_cast<double>(context.vertex_count())));
      value.hub = value.authority = value.sum;
    } else {
      const double sum = std::accumulate(messages.begin(), messages.end(), 0.0);
      advance({&value, 1}, {&sum, 1}, context);
      context.aggregate(squares, static_cast<double>(value.sum) * static_cast<double>(value.sum));
    }
    if (sends(context)) vertex.send_to_neighbors(value.sum);
  }
  bool compute_arrays(VertexArrays<Hits> vertices, Context& context) const {
    if (context.superstep() == 0 || !sends(context)) return false;
    advance(vertices.values, vertices.folded, context);
    std::array<double, kTermsOfABlock> terms; // NOLINT(*-member-init)
    for (std::size_t i = 0; i < vertices.values.size(); ++i) {
      const double sum = vertices.sent[i] = vertices.values[i].sum;
      terms[i] = sum * sum;
    }
    context.aggregate(squares, 0.0);
    add_block(std::span(terms).first(vertices.values.size()), [&](double term) { context.aggregate(squares, term); });
    return true;
  }
  [[nodiscard]] bool sends(const Context& context) const {
    return !iterations || context.superstep() < 2 * *iterations;
  }

  /// Takes over the vector of the superstep before, now that its length is known, and makes the next of the `sums`.
  void advance(std::span<Value> values, std::span<const Received> sums, Context& context) const {
    if (schedule.step == Step::update) return update(values, sums, context);
    if (schedule.step == Step::send_hubs) {
      for (Value& value : values) value = {value.hub, value.authority, value.hub, 0};
      return;
    }
    const double length = schedule.length, inverse = scaled(1);
    for (std::size_t i = 0; i < values.size(); ++i) {
      Value& value = values[i];
      const double before = std::exchange(value.previous, static_cast<Real>(value.sum * inverse));
      value.sum = static_cast<Real>(sums[i] * inverse - length * before);
    }
    if (schedule.step != Step::combine || !to_authorities) return;
    const double factor = schedule.factors[schedule.position], kept = schedule.position == 0 ? 0 : 1;
    for (Value& value : values) value.hub = static_cast<Real>(kept * value.hub + factor * value.previous);
  }
  void update(std::span<Value> values, std::span<const Received> sums, Context& context) const {
    double largest = 0;
    for (std::size_t i = 0; i < values.size(); ++i) {
      const auto settled = static_cast<Real>(scaled(values[i].sum));
      if (!to_authorities) largest = std::max(largest, change_of(values[i].authority, settled));
      (to_authorities ? values[i].hub : values[i].authority) = settled;
      values[i].sum = static_cast<Real>(scaled(sums[i]));
    }
    if (!iterations && !to_authorities) context.aggregate(max_delta, largest);
  }

  void master(MasterContext& context) {
    constexpr double kRounding = std::same_as<Real, float> ? 1e-7 : 1e-14;
    schedule.length = std::sqrt(context.aggregated(squares).value_or(1.0));
    has_updated = schedule.step == Step::update;
    // In a long vector all changes may be small far from the limit. Only Lanczos' method measures the whole residual.
    const bool may_end = has_updated && !makes_authorities(context.superstep()) &&
                         (context.superstep() >= HitsSchedule::kPeriod || schedule.length == 0);
    if (iterations ? context.superstep() >= 2 * *iterations
                   : may_end && context.aggregated(max_delta).value_or(0) < tolerance)
      return context.halt();
    if (!iterations)
      schedule.advance(context.superstep(), residual_for(tolerance / 2, context.vertex_count(), kRounding));
  }
  template <class Archive>
  void serialize(Archive& archive, unsigned version) {
    schedule.serialize(archive, version);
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
  // The last update's vector is still as summed. Lanczos' method leaves noise of either sign around 0.
  const Program& program = engine.program();
  const bool authorities_last = Program::makes_authorities(report.supersteps() - 1);
  const auto column = [&](bool is_last, Real Program::Value::*scaled) {
    return rows(graph, std::as_const(engine).values(), [&, is_last, scaled](const typename Program::Value& v) {
      return std::max(0.0, is_last && program.has_updated ? program.scaled(v.sum) : static_cast<double>(v.*scaled));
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
          .memory = always(MemoryUse{.per_vertex = 32, .columns = 2}),
          .run = run_hits,
          .state_version = 2};
}

} // namespace pregel
