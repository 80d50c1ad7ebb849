#include "level.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <limits>
#include <numeric>

#include "core/threads/interruption.hpp"
#include "pregel/exchange/deliver.hpp"

namespace pregel {
namespace {

struct LevelArc {
  std::uint32_t node, end;
  std::int64_t weight;
};

/// Calls add(i) for each i below `count` whose key(i) is 0, then done(0), and so on for all keys: a counting sort.
template <class Key, class Add, class Done>
void for_each_by_key(std::size_t count, std::uint32_t keys, Key&& key, Add&& add, Done&& done) {
  std::vector<std::size_t> next(keys + std::size_t{1}), sorted(count);
  for (std::size_t i = 0; i < count; ++i) ++next[key(i) + std::size_t{1}];
  std::partial_sum(next.begin(), next.end(), next.begin());
  for (std::size_t i = 0; i < count; ++i) sorted[next[key(i)]++] = i;
  std::size_t at = 0;
  for (std::uint32_t k = 0; k < keys; ++k) {
    core::interruption_point();
    while (at < next[k]) add(sorted[at++]);
    done(k);
  }
}

void append_row(Level& level, GroupWeights& sums) {
  sums.drain([&](std::uint32_t end, std::int64_t weight) {
    level.ends.push_back(end);
    level.weights.push_back(weight);
  });
  level.offsets.push_back(level.ends.size());
}

/// Parallel arcs become one.
void set_arcs(Level& level, const std::vector<LevelArc>& arcs) {
  level.offsets.assign(1, 0);
  level.ends.clear();
  level.weights.clear();
  level.ends.reserve(arcs.size());
  level.weights.reserve(arcs.size());
  GroupWeights sums(level.size());
  for_each_by_key(
      arcs.size(), level.size(), [&](std::size_t i) { return arcs[i].node; },
      [&](std::size_t i) { sums.add(arcs[i].end, arcs[i].weight); }, [&](std::uint32_t) { append_row(level, sums); });
}

void replicate_if_small(Level& level, std::uint64_t small_level) {
  if (level.replicated) return;
  if (core::all_reduce_value<std::uint64_t>(*level.comm, level.ends.size(), core::Reduce::sum) >= small_level) return;
  std::vector<LevelArc> mine;
  for (std::uint32_t node = 0; node < level.size(); ++node)
    level.for_each_arc(node, [&](std::uint32_t end, std::int64_t weight) { mine.push_back({node, end, weight}); });
  set_arcs(level, core::all_gather_varying<LevelArc>(*level.comm, mine));
  level.replicated = true;
}

/// False also where arcs have marks of directions.
bool has_edge_weights(const DistributedGraph& graph) {
  return graph.directed ? graph.signed_weights : graph.weighted;
}

/// The power of two by which weights become integers whose sum is below 2^62. Collective.
int scale_of_weights(const DistributedGraph& graph) {
  if (!has_edge_weights(graph)) return 0;
  double largest = std::numeric_limits<double>::min();
  for (std::size_t a = 0; a < graph.in_arcs.entries.size(); ++a) largest = std::max(largest, graph.in_arcs.weights[a]);
  largest = core::all_reduce_value(*graph.comm, largest, core::Reduce::max);
  return 60 - static_cast<int>(std::bit_width(graph.arc_count)) - std::ilogb(largest);
}

} // namespace

Grouping singletons(std::size_t nodes) {
  Grouping groups(nodes);
  std::iota(groups.begin(), groups.end(), 0U);
  return groups;
}

std::uint32_t renumber_groups(Grouping& groups) {
  if (groups.empty()) return 0;
  std::vector<std::uint32_t> from_one(std::ranges::max(groups) + std::size_t{1});
  std::uint32_t count = 0;
  for (std::uint32_t& group : groups) {
    if (from_one[group] == 0) from_one[group] = ++count;
    group = from_one[group] - 1;
  }
  return count;
}

Level first_level(const DistributedGraph& graph, const VertexNumbers& numbers, std::uint64_t small_level) {
  Level level{graph.comm, false, std::vector<std::int64_t>(numbers.size()), 0, {0}, {}, {}};
  const int scale = scale_of_weights(graph);
  const std::vector<std::uint32_t> node_of = numbers.by_slot(graph);
  const Rows<Slot>& arcs = graph.in_arcs;
  level.ends.reserve(arcs.entries.size());
  level.weights.reserve(arcs.entries.size());
  GroupWeights sums(level.size());
  for (std::uint32_t node = 0; node < level.size(); ++node) {
    if (graph.owner(numbers.id(node)) != graph.comm->rank()) continue;
    core::interruption_point();
    const LocalId v = *graph.find(numbers.id(node));
    level.offsets.resize(node + std::size_t{1}, level.ends.size());
    for (std::uint64_t a = arcs.offsets[index(v)]; a < arcs.offsets[index(v) + std::size_t{1}]; ++a) {
      const std::int64_t weight =
          has_edge_weights(graph) ? std::llround(std::ldexp(std::abs(arcs.weights[a]), scale)) : 1;
      const std::uint32_t end = node_of[index(arcs.entries[a])];
      level.strengths[node] += end == node ? 2 * weight : weight; // a loop has two ends
      if (end != node && weight != 0) sums.add(end, weight);
    }
    append_row(level, sums);
  }
  level.offsets.resize(level.size() + std::size_t{1}, level.ends.size());
  core::all_reduce(*graph.comm, std::span(level.strengths), core::Reduce::sum);
  level.total = std::reduce(level.strengths.begin(), level.strengths.end());
  replicate_if_small(level, small_level);
  return level;
}

Level contract(const Level& level, const Grouping& groups, std::uint32_t count, std::uint64_t small_level) {
  Level next{level.comm, level.replicated, std::vector<std::int64_t>(count), level.total, {}, {}, {}};
  std::vector<LevelArc> arcs;
  arcs.reserve(level.ends.size());
  GroupWeights sums(count);
  const auto add = [&](std::size_t node) {
    next.strengths[groups[node]] += level.strengths[node];
    level.for_each_arc(static_cast<std::uint32_t>(node),
                       [&](std::uint32_t end, std::int64_t weight) { sums.add(groups[end], weight); });
  };
  const auto done = [&](std::uint32_t group) {
    sums.drain([&](std::uint32_t end, std::int64_t weight) {
      if (end != group) arcs.push_back({group, end, weight});
    });
  };
  for_each_by_key(
      level.size(), count, [&](std::size_t node) { return groups[node]; }, add, done);
  if (const auto ranks = static_cast<std::uint32_t>(level.comm->size()); !level.replicated)
    arcs = delivered(*level.comm, arcs, [ranks](const LevelArc& arc) { return static_cast<int>(arc.node % ranks); });
  set_arcs(next, arcs);
  replicate_if_small(next, small_level);
  return next;
}

double modularity_of(const Level& level, const Grouping& communities, double resolution) {
  std::vector<std::int64_t> strengths(level.size());
  std::int64_t between = 0;
  for (std::uint32_t node = 0; node < level.size(); ++node) {
    strengths[communities[node]] += level.strengths[node];
    level.for_each_arc(node, [&](std::uint32_t end, std::int64_t weight) {
      between += communities[end] != communities[node] ? weight : 0;
    });
  }
  if (!level.replicated) between = core::all_reduce_value(*level.comm, between, core::Reduce::sum);
  const auto share = [&](std::int64_t weight) {
    return static_cast<double>(weight) / static_cast<double>(level.total);
  };
  double by_chance = 0;
  for (const std::int64_t strength : strengths) by_chance += share(strength) * share(strength);
  return share(level.total - between) - resolution * by_chance;
}

} // namespace pregel
