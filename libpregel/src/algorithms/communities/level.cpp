#include "level.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <bit>
#include <cmath>
#include <functional>
#include <limits>
#include <numeric>

#include "core/detail/exact_sum.hpp"
#include "core/random.hpp"
#include "level_arcs.hpp"

namespace pregel {
namespace {

/// False also where arcs have marks of directions.
bool has_edge_weights(const DistributedGraph& graph) {
  return graph.directed ? graph.signed_weights : graph.weighted;
}

/// The power of two by which weights become integers whose sum is below 2^62. Collective.
int scale_of_weights(const DistributedGraph& graph, core::ThreadTeam& team) {
  if (!has_edge_weights(graph)) return 0;
  const auto raise = [](double& largest, double other) { largest = std::max(largest, other); };
  auto largest = fold_on_threads<double>(
      team, graph.in_arcs.entries.size(),
      [&](double& so_far, std::size_t a) { raise(so_far, graph.in_arcs.weights[a]); }, raise);
  largest =
      core::all_reduce_value(*graph.comm, std::max(largest, std::numeric_limits<double>::min()), core::Reduce::max);
  return 60 - static_cast<int>(std::bit_width(graph.arc_count)) - std::ilogb(largest);
}

/// Owners learn of their ghosts, and all ranks of the totals.
void complete_level(Level& level) {
  const core::Communicator& comm = level.comm();
  const std::int64_t strength =
      sum_on_threads(level.team(), level.size(), [&](std::size_t node) { return level.strengths[node]; });
  std::array<std::uint64_t, 3> totals{static_cast<std::uint64_t>(strength), level.size(), level.ends.size()};
  core::all_reduce(comm, std::span<std::uint64_t>(totals), core::Reduce::sum);
  level.total = static_cast<std::int64_t>(totals[0]);
  level.node_count = totals[1];
  level.arc_count = totals[2];
  if (comm.size() == 1) return;
  const auto slot_of = [&](std::size_t i) { return static_cast<std::uint32_t>(level.size() + i); };
  Requests requests(level.exchange(), level.nodes.size() - level.size(),
                    [&](std::size_t i) { return rank_of(level.nodes[slot_of(i)]); });
  const auto ghosts = requests.send([&](std::size_t i) {
    return std::array{number_at_owner(level.nodes[slot_of(i)]), slot_of(i)};
  });
  Rows<Node>& rows = level.ghosts_of;
  rows.offsets.assign(level.size() + std::size_t{2}, 0);
  for (const auto& [node, slot] : ghosts) ++rows.offsets[node + std::size_t{2}];
  std::partial_sum(rows.offsets.begin(), rows.offsets.end(), rows.offsets.begin());
  rows.entries.resize(ghosts.size());
  auto next = ghosts.begin();
  for (int rank = 0; const std::size_t count : requests.arrivals()) {
    for (std::size_t i = 0; i < count; ++i, ++next)
      rows.entries[rows.offsets[next->front() + std::size_t{1}]++] = node_at(rank, next->back());
    ++rank;
  }
}

/// What a group takes from its members.
struct FirstMember {
  GlobalId name; ///< the smallest
  Node with;     ///< what goes with that member

