// Moves of nodes between groups, the same on any number of ranks. A sweep visits nodes in a random order, a batch at a
// time: the rank with a node's arcs proposes its best move, and all ranks make the moves of the batch in their order,
// each only if it still gains by the groups' strengths as they are then. On a replicated level a batch is one node,
// which is the sequential algorithm.
#include <algorithm>
#include <optional>
#include <utility>

#include "algorithms/kernel_support.hpp"
#include "core/threads/interruption.hpp"
#include "level.hpp"

namespace pregel {
namespace {

class NodeMover {
 public:
  /// With `bounds` only nodes that are alone in their group move, and within their bound.
  NodeMover(const Level& level, Grouping& groups, const Grouping* bounds, const MoveOptions& options,
            core::ThreadTeam& team)
      : level_(level),
        groups_(groups),
        bounds_(bounds),
        team_(team),
        random_(options.seed, bounds ? 1 : 0),
        penalty_(options.resolution / static_cast<double>(std::max<std::int64_t>(1, level.total))),
        strengths_(level.size()),
        waiting_(level.size(), 1),
        sums_(static_cast<std::size_t>(team.size()), GroupWeights(level.size())) {
    for (std::uint32_t node = 0; node < level.size(); ++node) strengths_[groups[node]] += level.strengths[node];
  }

  /// Visits the nodes with a neighbour that has moved, at first all. Returns the number of moves. Collective.
  std::uint64_t sweep() {
    constexpr std::size_t kBatches = 64;
    const std::vector<std::uint32_t> order = shuffled_waiting();
    std::uint64_t moves = 0;
    if (level_.replicated) {
      for (std::size_t i = 0; i < order.size(); ++i) {
        core::interruption_point();
        prefetch_after(order, i, sums_.front());
        if (const std::optional<Move> move = best_move(order[i], sums_.front())) moves += make(order[i], *move);
      }
      return moves;
    }
    for (std::span<const std::uint32_t> rest = order; !rest.empty();) {
      const auto batch = rest.first(std::min(rest.size(), order.size() / kBatches + 1));
      for (const Move& move : proposals(batch)) moves += make(batch[move.position], move);
      rest = rest.subspan(batch.size());
    }
    return moves;
  }

  /// The growth of modularity since the last call, as the moves were judged. Local.
  double take_gain() {
    return 2 * std::exchange(gained_, 0) / static_cast<double>(std::max<std::int64_t>(1, level_.total));
  }

 private:
  struct Move {
    std::uint32_t position; ///< of the node in its batch
    std::uint32_t group;
    std::int64_t weight; ///< of the node's arcs into the group, less those into its own
  };

  std::vector<std::uint32_t> shuffled_waiting() {
    if (!level_.replicated) core::all_reduce(*level_.comm, std::span(waiting_), core::Reduce::max);
    std::vector<std::uint32_t> order;
    for (std::uint32_t node = 0; node < level_.size(); ++node) {
      if (std::exchange(waiting_[node], 0) == 0 || level_.strengths[node] == 0) continue;
      order.push_back(node);
      std::swap(order.back(), order[random_.below(order.size())]);
    }
    return order;
  }

  /// The order is random, so a visit is a chain of cache misses: node, arcs, neighbours' groups, their strengths. Each
  /// link is fetched for another of the next nodes.
  void prefetch_after(std::span<const std::uint32_t> order, std::size_t i, const GroupWeights& sums) const noexcept {
    constexpr std::size_t kStep = 4;
    if (i + 4 * kStep >= order.size()) return;
    const auto for_first_ends = [&](std::uint32_t node, auto&& visit) {
      const std::uint64_t first = level_.offsets[node];
      for (std::uint64_t a = first; a < std::min(first + 4, level_.offsets[node + std::size_t{1}]); ++a)
        visit(level_.ends[a]);
    };
    const std::uint32_t farthest = order[i + 4 * kStep], far = order[i + 3 * kStep];
    __builtin_prefetch(&level_.offsets[farthest]);
    __builtin_prefetch(&level_.strengths[farthest]);
    __builtin_prefetch(&groups_[farthest]);
    __builtin_prefetch(level_.ends.data() + level_.offsets[far]);
    __builtin_prefetch(level_.weights.data() + level_.offsets[far]);
    __builtin_prefetch(&strengths_[groups_[far]]);
    for_first_ends(order[i + 2 * kStep], [&](std::uint32_t end) { __builtin_prefetch(&groups_[end]); });
    for_first_ends(order[i + kStep], [&](std::uint32_t end) {
      __builtin_prefetch(&strengths_[groups_[end]]);
      sums.prefetch(groups_[end]);
    });
  }

