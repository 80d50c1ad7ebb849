// Each rank counts the ends of edges at its vertices, by community; the totals of a community meet at one rank.
// All counts are integers, a community's term is rounded by itself, and terms are
// summed exactly: nothing depends on who counted. Weights are counted as integers too, of a unit that all ranks agree
// on: the largest weight has 126 bits less those that all arcs together may need.
#include <algorithm>
#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <unordered_map>
#include <utility>
#include <vector>

#include "algorithms/kernel_support.hpp"
#include "communities.hpp"
#include "core/mpi/collectives.hpp"
#include "core/random.hpp"
#include "pregel/exchange/deliver.hpp"

namespace pregel {
namespace {

/// Directed edges of a community: how many, or what they weigh.
template <class Amount>
struct EdgeEnds {
  Amount inside = 0, leaving = 0, entering = 0;

  EdgeEnds& operator+=(const EdgeEnds& other) noexcept {
    inside += other.inside;
    leaving += other.leaving;
    entering += other.entering;
    return *this;
  }
};
template <class Amount>
using EndsByCommunity = std::unordered_map<GlobalId, EdgeEnds<Amount>>;

/// An edge counts as one.
struct EdgeCount {
  using Amount = std::uint64_t;
  [[nodiscard]] Amount of(double) const noexcept { return 1; }
};

/// An edge counts as its weight, in units of a power of two.
class EdgeWeight {
 public:
  using Amount = core::Uint128;

  /// Collective.
  explicit EdgeWeight(const DistributedGraph& graph) {
    double largest = 0;
    for (std::uint64_t a = 0; a < graph.in_arcs.weights.size(); ++a)
      largest = std::max(largest, std::abs(graph.in_arcs.weights[a]));
    largest = core::all_reduce_value(*graph.comm, largest, core::Reduce::max);
    const int spare = std::bit_width(2 * graph.arc_count);
    if (largest > 0) unit_ = std::ilogb(largest) + 1 + spare - 126;
  }
  [[nodiscard]] Amount of(double weight) const noexcept {
    return static_cast<Amount>(std::ldexp(std::abs(weight), -unit_));
  }

 private:
  int unit_ = 0; // its exponent
};

/// Of the edges at local vertex `v`; an edge is inside where it ends.
template <class Measure>
EdgeEnds<typename Measure::Amount> ends_at(const DistributedGraph& graph, std::uint32_t v,
                                           std::span<const GlobalId> community, const Measure& measure) {
  using Amount = typename Measure::Amount;
  EdgeEnds<Amount> ends;
  for (std::uint64_t arc = graph.in_arcs.offsets[v]; arc < graph.in_arcs.offsets[v + 1]; ++arc) {
    const std::uint32_t other = index(graph.in_arcs.entries[arc]);
    const double label = graph.in_arcs.weights[arc];
    const Amount amount = measure.of(label);
    const Amount inside = community[v] == community[other] ? amount : 0;
    if (graph.directed) {
      const bool enters = graph.signed_weights ? !SignedWeight::is_against(label) : ArcDirection::in(label);
      const bool leaves = graph.signed_weights ? !enters || other == v : ArcDirection::out(label);
      ends.leaving += leaves ? amount : 0;
      ends.entering += enters ? amount : 0;
      ends.inside += enters ? inside : 0;
    } else {
      const Amount ways = other == v ? 2 : 1; // the other way has an arc of its own, unless it is a loop
      ends += {inside * ways, amount * ways, amount * ways};
    }
  }
  return ends;
}

template <class Measure>
EndsByCommunity<typename Measure::Amount> count_here(const DistributedGraph& graph, core::ThreadTeam& team,
                                                     std::span<const GlobalId> community, const Measure& measure) {
  constexpr std::size_t kBlock = 1024;
  std::vector<EndsByCommunity<typename Measure::Amount>> counted(static_cast<std::size_t>(team.size()));
  team.for_blocks(graph.local_count, kBlock, [&](int thread, std::size_t begin, std::size_t end) {
    for (std::size_t v = begin; v < end; ++v) {
      if (graph.in_arcs.length(v) == 0) continue;
      counted[static_cast<std::size_t>(thread)][community[v]] +=
          ends_at(graph, static_cast<std::uint32_t>(v), community, measure);
    }
  });
  auto all = std::move(counted[0]);
  for (std::size_t thread = 1; thread < counted.size(); ++thread)
    for (const auto& [name, ends] : counted[thread]) all[name] += ends;
  return all;
}

template <class Measure>
std::optional<double> modularity_by(const Measure& measure, const DistributedGraph& graph, core::ThreadTeam& team,
                                    std::span<const GlobalId> communities) {
  const std::vector<GlobalId> by_slot = values_by_slot(graph, communities);
  core::ExactSum inside, leaving, products;
  for (const auto& [name, ends] : sums_by_id(*graph.comm, count_here(graph, team, by_slot, measure))) {
    inside.add(static_cast<double>(ends.inside));
    leaving.add(static_cast<double>(ends.leaving));
    products.add(static_cast<double>(ends.leaving) * static_cast<double>(ends.entering));
  }
  const double all = core::sum_over_ranks(*graph.comm, leaving);
  const double all_inside = core::sum_over_ranks(*graph.comm, inside);
  const double all_products = core::sum_over_ranks(*graph.comm, products);
  if (all == 0) return std::nullopt;
  return all_inside / all - all_products / all / all;
}

} // namespace

std::optional<double> modularity(const DistributedGraph& graph, core::ThreadTeam& team,
                                 std::span<const GlobalId> communities) {
  const bool weighs = graph.directed ? graph.signed_weights : graph.weighted;
  return weighs ? modularity_by(EdgeWeight(graph), graph, team, communities)
                : modularity_by(EdgeCount(), graph, team, communities);
}

} // namespace pregel