  void take(const FirstMember& other) noexcept {
    if (other.name <= name) *this = other;
  }
};

/// By own group; with(node) goes with each own node.
template <class With>
NodeArray<FirstMember> first_members(const Level& level, const Grouping& groups, const With& with) {
  core::ThreadTeam& team = level.team();
  constexpr FirstMember kNoMember{kNoVertex, kNoNode};
  NodeArray<FirstMember> firsts = array_on_threads(team, groups.groups.size(), [&](std::size_t) { return kNoMember; });
  const SharedUpdates shared(team);
  for_each_on_threads(team, level.size(),
                      [&](std::size_t node) { shared.lower(firsts[groups.of[node]].name, level.names[node]); });
  for_each_on_threads(team, level.size(), [&](std::size_t node) {
    FirstMember& first = firsts[groups.of[node]];
    if (first.name == level.names[node]) first.with = with(static_cast<std::uint32_t>(node));
  });
  groups.groups.reduce(
      firsts, [](FirstMember& own, const FirstMember& other) { own.take(other); },
      [](const FirstMember& first) { return first.with != kNoNode; });
  return firsts;
}

/// By own group.
NodeArray<Precedence> precedences_of(const Level& level, const Grouping& groups, const GroupMembers& members) {
  constexpr Precedence kLast{~std::uint64_t{0}, kNoVertex};
  NodeArray<Precedence> precedences = array_on_threads(level.team(), groups.groups.size(), [&](std::size_t group) {
    Precedence first = kLast;
    for (const std::uint32_t node : members[group]) first = std::min(first, level.precedence(node));
    return first;
  });
  groups.groups.reduce(
      precedences, [](Precedence& own, const Precedence& other) { own = std::min(own, other); },
      [&](const Precedence& first) { return first != kLast; });
  return precedences;
}

} // namespace

Level first_level(const DistributedGraph& graph, ItemExchange& exchange, core::ThreadTeam& team) {
  const core::Communicator& comm = *graph.comm;
  Level level{{exchange, team, graph.local_count}};
  level.graph = &graph;
  level.names = array_on_threads(team, graph.local_count, [&](std::size_t v) { return graph.slot_ids[v]; });
  const ExchangePlan& plan = graph.plan;
  const auto reader = [&](std::size_t i) {
    return std::ranges::upper_bound(plan.send_offsets, i) - plan.send_offsets.begin() - 1;
  };
  {
    Requests requests(exchange, plan.send_vertices.size(), reader);
    const auto node_of = [&](std::size_t i) { return node_at(comm.rank(), index(plan.send_vertices[i])); };
    for (const Node mirror : requests.send(node_of)) level.nodes.add(mirror);
  }
  copy_arcs(graph, has_edge_weights(graph), scale_of_weights(graph, team), level);
  complete_level(level);
  return level;
}

Grouping groups_of_labels(ItemExchange& exchange, core::ThreadTeam& team, std::span<const GlobalId> labels) {
  const core::Communicator& comm = exchange.comm();
  const auto distinct = [](std::vector<GlobalId> some) {
    std::ranges::sort(some);
    some.erase(std::unique(some.begin(), some.end()), some.end());
    return some;
  };
  const auto place_in = [](const std::vector<GlobalId>& sorted, GlobalId label) {
    return static_cast<std::uint32_t>(std::ranges::lower_bound(sorted, label) - sorted.begin());
  };
  const std::vector<GlobalId> mine = distinct({labels.begin(), labels.end()});
  Requests requests(exchange, mine.size(),
                    [&](std::size_t i) { return core::mix64(number(mine[i])) % static_cast<unsigned>(comm.size()); });
  const std::span<const GlobalId> asked = requests.send([&](std::size_t i) { return mine[i]; });
  const std::vector<GlobalId> own = distinct({asked.begin(), asked.end()});
  std::vector<Node> of_mine(mine.size()), groups(labels.size());
  requests.reply([&](std::size_t j) { return node_at(comm.rank(), place_in(own, asked[j])); },
                 [&](std::size_t i, Node group) { of_mine[i] = group; });
  std::ranges::transform(labels, groups.begin(), [&](GlobalId label) { return of_mine[place_in(mine, label)]; });
  return grouping_of({exchange, team, static_cast<std::uint32_t>(own.size())}, groups);
}

Grouping named_groups(const Level& level, const Grouping& own) {
  core::ThreadTeam& team = level.team();
  const NodeArray<FirstMember> firsts =
      first_members(level, own, [&](std::uint32_t node) { return level.nodes[node]; });
  const NodeArray<Node> names = own.groups.fetch_all(
      array_on_threads(team, firsts.size(), [&](std::size_t group) { return firsts[group].with; }));
  NodeArray<Node> by_node = array_on_threads(team, level.size(), [&](std::size_t node) { return names[own.of[node]]; });
  return grouping_of(level.nodes.others(level.size()), level.nodes.fetch_all(std::move(by_node)));
}

Grouping nodes_of_groups(const Level& level, const Grouping& groups) {
  core::ThreadTeam& team = level.team();
  NodeArray<std::uint8_t> has_members(groups.groups.size(), 0);
  for_each_on_threads(team, level.size(), [&](std::size_t node) {
    const std::atomic_ref has_one(has_members[groups.of[node]]);
    if (has_one.load(std::memory_order_relaxed) == 0) has_one.store(1, std::memory_order_relaxed);
  });
  groups.groups.reduce(has_members, [](std::uint8_t& own, std::uint8_t) { own = 1; });
  NodeArray<Node> names(has_members.size());
  std::size_t count = 0;
  place_on_threads(
      team, names.size(), [&](std::size_t g) { return has_members[g]; }, [&](std::size_t all) { count = all; },
      [&, rank = level.comm().rank()](std::size_t g, std::size_t place) {
        names[g] = has_members[g] != 0 ? node_at(rank, static_cast<std::uint32_t>(place)) : kNoNode;
      });
  return renamed(groups, std::move(names), static_cast<std::uint32_t>(count));
}

Grouping gathered_nodes(const Level& level, Gathered which) {
  const core::Communicator& comm = level.comm();
  const auto moves = [&](std::size_t node) {
    return which == Gathered::all || level.degree(static_cast<std::uint32_t>(node)) != 0 ? 1U : 0U;
  };
  const std::uint32_t moving = sum_on_threads(level.team(), level.size(), moves);
  const std::uint32_t first_moving = core::exclusive_scan_sum(comm, moving);
  const std::uint32_t gathered = core::all_reduce_value(comm, moving, core::Reduce::sum);
  const std::uint32_t first_staying = comm.rank() == 0 ? gathered : 0;
  NodeArray<Node> names(level.size());
  place_on_threads(
      level.team(), level.size(), moves, [](std::size_t) {},
      [&](std::size_t node, std::size_t moved) {
        names[node] = moves(node) != 0 ? node_at(0, static_cast<std::uint32_t>(first_moving + moved))
                                       : node_at(comm.rank(), static_cast<std::uint32_t>(first_staying + node - moved));
      });
  return grouping_of(level.nodes.others(first_staying + level.size() - moving),
                     level.nodes.fetch_all(std::move(names)));
}

Level contract(const Level& level, const Grouping& above, Grouping& communities) {
  core::ThreadTeam& team = level.team();
  const GroupMembers members(level, above);
  Level next{level.nodes.others(above.groups.own_count())};
  next.gathered = level.gathered;
  next.precedences = precedences_of(level, above, members);
  next.strengths = strengths_of(level, above);
  {
    const NodeArray<FirstMember> firsts =
        first_members(level, above, [&](std::uint32_t node) { return communities[node]; });
    next.names = array_on_threads(team, firsts.size(), [&](std::size_t node) { return firsts[node].name; });
    communities =
        grouping_of(level.nodes.others(communities.groups.own_count()),
                    array_on_threads(team, firsts.size(), [&](std::size_t node) { return firsts[node].with; }));
  }
  merge_arcs(level, above, members, next);
  complete_level(next);
  communities = named_groups(next, communities);
  return next;
}

NodeArray<std::int64_t> strengths_of(const Level& level, const Grouping& groups) {
  NodeArray<std::int64_t> strengths =
      array_on_threads(level.team(), groups.groups.size(), [](std::size_t) { return std::int64_t{0}; });
  const SharedUpdates shared(level.team());
  for_each_on_threads(level.team(), level.size(),
                      [&](std::size_t node) { shared.add(strengths[groups.of[node]], level.strengths[node]); });
  groups.groups.reduce(strengths, [](std::int64_t& own, std::int64_t other) { own += other; });
  return strengths;
}

double modularity_of(const Level& level, const Grouping& communities, double resolution) {
  const auto leaving = [&](std::size_t node) {
    std::int64_t sum = 0;
    level.for_each_arc(static_cast<std::uint32_t>(node), [&](std::uint32_t end, std::int64_t weight) {
      sum += communities.of[end] != communities.of[node] ? weight : 0;
    });
    return sum;
  };
  const std::int64_t between =
      core::all_reduce_value(level.comm(), sum_on_threads(level.team(), level.size(), leaving), core::Reduce::sum);
  const auto share = [&](std::int64_t weight) {
    return static_cast<double>(weight) / static_cast<double>(level.total);
  };
  const NodeArray<std::int64_t> strengths = strengths_of(level, communities);
  const auto add_square = [&](core::ExactSum& sum, std::size_t group) {
    if (strengths[group] != 0) sum.add(share(strengths[group]) * share(strengths[group]));
  };
  const auto by_chance =
      fold_on_threads<core::ExactSum>(level.team(), strengths.size(), add_square, std::mem_fn(&core::ExactSum::merge));
  return share(level.total - between) - resolution * core::sum_over_ranks(level.comm(), by_chance);
}

} // namespace pregel
