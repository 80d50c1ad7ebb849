// Moves of nodes between groups, the same on any number of ranks. A sweep visits the nodes of which a neighbour has
// moved, in random batches. The nodes of a batch propose their best moves at once, and the owner of each group admits
// them in a random order while they still gain. On a gathered level nodes move one by one, which is the sequential
// algorithm.
#include <algorithm>
#include <array>
#include <atomic>
#include <cmath>
#include <optional>
#include <utility>

#include "core/random.hpp"
#include "core/threads/interruption.hpp"
#include "group_weights.hpp"
#include "level.hpp"

namespace pregel {
namespace {

constexpr int kMostSweeps = 32; // neighbours in one batch may undo each other's moves

/// What both ways of moving share. With `bounds` only nodes that are alone in their group move, and within their bound:
/// a group then loses a node only by becoming empty, so a node joins a neighbour, and groups stay connected.
class MoveJudge {
 public:
  /// Collective.
  MoveJudge(const Level& level, Grouping& grouping, const Grouping* bounds, const MoveOptions& options)
      : level_(level),
        grouping_(grouping),
        bounds_(bounds),
        random_(options.seed, bounds != nullptr ? 1 : 0),
        penalty_(options.resolution / static_cast<double>(std::max<std::int64_t>(1, level.total))) {
    const std::vector<std::int64_t> strengths = strengths_of(level, grouping);
    groups_.resize(strengths.size());
    for (std::size_t g = 0; g < strengths.size(); ++g) groups_[g] = {strengths[g], level.names[g]};
  }

 protected:
  struct Group {
    std::int64_t strength;
    GlobalId name; ///< the smallest wins a tie
  };
  struct Move {
    std::uint32_t node, group;
    double gain;         ///< in modularity, times half the total weight
    std::int64_t weight; ///< of the node's arcs into the group, less those into its own
  };

  /// Another for each node, and in each sweep.
  [[nodiscard]] std::uint64_t priority(std::uint32_t node) const noexcept {
    return core::mix64(number(level_.names[node]) ^ salt_);
  }
  [[nodiscard]] bool is_alone(std::uint32_t node) const noexcept {
    return grouping_.of[node] == node && groups_[node].strength == level_.strengths[node];
  }
  [[nodiscard]] bool may_move(std::uint32_t node) const noexcept { return bounds_ == nullptr || is_alone(node); }

  /// Calls visit(group, weight) for the arcs along which a node may move.
  template <class Visit>
  void for_each_way(std::uint32_t node, const Visit& visit) const {
    const std::uint32_t* const group_of = grouping_.of.data();
    if (bounds_ == nullptr)
      return level_.for_each_arc(node, [&](std::uint32_t end, std::int64_t weight) { visit(group_of[end], weight); });
    level_.for_each_arc(node, [&, bound = bounds_->of[node]](std::uint32_t end, std::int64_t weight) {
      if (bounds_->of[end] == bound) visit(group_of[end], weight);
    });
  }

  [[nodiscard]] std::optional<Move> best_move(std::uint32_t node, GroupWeights& sums) const {
    if (!may_move(node)) return std::nullopt;
    sums.expect(level_.degree(node));
    for_each_way(node, [&](std::uint32_t group, std::int64_t weight) {
      __builtin_prefetch(&groups_[group]);
      sums.add(group, weight);
    });
    const std::uint32_t own = grouping_.of[node];
    const std::int64_t inside = sums.of(own), rest = groups_[own].strength - level_.strengths[node];
    const double cost = penalty_ * static_cast<double>(level_.strengths[node]);
    Move best{node, own, 0, 0};
    sums.drain([&](std::uint32_t group, std::int64_t weight) {
      const double gain =
          static_cast<double>(weight - inside) - cost * static_cast<double>(groups_[group].strength - rest);
      if (gain > best.gain || (gain == best.gain && groups_[group].name < groups_[best.group].name))
        best = {node, group, gain, weight - inside}; // the gain is not positive for its own group
    });
    return best.gain > 0 ? std::optional(best) : std::nullopt;
  }

