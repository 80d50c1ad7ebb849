// PageRank and personalised PageRank by changes (Zhang, Gao, Gao, Wang, "Maiter", TPDS 2014). A vertex adds what it
// receives to its rank and passes d times that on, shared among its out-edges. What waits in its inbox is the change
// that a superstep would make, and the vertex computes when that reaches a threshold.
//
// An amount that is added wherever the surfer jumps to scales all ranks alike, and ranks are divided by their sum at the
// end. So dangling vertices pass nothing on.
//
// A vertex with many edges waits for a change that is larger in proportion (Andersen, Chung, Lang, FOCS 2006): on a
// Kronecker graph that spares more than half of the messages.
//
// The threshold falls from phase to phase until it is the tolerance: a rank that went down to the tolerance at once would
// polish values that its neighbours' next messages overturn. Each phase begins with a sweep, in which every vertex
// passes on what it has. PageRank's sweep also adds the amount that makes the waiting changes
// sum to 0, as they do in supersteps: their sum would fade only by the damping.
//
// Many changes below the tolerance can add up at a hub, or in the sum of ranks. So the run ends only when a phase has
// moved no rank by more than slack() tolerances.
#include <algorithm>
#include <cmath>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "algorithms/edge_weights.hpp"
#include "core/detail/exact_sum.hpp"
#include "core/run/option_name.hpp"
#include "engine/program/shared_options.hpp"
#include "engine/program/shares.hpp"
#include "pregel/async/async_program.hpp"

namespace pregel {
namespace {

struct RankChanges {
  struct Value {
    double rank = 0;
    std::uint16_t phase = 0; ///< in which the vertex computed last, modulo 2^16
    std::uint16_t cost = 0;  ///< of a computation, against that of a vertex of average degree
    float moved = 0;         ///< the rank, in that phase
  };
  using Message = double;
  static constexpr bool async_safe = true;
  static Message combine(Message a, Message b) { return a + b; }
  static Message neutral() { return 0; }
  static Message along(Message change, double weight) { return change * weight; }
  static std::uint16_t digest(const Value& value) { return value.cost; }
  [[nodiscard]] bool wakes(std::uint16_t cost, Message change) const {
    return std::abs(change) >= std::max(threshold, threshold_of_cost * cost);
  }
  /// The largest first, in steps of a factor of 2: a finer order would move a vertex for every message.
  static double priority(Message change) { return -std::logb(change); }

  /// In a sweep a vertex gets its own change and those of its neighbours, each just below the tolerance: so ranks may
  /// move by some tolerances. By fewer for a damping near 1, where much is still to come after a small change.
  [[nodiscard]] double slack() const { return std::clamp(70 * (1 - damping), 1.0, 10.0); }
  static constexpr double kLeastTolerance = 1e-18;
  /// Shifts end so many phases after the threshold has fallen: only without them is every sweep sure to contract.
  static constexpr double kMoreShifts = 10;

  const DistributedGraph* graph;
  std::span<const double> leaving_weights; // by LocalId; none without weights
  std::optional<GlobalId> home;            // where the surfer jumps to; nothing: anywhere
  double damping, tolerance;
  double fall; // of the threshold in each phase
  // Of this phase:
  double sum = 1;                              // of the ranks before it
  double least_threshold = 0;                  // the tolerance, for ranks that are not yet divided by their sum
  double threshold = 0, threshold_of_cost = 0; // costs count only until the threshold has fallen
  double shift = 0;                            // what each vertex adds in the sweep
  MaxAggregator<double> max_delta{}, max_rank{};
  SumAggregator<std::int64_t> mass{}, mass_change{}, waiting_mass{}; // units (shares.hpp)

  void declare(AggregatorRegistry& registry) {
    max_delta = registry.max<double>("max_delta");
    max_rank = registry.max<double>("");
    mass = registry.sum<std::int64_t>("");
    mass_change = registry.sum<std::int64_t>("");
    waiting_mass = registry.sum<std::int64_t>("");
  }

  void begin_superstep(const Context& context) {
    const auto vertices = static_cast<double>(context.vertex_count());
    const auto phase = static_cast<double>(std::max<std::uint64_t>(context.superstep(), 1));
    sum = std::clamp(std::abs(share_of(context.aggregated(mass).value_or(units_of(1)))), 1e-9, 1.0);
    least_threshold = std::max(kLeastTolerance, tolerance * sum);
    // The last step is at most a factor of 2: then one phase at the tolerance mostly ends the run.
    const bool was_far = fall > 0 && std::pow(fall, phase - 1) / vertices > 2 * least_threshold;
    threshold = std::max((was_far ? 2 : 1) * least_threshold, std::pow(fall, phase) / vertices);
    threshold_of_cost = threshold > least_threshold ? threshold : 0;
    const bool shifts = !home && fall > 0 && std::pow(fall, phase - kMoreShifts) / vertices > tolerance;
    shift = shifts ? -share_of(context.aggregated(waiting_mass).value_or(0)) / vertices : 0;
    // PageRank has begun at 1/n, where the jumps give only (1-d)/n.
    if (!home && context.superstep() == 1) shift = -damping / vertices;
  }

