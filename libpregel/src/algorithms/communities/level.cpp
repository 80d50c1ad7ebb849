#include "level.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <limits>
#include <numeric>

#include "core/exact_sum.hpp"
#include "core/random.hpp"
#include "core/threads/interruption.hpp"
#include "group_weights.hpp"
#include "pregel/detail/thresholds.hpp"

namespace pregel {
namespace {

/// The numbers below a count, grouped by their keys: a counting sort.
class ByKey {
 public:
  template <class Key>
  ByKey(std::size_t count, std::uint32_t keys, const Key& key) : begins_(keys + std::size_t{2}), sorted_(count) {
    for (std::size_t i = 0; i < count; ++i) ++begins_[key(i) + std::size_t{2}];
    std::partial_sum(begins_.begin(), begins_.end(), begins_.begin());
    for (std::size_t i = 0; i < count; ++i) sorted_[begins_[key(i) + std::size_t{1}]++] = i;
  }
  [[nodiscard]] std::span<const std::size_t> operator[](std::uint32_t key) const noexcept {
    return std::span(sorted_).first(begins_[key + std::size_t{1}]).subspan(begins_[key]);
  }

 private:
  std::vector<std::size_t> begins_, sorted_;
};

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

/// Appends the arcs of a level, node by node. Each batch of moves reads a few arcs from all over them, which is slow on
/// disk. So they go there only if they leave no room for the rest. Members are local.
class ArcAppender {
 public:
  /// At `most` so many arcs will come.
  ArcAppender(Level& level, std::size_t most, bool weighs) : level_(level), weighs_(weighs) {
    if (!core::detail::has_room(most * bytes_of_an_arc() * 3)) { // else a vector may grow by doubling
      const core::detail::OnlyReserving reserving;
      reserve(most);
    }
  }
  void reserve(std::size_t arcs) {
    level_.ends.reserve(arcs);
    if (weighs_) level_.weights.reserve(arcs);
  }

  void add(std::uint32_t end, std::int64_t weight) {
    level_.ends.push_back(end);
    if (weighs_) level_.weights.push_back(weight);
  }
  void end_node() {
    constexpr std::size_t kArcsBetweenLooks = std::size_t{1} << 18, kBytesOfANode = 64; // of the moves
    level_.offsets.push_back(level_.ends.size());
    if (level_.ends.size() < next_look_) return;
    next_look_ = level_.ends.size() + kArcsBetweenLooks;
    is_on_disk_ = is_on_disk_ || !core::detail::make_room(kBytesOfANode * level_.nodes.size());
    if (!is_on_disk_ || level_.gathered != Gathered::none) return;
    core::detail::allow_on_disk(level_.ends);
    core::detail::allow_on_disk(level_.weights);
  }

 private:
  [[nodiscard]] std::size_t bytes_of_an_arc() const noexcept {
    return sizeof(std::uint32_t) + (weighs_ ? sizeof(std::int64_t) : 0);
  }

