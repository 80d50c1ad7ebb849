// The vertex program of PageRank and personalised PageRank (pagerank.cpp), for graphs with
// and without weights and for reals of 8 and of 4 bytes:
//
//   value = base + d (sum of value * weight / leaving weights over in-neighbours)
//
// where base, which vertices get that the surfer jumps to, has 1-d and the mass of dangling vertices. Without weights
// an arc weighs 1, and a vertex's leaving weight is its degree.
//
// Shares are summed as multiples of a fixed unit (shares.hpp), so that sums do not depend on the order. The
// dangling mass is an exact sum. Neither depends on the partition.
//
// An update of an undirected graph has real eigenvalues, between -d and d. A run to convergence then takes the steps of
// updates with four lengths in turn, which together are Chebyshev's polynomial for that interval (Richardson's method).
// The eigenvalues of a directed graph may fill the disc of radius d, where no polynomial beats plain updates.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <concepts>
#include <cstdint>
#include <limits>
#include <numeric>
#include <optional>
#include <span>
#include <string>
#include <type_traits>
#include <vector>

#include "block_sum.hpp"
#include "core/avx2_dispatch.hpp"
#include "edge_weights.hpp"
#include "engine/program/shares.hpp"
#include "kernel_support.hpp"
#include "rank_convergence.hpp"

namespace pregel {

/// Where the surfer jumps to, ascending, with probabilities that add up to 1; empty: anywhere.
using Seeds = std::span<const std::pair<GlobalId, double>>;

/// \cond INTERNAL
namespace detail {

/// With weights: beside the rank what it is divided by.
template <class Real>
struct WeightedRank {
  Real rank = 0;
  double leaving = 0; ///< the weights of the out-edges
};

/// What travels. Without weights a vertex's share, the same on all its arcs, as it is summed or in half the bytes. With
/// weights the rank for a weight of 1, of which an arc makes its share: that alone is bounded, because light edges make
/// the rank for a weight of 1 as large as one likes.
template <class Real, bool kWeighted>
using Share =
    std::conditional_t<kWeighted, Real, std::conditional_t<std::same_as<Real, float>, ShortUnits, std::int64_t>>;

template <class Real, bool kWeighted>
struct RankProgram {
  using Value = std::conditional_t<kWeighted, WeightedRank<Real>, Real>;
  using Message = Share<Real, kWeighted>;
  using Received = std::int64_t; // units (shares.hpp)
  static constexpr bool always_active = true, along_ignores_weights = !kWeighted;
  static constexpr bool combine_in_any_order = true;
  static Received combine(Received a, Received b) {
    return static_cast<Received>(static_cast<std::uint64_t>(a) + static_cast<std::uint64_t>(b));
  }
  static Received neutral() { return 0; }
  static Received along(Message m, double weight) requires(!std::same_as<Message, Received>) {
    if constexpr (kWeighted)
      return units_of(std::min(2.0, std::abs(static_cast<double>(m) * weight))); // an edited checkpoint may hold NaN
    else
      return m.units();
  }
  static std::string describe(const Value& value) { return trace_text(static_cast<double>(rank_of(value))); }

  const DistributedGraph* graph;
  std::span<const double> leaving_weights; // by LocalId; none without weights
  Seeds seeds;
  std::span<const LocalId> local_seeds; // ascending
  double damping;
  std::optional<std::uint64_t> iterations;
  RankConvergence convergence;

  SumAggregator<double> dangling{};
  MaxAggregator<double> max_delta{};
  double base = 0;   // what a vertex that is jumped to gets without any message
  double stride = 1; // of this superstep, in steps of a plain update

  template <class Any>
  static auto& rank_of(Any& value) {
    if constexpr (kWeighted)
      return value.rank;
    else
      return value;
  }
  [[nodiscard]] static double leaving(const Vertex<RankProgram>& vertex) {
    if constexpr (kWeighted)
      return vertex.value().leaving;
    else
      return vertex.degree();
  }

