// Which of a rank's vertices compute when, where that is not simply all of them in order. Free of templates.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "core/threads/thread_team.hpp"
#include "pregel/graph/distributed_graph.hpp"

namespace pregel {
/// \cond INTERNAL

/// Local vertices begin .. end-1.
struct VertexRange {
  std::uint32_t begin, end;
};

/// Calls body(thread, i) for each i below `count`; a thread that is free takes the next. Local.
void share_among_threads(core::ThreadTeam& team, std::size_t count, const std::function<void(int, std::size_t)>& body);

/// The vertices whose folds are split into blocks (hubs.hpp): those that are cut, and for a combiner that depends on
/// the order all with more than kBlockArcs arcs in. They are among the first vertices. All members are local.
class HubBlocks {
 public:
  /// Arcs begin .. end-1 of DistributedGraph::in_arcs; none for a piece of a hub that is cut.
  struct Block {
    std::uint32_t hub;
    std::uint64_t begin, end;
  };

  HubBlocks(const DistributedGraph& graph, bool order_matters);

  /// One behind the last hub.
  [[nodiscard]] std::uint32_t end() const noexcept { return end_; }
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

/// Sends the results of the pieces that this rank holds, of `bytes` bytes each, to the owners of their hubs, and puts
/// those that arrive into `by_block`. Returns how many went to other ranks. Collective.
std::uint64_t exchange_pieces(const DistributedGraph& graph, const HubBlocks& hubs, const void* held, void* by_block,
                              std::size_t bytes);

/// The vertices that PULL, PUSH and LIST leave out: hubs, which compute afterwards, and in a confined recovery the
/// vertices that were not lost. All members are local.
class SkippedVertices {
 public:
  /// `surviving`: 1 or 0 by vertex, or empty; must outlive this.
  explicit SkippedVertices(const HubBlocks& hubs, std::span<const std::uint8_t> surviving = {});

  [[nodiscard]] bool contains(std::uint32_t v) const noexcept { return v < end_ && next_other_[v] != v; }
  /// The first vertex from `v` on that is not skipped, or `end` if that is smaller.
  [[nodiscard]] std::uint32_t next_other(std::uint32_t v, std::uint32_t end) const noexcept {
    return v < end_ ? std::min(next_other_[v], end) : v;
  }
  /// Vertices that were not lost.
  [[nodiscard]] std::size_t survivors() const noexcept { return survivors_; }
  [[nodiscard]] bool has_survived(std::uint32_t v) const noexcept { return survivors_ != 0 && surviving_[v] != 0; }
  /// Calls body(begin, end) for the stretches of `range` between them.
  void for_others(VertexRange range, const std::function<void(std::uint32_t, std::uint32_t)>& body) const;

 private:
  std::span<const std::uint8_t> surviving_;
  std::size_t survivors_;
  std::uint32_t end_;
  core::UntouchedVector<std::uint32_t> next_other_; // by vertex, up to end_
  core::UntouchedVector<VertexRange> stretches_;    // of the others, ascending; the last has no end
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
