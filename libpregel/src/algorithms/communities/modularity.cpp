// Each rank counts the ends of edges at its vertices, by community; the totals of a community meet at one rank.
// All counts are integers, a community's term is rounded by itself, and terms are
// summed exactly: nothing depends on who counted. Weights are counted as integers too, of a unit that all ranks agree
// on: the largest weight has 126 bits less those that all arcs together may need.
#include <algorithm>
#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <numeric>
#include <utility>
#include <vector>

#include "algorithms/kernel_support.hpp"
#include "algorithms/on_threads.hpp"
#include "communities.hpp"
#include "core/key_numbering.hpp"
#include "core/mpi/collectives.hpp"
#include "core/random.hpp"
#include "pregel/detail/exchange/deliver.hpp"

namespace pregel {
namespace {

/// Directed edges of a community: how many, or what they weigh.
template <class Amount>
struct EdgeEnds {
  Amount inside, leaving, entering;

  EdgeEnds& operator+=(const EdgeEnds& other) noexcept {
    inside += other.inside;
    leaving += other.leaving;
    entering += other.entering;
    return *this;
  }
};
template <class Amount>
struct CommunityEnds {
  GlobalId community;
  EdgeEnds<Amount> ends;
};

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
  EdgeWeight(const DistributedGraph& graph, core::ThreadTeam& team) {
    const ArcWeights& weights = graph.in_arcs.weights;
    const auto raise = [](double& largest, double other) { largest = std::max(largest, std::abs(other)); };
    auto largest = fold_on_threads<double>(
        team, weights.size(), [&](double& so_far, std::size_t a) { raise(so_far, weights[a]); }, raise);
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
  EdgeEnds<Amount> ends{};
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

/// Replaces the items of each community by their sum. They are dealt to shares by their communities, so that the table of a
/// share stays in the cache. Local.
template <class Item>
void add_up_by_community(core::ThreadTeam& team, core::UntouchedVector<Item>& all) {
  const std::size_t count = all.size();
  constexpr std::size_t kItemsOfAShare = 8192, kMostShares = 1024;
  const std::size_t share_count = std::min(count / kItemsOfAShare + 1, kMostShares);
  Buckets<Item> shares(
      team, count, share_count,
      [&](std::size_t i) { return (core::mix64(number(all[i].community)) >> 32U) * share_count >> 32U; },
      [&](std::size_t i) { return all[i]; });
  std::vector<std::size_t> firsts(share_count + 1); // at first the number of sums in the share before
  team.for_blocks(share_count, 1, [&](int, std::size_t s, std::size_t) {
    const std::span<Item> items = shares[s];
    core::detail::KeyNumbering numbers;
    numbers.reset(std::min(items.size(), 2 * kItemsOfAShare));
    std::size_t sums = 0;
    for (const Item item : items) {
      const std::uint32_t place = numbers.add(number(item.community));
      if (place < sums)
        items[place].ends += item.ends;
      else
        items[sums++] = item;
    }
    firsts[s + 1] = sums;
  });
  std::partial_sum(firsts.begin(), firsts.end(), firsts.begin());
  all.resize(firsts.back());
  team.for_blocks(share_count, 1, [&](int, std::size_t s, std::size_t) {
    std::ranges::copy(shares[s].first(firsts[s + 1] - firsts[s]), all.data() + firsts[s]);
  });
}

/// Of each community, on one of the ranks. Collective.
template <class Measure>
auto totals_of_communities(const Measure& measure, const DistributedGraph& graph, core::ThreadTeam& team,
                           std::span<const GlobalId> by_slot) {
  using Item = CommunityEnds<typename Measure::Amount>;
  constexpr std::size_t kRowsOfABlock = 256;
  core::UntouchedVector<Item> items(graph.local_count);
  team.for_blocks(items.size(), kRowsOfABlock, [&](int, std::size_t begin, std::size_t end) {
    for (std::size_t v = begin; v < end; ++v)
      items[v] = {by_slot[v], ends_at(graph, static_cast<std::uint32_t>(v), by_slot, measure)};
  });
  add_up_by_community(team, items);
  const auto ranks = static_cast<unsigned>(graph.comm->size());
  if (ranks == 1) return items;
  core::UntouchedVector<Item> arrived;
  deliver(
      *graph.comm, items,
      [&](const Item& item) { return static_cast<int>(core::mix64(number(item.community)) % ranks); },
      [&](std::span<const Item> some) { arrived.insert(arrived.end(), some.begin(), some.end()); });
  items = std::move(arrived);
  add_up_by_community(team, items);
  return items;
}

struct ModularitySums {
  core::ExactSum inside, leaving, products;

  void merge(const ModularitySums& other) {
    inside.merge(other.inside);
    leaving.merge(other.leaving);
    products.merge(other.products);
  }
};

template <class Measure>
std::optional<double> modularity_by(const Measure& measure, const DistributedGraph& graph, core::ThreadTeam& team,
                                    std::span<const GlobalId> by_slot) {
  const auto totals = totals_of_communities(measure, graph, team, by_slot);
  const auto add = [&](ModularitySums& sums, std::size_t i) {
    const auto& ends = totals[i].ends;
    sums.inside.add(static_cast<double>(ends.inside));
    sums.leaving.add(static_cast<double>(ends.leaving));
    sums.products.add(static_cast<double>(ends.leaving) * static_cast<double>(ends.entering));
  };
  const auto [inside, leaving, products] =
      fold_on_threads<ModularitySums>(team, totals.size(), add, std::mem_fn(&ModularitySums::merge));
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
  return weighs ? modularity_by(EdgeWeight(graph, team), graph, team, communities)
                : modularity_by(EdgeCount(), graph, team, communities);
}

} // namespace pregel