  /// A visit is a chain of cache misses: node, arcs, neighbours' groups, their strengths. Each link is fetched for another
  /// of the next nodes.
  void prefetch_after(std::span<const std::uint32_t> order, std::size_t i) const noexcept {
    constexpr std::size_t kStep = 4;
    if (i + 4 * kStep >= order.size()) return;
    const auto for_first_ends = [&](std::uint32_t node, auto&& visit) {
      const std::uint64_t first = level_.offsets[node];
      for (std::uint64_t a = first; a < std::min(first + 8, level_.offsets[node + std::size_t{1}]); ++a)
        visit(level_.ends[a]);
    };
    const std::uint32_t farthest = order[i + 4 * kStep], far = order[i + 3 * kStep];
    __builtin_prefetch(&level_.offsets[farthest]);
    __builtin_prefetch(&level_.strengths[farthest]);
    __builtin_prefetch(&grouping_.of[farthest]);
    __builtin_prefetch(level_.ends.data() + level_.offsets[far]);
    if (!level_.weights.empty()) __builtin_prefetch(level_.weights.data() + level_.offsets[far]);
    __builtin_prefetch(&groups_[grouping_.of[far]]);
    for_first_ends(order[i + 2 * kStep], [&](std::uint32_t end) { __builtin_prefetch(&grouping_.of[end]); });
    for_first_ends(order[i + kStep], [&](std::uint32_t end) { __builtin_prefetch(&groups_[grouping_.of[end]]); });
  }

  const Level& level_;
  Grouping& grouping_;
  const Grouping* bounds_;
  core::CounterRandom random_;
  std::uint64_t salt_ = 0;
  double penalty_;
  std::vector<Group> groups_; // by known group; those of other ranks as they were fetched last
};

class SequentialMover : MoveJudge {
 public:
  using MoveJudge::MoveJudge;

  /// Returns the number of moves. Local.
  std::uint64_t run() {
    std::vector<std::uint32_t> movable;
    for (std::uint32_t node = 0; node < level_.size(); ++node) {
      if (level_.gathered == Gathered::all ? level_.strengths[node] != 0 : level_.degree(node) != 0)
        movable.push_back(node);
    }
    groups_.resize(grouping_.groups.size());
    waiting_.assign(level_.size(), 1);
    std::ranges::sort(movable, {}, [&](std::uint32_t node) { return level_.precedence(node); });
    for (std::size_t i = movable.size(); i-- > 0;) groups_[grouping_.of[movable[i]]].name = GlobalId{i};
    std::uint64_t moves = 0;
    for (int sweep = 0; sweep < kMostSweeps; ++sweep) {
      const std::uint64_t made = visit_all(shuffled_waiting(movable));
      if (made == 0) break;
      moves += made;
    }
    return moves;
  }

 private:
  std::vector<std::uint32_t> shuffled_waiting(std::span<const std::uint32_t> nodes) {
    std::vector<std::uint32_t> order;
    for (const std::uint32_t node : nodes) {
      if (waiting_[node] == 0) continue;
      order.push_back(node);
      std::swap(order.back(), order[random_.below(order.size())]);
    }
    return order;
  }

  std::uint64_t visit_all(std::span<const std::uint32_t> order) {
    std::uint64_t moves = 0;
    for (std::size_t i = 0; i < order.size(); ++i) {
      if (i % 256 == 0) core::interruption_point();
      prefetch_after(order, i);
      const std::uint32_t node = order[i];
      waiting_[node] = 0;
      const std::optional<Move> move = best_move(node, sums_);
      if (!move) continue;
      ++moves;
      groups_[std::exchange(grouping_.of[node], move->group)].strength -= level_.strengths[node];
      groups_[move->group].strength += level_.strengths[node];
      if (bounds_ != nullptr) continue;
      level_.for_each_arc(node, [&](std::uint32_t end, std::int64_t) {
        if (grouping_.of[end] != move->group) waiting_[end] = 1;
      });
    }
    return moves;
  }