  Level& level_;
  bool weighs_, is_on_disk_ = false;
  std::size_t next_look_ = 1;
};

/// Owners learn of their ghosts, and all ranks of the totals.
void complete_level(Level& level) {
  const core::Communicator& comm = level.comm();
  std::array<std::uint64_t, 3> totals{
      static_cast<std::uint64_t>(std::reduce(level.strengths.begin(), level.strengths.end())), level.size(),
      level.ends.size()};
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

/// The member of a group with the smallest name, and something that goes with it.
struct FirstMember {
  GlobalId name = kNoVertex;
  Node with = kNoNode;

  void take(const FirstMember& other) noexcept {
    if (other.name <= name) *this = other;
  }
  friend bool operator==(const FirstMember&, const FirstMember&) = default;
};

/// By own group; with(node) goes with each own node.
template <class With>
std::vector<FirstMember> first_members(const Level& level, const Grouping& groups, const With& with) {
  std::vector<FirstMember> firsts(groups.groups.size());
  for (std::uint32_t node = 0; node < level.size(); ++node)
    firsts[groups.of[node]].take({level.names[node], with(node)});
  groups.groups.reduce(firsts, [](FirstMember& own, const FirstMember& other) { own.take(other); });
  return firsts;
}

/// Fills the arcs and the ghosts of the level above: those of the members of a node, summed by their end.
class ArcMerger {
 public:
  ArcMerger(const Level& level, const Grouping& above)
      : level_(level),
        above_(above),
        members_(level.size(), above.groups.size(), [&](std::size_t node) { return above.of[node]; }),
        known_(above.groups) {}

  /// Collective.
  void fill(Level& next) {
    const std::vector<Arc> arrived = exchange_rows();
    const ByKey arrived_at(arrived.size(), next.size(), [&](std::size_t i) { return arrived[i].node; });
    ArcAppender arcs(next, level_.ends.size() + arrived.size(), true);
    std::vector<std::uint32_t> slots; // of the other known nodes; 0 until one is a ghost
    const auto slot_of = [&](std::uint32_t end) {
      if (end < next.size()) return end;
      if (end - next.size() >= slots.size()) slots.resize(known_.size() - next.size());
      std::uint32_t& slot = slots[end - next.size()];
      if (slot == 0) slot = next.nodes.add(known_[end]);
      return slot;
    };
    for (std::uint32_t node = 0; node < next.size(); ++node) {
      add_members(node, arrived_at[node].size());
      for (const std::size_t i : arrived_at[node]) sums_.add(known_.add(arrived[i].end), arrived[i].weight);
      sums_.drain([&](std::uint32_t end, std::int64_t weight) {
        if (end != node) arcs.add(slot_of(end), weight);
      });
      arcs.end_node();
    }
  }

 private:
  struct Arc {
    std::uint32_t node;
    int rank; // of `node`
    Node end;
    std::int64_t weight;
  };

  void add_members(std::uint32_t group, std::uint64_t more_arcs) {
    if (group % 1024 == 0) core::interruption_point();
    for (const std::size_t node : members_[group]) more_arcs += level_.degree(static_cast<std::uint32_t>(node));
    sums_.expect(std::min<std::uint64_t>(more_arcs, known_.size()));
    for (const std::size_t node : members_[group]) {
      level_.for_each_arc(static_cast<std::uint32_t>(node),
                          [&](std::uint32_t end, std::int64_t weight) { sums_.add(above_.of[end], weight); });
    }
  }

  /// Sends what this rank has of other ranks' nodes, a bounded share at a time. Collective.
  std::vector<Arc> exchange_rows() {
    constexpr std::size_t kArcsOfARound = std::size_t{1} << 16U;
    std::vector<Arc> arrived, arcs;
    for (std::uint32_t group = known_.own_count();
         core::all_reduce_value(level_.comm(), group < known_.size() ? 1 : 0, core::Reduce::max) != 0; arcs.clear()) {
      for (; group < known_.size() && !detail::reaches(detail::Threshold::community_rounds, arcs.size(), kArcsOfARound);
           ++group) {
        add_members(group, 0);
        sums_.drain([&, node = known_[group]](std::uint32_t end, std::int64_t weight) {
          if (end != group) arcs.push_back({number_at_owner(node), rank_of(node), known_[end], weight});
        });
      }
      Requests requests(level_.exchange(), arcs.size(), [&](std::size_t i) { return arcs[i].rank; });
      const std::span<const Arc> some = requests.send([&](std::size_t i) { return arcs[i]; });
      arrived.insert(arrived.end(), some.begin(), some.end());
    }
    return arrived;
  }

  const Level& level_;
  const Grouping& above_;
  ByKey members_;
  KnownNodes known_; // of the level above
  GroupWeights sums_;
};

} // namespace

Level first_level(const DistributedGraph& graph, ItemExchange& exchange) {
  const core::Communicator& comm = *graph.comm;
  Level level{{exchange, graph.local_count}};
  level.graph = &graph;
  level.names.assign(graph.slot_ids.begin(), graph.slot_ids.begin() + graph.local_count);
  const ExchangePlan& plan = graph.plan;
  const auto reader = [&](std::size_t i) {
    return std::ranges::upper_bound(plan.send_offsets, i) - plan.send_offsets.begin() - 1;
  };
  {
    Requests requests(exchange, plan.send_vertices.size(), reader);
    const auto node_of = [&](std::size_t i) { return node_at(comm.rank(), index(plan.send_vertices[i])); };
    for (const Node mirror : requests.send(node_of)) level.nodes.add(mirror);
  }

  const int scale = scale_of_weights(graph);
  const bool weighs = has_edge_weights(graph);
  const Rows<Slot>& arcs = graph.in_arcs;
  level.strengths.resize(level.size());
  level.offsets.reserve(level.size() + std::size_t{1});
  ArcAppender copies(level, arcs.entries.size(), weighs);
  copies.reserve(arcs.entries.size());
  for (std::uint32_t node = 0; node < level.size(); ++node) {
    if (node % 1024 == 0) core::interruption_point();
    for (std::uint64_t a = arcs.offsets[node]; a < arcs.offsets[node + std::size_t{1}]; ++a) {
      const std::int64_t weight = weighs ? std::llround(std::ldexp(std::abs(arcs.weights[a]), scale)) : 1;
      const std::uint32_t end = index(arcs.entries[a]);
      level.strengths[node] += end == node ? 2 * weight : weight; // a loop has two ends
      if (end != node && weight != 0) copies.add(end, weight);
    }
    copies.end_node();
  }
  complete_level(level);
  return level;
}

Grouping groups_of_labels(ItemExchange& exchange, std::span<const GlobalId> labels) {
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
  return grouping_of(exchange, groups, static_cast<std::uint32_t>(own.size()));
}

Grouping named_groups(const Level& level, const Grouping& own) {
  std::vector<Node> names;
  for (const FirstMember& first : first_members(level, own, [&](std::uint32_t node) { return level.nodes[node]; }))
    names.push_back(first.with);
  names = own.groups.fetch_all(std::move(names));
  std::vector<Node> by_node(level.size());
  for (std::uint32_t node = 0; node < level.size(); ++node) by_node[node] = names[own.of[node]];
  return grouping_of(level.exchange(), level.nodes.fetch_all(std::move(by_node)), level.size());
}

Grouping nodes_of_groups(const Level& level, const Grouping& groups) {
  std::vector<std::uint8_t> has_members(groups.groups.size());
  for (std::uint32_t node = 0; node < level.size(); ++node) has_members[groups.of[node]] = 1;
  groups.groups.reduce(has_members, [](std::uint8_t& own, std::uint8_t) { own = 1; });
  std::vector<Node> names(has_members.size());
  std::uint32_t count = 0;
  for (std::size_t g = 0; g < names.size(); ++g)
    names[g] = has_members[g] != 0 ? node_at(level.comm().rank(), count++) : kNoNode;
  return renamed(groups, std::move(names), count);
}

Grouping gathered_nodes(const Level& level, Gathered which) {
  const core::Communicator& comm = level.comm();
  const auto moves = [&](std::uint32_t node) { return which == Gathered::all || level.degree(node) != 0; };
  std::uint32_t moving = 0;
  for (std::uint32_t node = 0; node < level.size(); ++node) moving += moves(node) ? 1U : 0U;
  std::uint32_t next = core::exclusive_scan_sum(comm, moving);
  const std::uint32_t gathered = core::all_reduce_value(comm, moving, core::Reduce::sum);
  std::uint32_t own_count = comm.rank() == 0 ? gathered : 0;
  std::vector<Node> names(level.size());
  for (std::uint32_t node = 0; node < level.size(); ++node)
    names[node] = moves(node) ? node_at(0, next++) : node_at(comm.rank(), own_count++);
  return grouping_of(level.exchange(), level.nodes.fetch_all(std::move(names)), own_count);
}

Level contract(const Level& level, const Grouping& above, Grouping& communities) {
  Level next{{level.exchange(), above.groups.own_count()}};
  next.gathered = level.gathered;
  next.precedences.resize(above.groups.size());
  const auto take_first = [](Precedence& own, const Precedence& other) { own = std::min(own, other); };
  for (std::uint32_t node = 0; node < level.size(); ++node)
    take_first(next.precedences[above.of[node]], level.precedence(node));
  above.groups.reduce(next.precedences, take_first);
  next.strengths = strengths_of(level, above);
  std::vector<Node> community_of;
  for (const FirstMember& first : first_members(level, above, [&](std::uint32_t node) { return communities[node]; })) {
    next.names.push_back(first.name);
    community_of.push_back(first.with);
  }
  communities = grouping_of(level.exchange(), std::exchange(community_of, {}), communities.groups.own_count());
  ArcMerger(level, above).fill(next);
  complete_level(next);
  communities = named_groups(next, communities);
  return next;
}

std::vector<std::int64_t> strengths_of(const Level& level, const Grouping& groups) {
  std::vector<std::int64_t> strengths(groups.groups.size());
  for (std::uint32_t node = 0; node < level.size(); ++node) strengths[groups.of[node]] += level.strengths[node];
  groups.groups.reduce(strengths, [](std::int64_t& own, std::int64_t other) { own += other; });
  return strengths;
}

double modularity_of(const Level& level, const Grouping& communities, double resolution) {
  std::int64_t between = 0;
  for (std::uint32_t node = 0; node < level.size(); ++node) {
    level.for_each_arc(node, [&](std::uint32_t end, std::int64_t weight) {
      between += communities.of[end] != communities.of[node] ? weight : 0;
    });
  }
  between = core::all_reduce_value(level.comm(), between, core::Reduce::sum);
  const auto share = [&](std::int64_t weight) {
    return static_cast<double>(weight) / static_cast<double>(level.total);
  };
  core::ExactSum by_chance;
  for (const std::int64_t strength : strengths_of(level, communities))
    if (strength != 0) by_chance.add(share(strength) * share(strength));
  return share(level.total - between) - resolution * core::sum_over_ranks(level.comm(), by_chance);
}

} // namespace pregel