  void declare(AggregatorRegistry& registry) {
    dangling = registry.sum<double>("dangling");
    max_delta = registry.max<double>("max_delta");
  }
  void begin_superstep(const Context& context) {
    const double targets = seeds.empty() ? static_cast<double>(context.vertex_count()) : 1.0;
    const double mass = context.aggregated(dangling).value_or(0.0);
    if (!(mass >= 0 && mass < 1.5)) throw GraphError("the checkpoint has ranks that are no probabilities");
    base = (1.0 - damping) / targets + damping * (mass / targets);
    // The roots of the polynomial, in an order in which no error grows on the way. Floats would swing by their roundings.
    constexpr std::array kRoots{-0.38268343236508977, -0.92387953251128674, 0.38268343236508977, 0.92387953251128674};
    constexpr std::uint64_t kFirstExtrapolated = 3;
    const bool extrapolates = std::same_as<Real, double> && !iterations && !graph->directed && damping < 1 &&
                              context.superstep() >= kFirstExtrapolated && convergence.is_early(context.superstep());
    stride = extrapolates ? 1 / (1 - damping * kRoots[(context.superstep() - kFirstExtrapolated) % kRoots.size()]) : 1;
  }
  void compute(Vertex<RankProgram>& vertex, std::span<const Received> messages, Context& context) const {
    Real& rank = rank_of(vertex.value());
    const double jumps = seeds.empty() ? 1.0 : probability_of(vertex.id());
    if (context.superstep() == 0) {
      rank = static_cast<Real>(seeds.empty() ? 1.0 / static_cast<double>(context.vertex_count()) : jumps);
      if constexpr (kWeighted) vertex.value().leaving = leaving_weights[index(*graph->find(vertex.id()))];
    } else {
      const bool folded = messages.size() == 1; // spares the start of a vector loop
      const Received sum = folded ? messages[0]
                                  : std::reduce(messages.begin(), messages.end(), neutral(),
                                                [](Received a, Received b) { return combine(a, b); });
      const Real updated = rank_from(jumps * base, damping, sum);
      if (!iterations) context.aggregate(max_delta, std::max(1.0, stride) * change_of(rank, updated));
      rank = stride == 1 ? updated : step_towards(updated, rank, stride);
    }
    if (leaving(vertex) == 0) context.aggregate(dangling, static_cast<double>(rank));
    if (sends(context)) vertex.send_to_neighbors(message_for(rank, leaving(vertex)));
  }
  /// The same for the supersteps between the first and the last, and for vertices that are no seeds.
  bool compute_arrays(VertexArrays<RankProgram> vertices, Context& context) const {
    const std::size_t count = vertices.values.size();
    const auto seed = std::ranges::lower_bound(local_seeds, vertices.first);
    const bool has_seed = seed != local_seeds.end() && index(*seed) - index(vertices.first) < count;
    if (has_seed || context.superstep() == 0 || !sends(context)) return false;
    std::array<double, kTermsOfABlock> dangling_ranks; // NOLINT(*-member-init)
    const auto update = [&](auto step) {
      return core::dispatch([=, jumped = seeds.empty() ? base : 0, kept = damping, terms = dangling_ranks.data()] {
        return update_arrays(vertices, jumped, kept, step, terms);
      });
    };
    const Updated found =
        stride == 1
            ? update([](Real updated, Real) { return updated; })
            : update([length = stride](Real updated, Real rank) { return step_towards(updated, rank, length); });
    if (!iterations) context.aggregate(max_delta, std::max(1.0, stride) * std::bit_cast<double>(found.largest_change));
    if (found.any_dangling == 0) return true;
    context.aggregate(dangling, 0.0);
    add_block(std::span(dangling_ranks).first(count), [&](double sum) { context.aggregate(dangling, sum); });
    return true;
  }
  struct Updated {
    std::int64_t largest_change = 0; ///< as bits, which are in the order of reals from 0 on
    std::uint64_t any_dangling = 0;
  };
  /// Sets `terms` to the ranks of dangling vertices, and to 0 for the others. It has no branch, and is vectorised.
  static Updated update_arrays(VertexArrays<RankProgram> vertices, double jumped, double kept, auto step,
                               double* terms) {
    Updated found;
#pragma GCC ivdep
    for (std::size_t i = 0; i < vertices.values.size(); ++i) {
      Real& rank = rank_of(vertices.values[i]);
      double leaving = std::bit_cast<double>(std::bit_cast<std::uint64_t>(0x1p52) | vertices.degrees[i]) - 0x1p52;
      if constexpr (kWeighted) leaving = vertices.values[i].leaving;
      const Real updated = rank_from(jumped, kept, vertices.folded[i]), next = step(updated, rank);
      found.largest_change = std::max(found.largest_change, std::bit_cast<std::int64_t>(change_of(rank, updated)));
      const std::uint64_t is_dangling = -std::uint64_t{leaving == 0};
      found.any_dangling |= is_dangling;
      terms[i] = std::bit_cast<double>(std::bit_cast<std::uint64_t>(double{next}) & is_dangling);
      rank = next;
      vertices.sent[i] = message_for(next, leaving);
    }
    return found;
  }
  /// Between 0 and 1, by a comparison of bits.
  static Real step_towards(Real updated, Real rank, double length) {
    const auto bits = std::bit_cast<std::int64_t>(rank + length * (updated - rank));
    return static_cast<Real>(
        std::bit_cast<double>(std::clamp(bits, std::int64_t{0}, std::bit_cast<std::int64_t>(1.0))));
  }
  [[nodiscard]] double probability_of(GlobalId id) const {
    const auto seed = std::ranges::lower_bound(seeds, id, {}, &Seeds::value_type::first);
    return seed != seeds.end() && seed->first == id ? seed->second : 0.0;
  }
  [[nodiscard]] bool sends(const Context& context) const {
    return !iterations || context.superstep() < *iterations;
  }
  static Real rank_from(double jumped, double kept, Received sum) {
    constexpr Received kBelowTwo = (Received{1} << 62) - 1; // only an edited checkpoint has more
    return static_cast<Real>(jumped + kept * by_bits::share_of(sum & kBelowTwo));
  }
  static Message message_for(Real rank, double leaving) {
    // A dangling vertex sends 0. With a branch for it, no loop could be vectorised.
    constexpr auto kInfinity = std::bit_cast<std::uint64_t>(std::numeric_limits<double>::infinity());
    const double share =
        static_cast<double>(rank) / (leaving + std::bit_cast<double>(kInfinity & -std::uint64_t{leaving == 0}));
    if constexpr (kWeighted)
      return static_cast<Message>(share);
    else
      return Message(by_bits::units_of(share));
  }
  void master(MasterContext& context) const {
    const bool enough = iterations
                            ? context.superstep() >= *iterations
                            : convergence.is_reached(context.aggregated(max_delta).value_or(1.0), context.superstep());
    if (enough) context.halt();
  }
};

template <class Real, bool kWeighted>
AlgorithmRun run_ranks(const DistributedGraph& graph, core::ThreadTeam& team, const AlgorithmOptions& options,
                       const RunOptions& run_options, Seeds seeds, std::span<const double> leaving) {
  using Program = RankProgram<Real, kWeighted>;
  const double damping = options[option::kDamping];
  const RankConvergence convergence(damping, options[option::kTolerance], graph.vertex_count);
  std::vector<LocalId> local_seeds;
  for (const auto& seed : seeds)
    if (const std::optional<LocalId> v = graph.find(seed.first)) local_seeds.push_back(*v);
  std::ranges::sort(local_seeds);
  const Program program{&graph, leaving, seeds, local_seeds, damping, options.given(option::kIterations), convergence};
  return run_for("rank", graph, team, program, run_options,
                 [](const auto& value) { return static_cast<double>(Program::rank_of(value)); });
}

} // namespace detail
/// \endcond

/// PageRank, or with `seeds` personalised PageRank, in reals of type double or float; by weights if the graph has them:
/// a vertex shares its value among its out-edges in proportion to their weights, and one whose edges weigh nothing in
/// all is dangling. With weights that are all 1 the bits are those of a graph without weights. Ends after
/// --iterations updates, or when the largest change of any vertex falls below --tolerance. Collective.
template <class Real>
AlgorithmRun rank_vertices(const DistributedGraph& graph, core::ThreadTeam& team, const AlgorithmOptions& options,
                           const RunOptions& run_options, Seeds seeds) {
  if (!graph.weighted) return detail::run_ranks<Real, false>(graph, team, options, run_options, seeds, {});
  require_non_negative_weights(graph, options.names, "PageRank needs");
  const std::vector<double> leaving = leaving_weights(graph, options.names, std::same_as<Real, float>);
  return detail::run_ranks<Real, true>(graph, team, options, run_options, seeds, leaving);
}

} // namespace pregel