  std::vector<std::uint8_t> waiting_; // by node: 1 if it is in the next sweep
  GroupWeights sums_;
};

/// Members are collective.
class BatchMover : MoveJudge {
 public:
  BatchMover(const Level& level, Grouping& grouping, const Grouping* bounds, const MoveOptions& options,
             core::ThreadTeam& team)
      : MoveJudge(level, grouping, bounds, options),
        team_(team),
        workers_(static_cast<std::size_t>(team.size())),
        visited_(level.size()),
        woken_(level.size(), 1),
        offers_(level.size()) {}

  /// Returns this rank's number of moves.
  std::uint64_t run() {
    constexpr double kLeastGain = 1e-4; // of modularity, in a sweep
    for (int sweep = 0; sweep < kMostSweeps; ++sweep) {
      std::array<std::int64_t, 2> totals{};
      auto& [gained, refused] = totals;
      const std::vector<std::vector<std::uint32_t>> batches = draw_batches();
      for (std::uint8_t batch = 1; batch <= batches.size(); ++batch) {
        std::vector<Move> moves = propose(batches[batch - 1U]);
        refused += admit(moves, batch);
        for (const Move& move : moves) gained += static_cast<std::int64_t>(move.gain * gain_unit_);
        make(moves, batch);
      }
      core::all_reduce(level_.comm(), std::span<std::int64_t>(totals), core::Reduce::sum);
      if (bounds_ != nullptr ? refused == 0 : static_cast<double>(gained) <= kLeastGain * kWhole) break;
      level_.nodes.reduce(woken_, [](std::uint8_t& own, std::uint8_t other) { own = std::max(own, other); });
    }
    return moves_;
  }

 private:
  static constexpr double kWhole = 0x1p56; // a modularity of 1, as gains are summed

  struct alignas(128) Worker {
    GroupWeights sums;
    std::vector<std::uint32_t> wanted;
    std::vector<Move> moves;
  };
  /// For the owner of a group.
  struct Offer {
    std::uint64_t priority;
    std::int64_t strength;
    double limit; ///< the move gains while the group is weaker
    std::uint32_t group;
  };

  /// Of the nodes that were woken in or after the batch of their last visit.
  std::vector<std::vector<std::uint32_t>> draw_batches() {
    // Nodes of one batch do not see each other's moves: with 16 batches, random graphs lose 3 % of their modularity.
    constexpr std::uint64_t kFewestBatches = 4, kMostBatches = 64, kLeastOfABatch = 16;
    std::vector<std::uint32_t> nodes;
    for (std::uint32_t node = 0; node < level_.size(); ++node) {
      const std::uint8_t woken = std::exchange(woken_[node], 0), visited = std::exchange(visited_[node], 0);
      if (woken != 0 && woken >= visited && level_.degree(node) != 0) nodes.push_back(node);
    }
    const auto all = core::all_reduce_value<std::uint64_t>(level_.comm(), nodes.size(), core::Reduce::sum);
    std::vector<std::vector<std::uint32_t>> batches(std::clamp(all / kLeastOfABatch, kFewestBatches, kMostBatches));
    salt_ = random_.next();
    for (const std::uint32_t node : nodes) {
      const std::size_t batch = (priority(node) & 0xffffffffU) * batches.size() >> 32U;
      batches[batch].push_back(node);
      visited_[node] = static_cast<std::uint8_t>(batch + 1);
    }
    woken_.resize(level_.nodes.size());
    return batches;
  }

  /// Calls visit(worker, i) for each i below `count`, on all threads, and returns what they have left in `found`. Local.
  template <class T, class Visit>
  std::vector<T> collect(std::size_t count, std::vector<T> Worker::*found, const Visit& visit) {
    team_.for_blocks(count, 256, [&](int thread, std::size_t begin, std::size_t end) {
      for (std::size_t i = begin; i < end; ++i) visit(workers_[static_cast<std::size_t>(thread)], i);
    });
    std::vector<T> all;
    for (Worker& worker : workers_) {
      all.insert(all.end(), (worker.*found).begin(), (worker.*found).end());
      (worker.*found).clear();
    }
    return all;
  }

