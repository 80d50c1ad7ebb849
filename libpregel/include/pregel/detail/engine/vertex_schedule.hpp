// Which of a rank's vertices compute when, where that is not simply all of them in order. Free of templates.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "core/threads/thread_team.hpp"
#include "pregel/detail/graph/distributed_graph.hpp"

namespace pregel {
/// \cond INTERNAL

/// Local vertices begin .. end-1.
struct VertexRange {
  std::uint32_t begin, end;
};

/// Calls body(thread, i) for each i below `count`; a thread that is free takes the next. Local.
void share_among_threads(core::ThreadTeam& team, std::size_t count, const std::function<void(int, std::size_t)>& body);

/// The vertices whose folds are split into blocks (hubs.hpp): those that are cut, and for a combiner that depends on
/// the order all with more than kBlockArcs arcs in. They are among the first vertices, or the first that were lost.
/// All members are local.
class HubBlocks {
 public:
  /// Arcs begin .. end-1 of DistributedGraph::in_arcs; none for a piece of a hub that is cut. What a cut has left in
  /// the row of a hub is its last block.
  struct Block {
    std::uint32_t hub;
    std::uint64_t begin, end;
  };

  HubBlocks(const DistributedGraph& graph, bool order_matters);

  /// One behind the last hub.
  [[nodiscard]] std::uint32_t end() const noexcept { return end_; }
  /// One behind the last hub before `v`; 0 if there is none.
  [[nodiscard]] std::uint32_t end_before(std::uint32_t v) const noexcept {
    if (v >= end_) return end_;
    return first_[v] == 0 ? 0 : blocks_[first_[v] - 1].hub + 1;
  }
  [[nodiscard]] bool contains(std::uint32_t v) const noexcept { return v < end_ && first_[v] != first_[v + 1]; }
  /// The blocks of `v` are first(v) .. first(v+1)-1.
  [[nodiscard]] std::size_t first(std::uint32_t v) const noexcept { return first_[v]; }
  [[nodiscard]] std::span<const Block> blocks() const noexcept { return blocks_; }
  /// The block that has the arcs from `sender` to a hub that is not cut.
  [[nodiscard]] std::size_t block_of(std::uint32_t hub, GlobalId sender) const noexcept;

 private:
  std::uint32_t end_ = 0;
  std::vector<std::size_t> first_{0};
  std::vector<Block> blocks_;
  std::vector<GlobalId> first_senders_; // by block
};

/// The number of survivors (1 by vertex) if all lost vertices (0) are behind them; else nothing. Local.
[[nodiscard]] std::optional<std::uint32_t> start_of_lost_range(std::span<const std::uint8_t> surviving);

/// The vertices that PULL, PUSH and LIST leave out: hubs, which compute afterwards, and in a confined recovery the
/// vertices that were not lost. All members are local.
class SkippedVertices {
 public:
  /// `surviving`: 1 or 0 by vertex, or empty; must outlive this.
  explicit SkippedVertices(const HubBlocks& hubs, std::span<const std::uint8_t> surviving = {});

  [[nodiscard]] bool contains(std::uint32_t v) const noexcept { return v < end_ && skipped_[v] != 0; }
  /// start_of_lost_range(); 0 outside a recovery.
  [[nodiscard]] std::optional<std::uint32_t> first_lost() const noexcept { return first_lost_; }
  /// Vertices that were not lost.
  [[nodiscard]] std::size_t survivors() const noexcept { return survivors_; }
  [[nodiscard]] bool has_survived(std::uint32_t v) const noexcept { return survivors_ != 0 && surviving_[v] != 0; }
  /// Calls body(begin, end) for the stretches of `range` between them.
  void for_others(VertexRange range, core::FunctionRef<void(std::uint32_t, std::uint32_t)> body) const;

 private:
  std::span<const std::uint8_t> surviving_;
  std::size_t survivors_;
  std::uint32_t end_;
  std::optional<std::uint32_t> first_lost_;
  std::vector<std::uint8_t> skipped_;  // by vertex, up to end_
  std::vector<VertexRange> stretches_; // of the others, ascending; the last has no end
};

/// A superstep in two stages: the messages of the first travel while the second computes. The first has the ranges
/// with most mirrors for their work: the boundary of a good partition, and of a hashed one the vertices of low degree.
struct Stages {
  /// `by_segments`: each range is a segment. Local.
  Stages(const DistributedGraph& graph, bool by_segments, int threads);

  std::vector<VertexRange> first, second;
};

/// \endcond
} // namespace pregel
