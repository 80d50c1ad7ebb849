// Moves of nodes between groups, the same on any number of ranks. On a gathered level nodes move one by one, which is the
// sequential algorithm; on the others they move in batches (batch_moves.cpp).
#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "core/threads/interruption.hpp"
#include "move_judge.hpp"

namespace pregel {
namespace {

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
    groups_.resize(grouping_.groups.size(), Group{});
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
      if (i % 64 == 0) core::interruption_point();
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

std::uint64_t move_within(const Level& level, Grouping& groups, const Grouping* bounds, const MoveOptions& options) {
  return level.gathered != Gathered::none ? SequentialMover(level, groups, bounds, options).run()
                                          : move_in_batches(level, groups, bounds, options);
}

} // namespace

std::uint64_t move_nodes(const Level& level, Grouping& communities, const MoveOptions& options) {
  return move_within(level, communities, nullptr, options);
}

Grouping refine(const Level& level, const Grouping& communities, const MoveOptions& options) {
  Grouping groups = singletons(level.nodes, level.nodes.size());
  (void)move_within(level, groups, &communities, options);
  return groups;
}

} // namespace pregel