  /// Fetches the groups of other ranks that the nodes may join or leave.
  void fetch_groups(std::span<const std::uint32_t> batch) {
    is_wanted_.resize(grouping_.groups.size());
    const std::vector<std::uint32_t> wanted =
        collect(batch.size(), &Worker::wanted, [&](Worker& worker, std::size_t i) {
          const auto want = [&](std::uint32_t group, std::int64_t) {
            const std::atomic_ref mark(is_wanted_[group]);
            if (mark.load(std::memory_order_relaxed) != 0) return;
            mark.store(1, std::memory_order_relaxed); // two threads may both list it
            worker.wanted.push_back(group);
          };
          __builtin_prefetch(&level_.offsets[batch[std::min(i + 16, batch.size() - 1)]]);
          __builtin_prefetch(level_.ends.data() + level_.offsets[batch[std::min(i + 8, batch.size() - 1)]]);
          if (!may_move(batch[i])) return;
          want(grouping_.of[batch[i]], 0);
          for_each_way(batch[i], want);
        });
    for (const std::uint32_t group : wanted) is_wanted_[group] = 0;
    grouping_.groups.fetch(wanted, groups_);
  }

  std::vector<Move> propose(std::span<const std::uint32_t> batch) {
    if (level_.comm().size() > 1) fetch_groups(batch);
    return collect(batch.size(), &Worker::moves, [&](Worker& worker, std::size_t i) {
      prefetch_after(batch, i);
      if (const std::optional<Move> move = best_move(batch[i], worker.sums)) worker.moves.push_back(*move);
    });
  }

  /// Leaves the moves that the owners of their groups have admitted, and returns how many they have not.
  std::int64_t admit(std::vector<Move>& moves, std::uint8_t batch) {
    Requests requests(level_.exchange(), moves.size(),
                      [&](std::size_t i) { return rank_of(grouping_.groups[moves[i].group]); });
    const std::span<const Offer> offers = requests.send([&](std::size_t i) {
      const Move& move = moves[i];
      const std::int64_t strength = level_.strengths[move.node];
      const double limit = static_cast<double>(groups_[grouping_.of[move.node]].strength - strength) +
                           static_cast<double>(move.weight) / (penalty_ * static_cast<double>(strength));
      return Offer{priority(move.node), strength, limit, number_at_owner(grouping_.groups[move.group])};
    });
    for (const Move& move : moves)
      if (is_alone(move.node)) offers_[move.node] = kDissolves;
    const std::vector<std::uint8_t> verdicts = judge(offers);
    for (const Move& move : moves) offers_[move.node] = 0;
    std::size_t kept = 0;
    const auto verdict_at = [&](std::size_t j) { return verdicts[j]; };
    requests.reply(verdict_at, [&](std::size_t i, std::uint8_t is_admitted) {
      if (is_admitted != 0)
        moves[kept++] = moves[i];
      else
        woken_[moves[i].node] = batch;
    });
    const auto refused = static_cast<std::int64_t>(moves.size() - kept);
    moves.resize(kept);
    return refused;
  }

  /// Adds those that it admits to their groups. A group whose only node may be leaving admits none. Local.
  std::vector<std::uint8_t> judge(std::span<const Offer> offers) {
    for (const Offer& offer : offers) offers_[offer.group] += offers_[offer.group] < kSeveral ? 1 : 0;
    std::vector<std::uint8_t> verdicts(offers.size());
    const auto take = [&](std::size_t i) {
      verdicts[i] = 1;
      groups_[offers[i].group].strength += offers[i].strength;
    };
    std::vector<std::pair<std::uint64_t, std::size_t>> rivals;
    for (std::size_t i = 0; i < offers.size(); ++i) {
      if (offers_[offers[i].group] == 1) take(i);
      if (offers_[offers[i].group] == kSeveral) rivals.emplace_back(offers[i].priority, i);
    }
    std::ranges::sort(rivals);
    for (const auto& [priority, i] : rivals) {
      const bool is_first = std::exchange(offers_[offers[i].group], 0) != 0;
      if (is_first || static_cast<double>(groups_[offers[i].group].strength) < offers[i].limit) take(i);
    }
    for (const Offer& offer : offers) offers_[offer.group] = 0;
    return verdicts;
  }