  /// PageRank begins at 1/n, as with barriers. Returns the rank.
  double begin(Vertex<RankChanges>& vertex, Context& context) const {
    const double average = static_cast<double>(graph->arc_count + 1) / static_cast<double>(graph->vertex_count);
    vertex.value() = {.cost = static_cast<std::uint16_t>(std::min(vertex.degree() / average, 65535.0))};
    if (home) return vertex.id() == *home ? 1 - damping : 0;
    const double uniform = 1 / static_cast<double>(context.vertex_count());
    context.aggregate(waiting_mass, units_of((1 - damping) * uniform));
    return uniform;
  }

  void compute(Vertex<RankChanges>& vertex, std::span<const Message> messages, Context& context) const {
    // PageRank's vertices stay awake at first: each must add the shift of phase 1.
    if (context.superstep() != 0 || home) vertex.vote_to_halt();
    Value& value = vertex.value();
    double change = context.superstep() == 0 ? begin(vertex, context) : 0;
    const auto phase = static_cast<std::uint16_t>(context.superstep());
    const bool sweeps = std::exchange(value.phase, phase) != phase;
    if (sweeps) change += shift;
    for (const Message m : messages) change += m;
    value.rank += change;
    const double leaving = graph->weighted ? leaving_weights[index(*graph->find(vertex.id()))] : vertex.degree();
    const double passed_on = leaving == 0 ? 0 : damping * change;
    if (passed_on != 0) vertex.send_to_neighbors(passed_on / leaving);
    context.aggregate(waiting_mass, units_of(passed_on - change));
    if (context.superstep() != 0) context.aggregate(mass, units_of(sweeps ? value.rank : change));
    if (threshold > least_threshold) return;
    value.moved = (sweeps ? 0 : value.moved) + static_cast<float>(change);
    context.aggregate(max_delta, double{std::abs(value.moved)});
    context.aggregate(max_rank, value.rank);
    context.aggregate(mass_change, units_of(change));
  }

  void master(MasterContext& context) const {
    const double by_sum =
        std::abs(share_of(context.aggregated(mass_change).value_or(0))) * context.aggregated(max_rank).value_or(0);
    const double moved = std::max(context.aggregated(max_delta).value_or(0), by_sum / sum);
    if (context.superstep() < 2 || threshold > least_threshold || moved > slack() * least_threshold) context.wake_all();
  }
};

constexpr double kFall = 0.2; // against 0.25: 0.88 of the messages on a grid, and as many on a Kronecker graph

FormRun run_rank_changes(const DistributedGraph& graph, core::ThreadTeam& team, const FormOptions& options,
                         const RunOptions& run_options, std::optional<GlobalId> home) {
  const AlgorithmOptions& asked = options.algorithm;
  const double damping = asked[option::kDamping],
               tolerance = rank_tolerance(asked[option::kTolerance], graph.vertex_count);
  // Changes shrink by the damping at each step. Beyond these limits they take for ever, or round to themselves.
  if (damping > 0.9999 || tolerance < RankChanges::kLeastTolerance) {
    refuse_on_all_ranks("without barriers " + core::option_name("damping") + " can be at most 0.9999, and " +
                        core::option_name("tolerance") + " must be at least 1e-18");
  }
  require_non_negative_weights(graph, asked.names, "PageRank needs");
  const std::vector<double> leaving =
      graph.weighted ? leaving_weights(graph, asked.names, false) : std::vector<double>();
  AsyncEngine<RankChanges> engine(graph,
                                  {&graph, leaving, home, damping, tolerance, options.fixed_threshold ? 0 : kFall},
                                  team, run_options, options.async);
  FormRun done = run_form(graph, engine, "rank", &RankChanges::Value::rank);
  auto& ranks = std::get<std::vector<double>>(done.run.result.columns.front().values);
  core::ExactSum mine;
  for (const double rank : ranks) mine.add(rank);
  const double sum = core::sum_over_ranks(*graph.comm, mine);
  for (double& rank : ranks) rank = sum > 0 ? rank / sum : rank;
  return done;
}

} // namespace

AsyncForm pagerank_form() {
  return {.options = {"damping", "tolerance", "fixed-threshold"},
          .run = [](const DistributedGraph& graph, core::ThreadTeam& team, const FormOptions& options,
                    const RunOptions& run) { return run_rank_changes(graph, team, options, run, std::nullopt); }};
}

AsyncForm ppr_form() {
  return {.options = {"damping", "tolerance", "fixed-threshold"},
          .run = [](const DistributedGraph& graph, core::ThreadTeam& team, const FormOptions& options,
                    const RunOptions& run) {
            return run_rank_changes(graph, team, options, run, options.algorithm.source.value_or(kNoVertex));
          }};
}

} // namespace pregel