  [[nodiscard]] bool may_move(std::uint32_t node) const noexcept {
    return bounds_ == nullptr || strengths_[groups_[node]] == level_.strengths[node];
  }
  /// In modularity, times half the total weight.
  [[nodiscard]] double gain(std::uint32_t node, const Move& move) const noexcept {
    const std::int64_t own = level_.strengths[node], more = strengths_[move.group] - strengths_[groups_[node]] + own;
    return static_cast<double>(move.weight) - penalty_ * static_cast<double>(own) * static_cast<double>(more);
  }

  std::optional<Move> best_move(std::uint32_t node, GroupWeights& sums) {
    waiting_[node] = 0;
    if (!may_move(node)) return std::nullopt;
    level_.for_each_arc(node, [&](std::uint32_t end, std::int64_t weight) {
      if (bounds_ == nullptr || (*bounds_)[end] == (*bounds_)[node]) sums.add(groups_[end], weight);
    });
    const std::int64_t inside = sums.of(groups_[node]);
    Move best{};
    double most = 0;
    sums.drain([&](std::uint32_t group, std::int64_t weight) {
      const Move move{0, group, weight - inside};
      const double gained = gain(node, move); // not positive for its own group
      if (gained < most || (gained == most && group > best.group)) return;
      most = gained;
      best = move;
    });
    return most > 0 ? std::optional(best) : std::nullopt;
  }

  /// Of all ranks, in the order of the batch. Collective.
  std::vector<Move> proposals(std::span<const std::uint32_t> batch) {
    std::vector<std::optional<Move>> found(batch.size());
    team_.for_blocks(batch.size(), 64, [&](int thread, std::size_t begin, std::size_t end) {
      for (std::size_t i = begin; i < end; ++i) {
        GroupWeights& sums = sums_[static_cast<std::size_t>(thread)];
        prefetch_after(batch, i, sums);
        found[i] = best_move(batch[i], sums);
      }
    });
    std::vector<Move> moves;
    for (std::uint32_t i = 0; i < batch.size(); ++i)
      if (found[i]) moves.push_back({i, found[i]->group, found[i]->weight});
    moves = core::all_gather_varying<Move>(*level_.comm, moves);
    std::ranges::sort(moves, {}, &Move::position);
    return moves;
  }

  /// Within bounds a group loses a node only by becoming empty: so a node joins a neighbour, and groups stay connected.
  bool make(std::uint32_t node, const Move& move) {
    const double gained = gain(node, move);
    if (!may_move(node) || strengths_[move.group] == 0 || gained <= 0) {
      waiting_[node] = 1;
      return false;
    }
    gained_ += gained;
    strengths_[std::exchange(groups_[node], move.group)] -= level_.strengths[node];
    strengths_[move.group] += level_.strengths[node];
    if (bounds_ != nullptr) return true;
    level_.for_each_arc(node, [&](std::uint32_t end, std::int64_t) {
      if (groups_[end] != move.group) waiting_[end] = 1;
    });
    return true;
  }

  const Level& level_;
  Grouping& groups_;
  const Grouping* bounds_;
  core::ThreadTeam& team_;
  core::CounterRandom random_;
  double penalty_, gained_ = 0;
  std::vector<std::int64_t> strengths_; // by group
  std::vector<std::uint8_t> waiting_;   // by node: 1 if it is in the next sweep
  std::vector<GroupWeights> sums_;      // by thread
};

} // namespace

std::uint64_t move_nodes(const Level& level, Grouping& communities, const MoveOptions& options,
                         core::ThreadTeam& team) {
  constexpr int kMostSweeps = 32; // neighbours in one batch may undo each other's moves
  constexpr double kLeastGain = 1e-4;
  NodeMover mover(level, communities, nullptr, options, team);
  std::uint64_t moves = mover.sweep();
  for (int sweep = 1; sweep < kMostSweeps && mover.take_gain() > (level.replicated ? 0 : kLeastGain); ++sweep)
    moves += mover.sweep();
  return moves;
}

Grouping refine(const Level& level, const Grouping& communities, const MoveOptions& options, core::ThreadTeam& team) {
  Grouping groups = singletons(level.size());
  NodeMover mover(level, groups, &communities, options, team);
  while (mover.sweep() != 0) { // later sweeps have the nodes whose proposals were overtaken
  }
  return groups;
}

} // namespace pregel