  /// Tells the groups that the nodes leave, and their ghosts; then wakes their neighbours.
  void make(std::span<const Move> moves, std::uint8_t batch) {
    struct Notice {
      Node about; ///< a group that loses `value` of its strength, or a ghost whose group is `value` now
      std::uint64_t value;
      bool is_ghost;
    };
    std::vector<Notice> notices;
    for (const Move& move : moves) {
      const std::uint32_t left = std::exchange(grouping_.of[move.node], move.group);
      if (left < level_.size())
        groups_[left].strength -= level_.strengths[move.node];
      else
        notices.push_back({grouping_.groups[left], static_cast<std::uint64_t>(level_.strengths[move.node]), false});
      if (!level_.ghosts_of.built()) continue;
      for (const Node ghost : level_.ghosts_of.row(move.node))
        notices.push_back({ghost, static_cast<std::uint64_t>(grouping_.groups[move.group]), true});
    }
    moves_ += moves.size();
    Requests requests(level_.exchange(), notices.size(), [&](std::size_t i) { return rank_of(notices[i].about); });
    for (const Notice& notice : requests.send([&](std::size_t i) { return notices[i]; })) {
      if (notice.is_ghost)
        grouping_.of[number_at_owner(notice.about)] = grouping_.groups.add(Node{notice.value});
      else
        groups_[number_at_owner(notice.about)].strength -= static_cast<std::int64_t>(notice.value);
    }
    if (bounds_ != nullptr) return;
    team_.for_blocks(moves.size(), 1024, [&](int, std::size_t begin, std::size_t end) {
      for (const Move& move : moves.subspan(begin, end - begin)) {
        level_.for_each_arc(move.node, [&](std::uint32_t slot, std::int64_t) {
          if (grouping_.of[slot] != move.group) std::atomic_ref(woken_[slot]).store(batch, std::memory_order_relaxed);
        });
      }
    });
  }

  static constexpr std::uint8_t kSeveral = 2, kDissolves = 3; // in offers_

  core::ThreadTeam& team_;
  std::vector<Worker> workers_;
  double gain_unit_ = 2 * kWhole / static_cast<double>(std::max<std::int64_t>(1, level_.total));
  std::uint64_t moves_ = 0;
  std::vector<std::uint8_t> visited_; // by own node: its batch of this sweep, from 1; or 0
  std::vector<std::uint8_t> woken_;   // by slot: the last batch in which a neighbour has moved; or 0
  std::vector<std::uint8_t> offers_;  // by own group: how many it has in this batch
  std::vector<std::uint8_t> is_wanted_ = std::vector<std::uint8_t>(level_.size(), 1); // by known group; or owned
};

std::uint64_t move_within(const Level& level, Grouping& groups, const Grouping* bounds, const MoveOptions& options,
                          core::ThreadTeam& team) {
  return level.gathered != Gathered::none ? SequentialMover(level, groups, bounds, options).run()
                                          : BatchMover(level, groups, bounds, options, team).run();
}

} // namespace

std::uint64_t move_nodes(const Level& level, Grouping& communities, const MoveOptions& options,
                         core::ThreadTeam& team) {
  return move_within(level, communities, nullptr, options, team);
}

Grouping refine(const Level& level, const Grouping& communities, const MoveOptions& options, core::ThreadTeam& team) {
  Grouping groups = singletons(level.nodes, level.nodes.size());
  (void)move_within(level, groups, &communities, options, team);
  return groups;
}

} // namespace pregel
