// Parts that one algorithm takes from another.
#pragma once

#include "cache_lines.hpp"
#include "node_memory.hpp"
#include "table.hpp"

namespace collectives::detail {

// Of recursive_doubling.cpp, for halving_doubling.cpp as well.

/// The ranks of a power-of-two algorithm: which take part, and under which numbers.
struct PowerOfTwo {
  int power = 1; ///< the largest power of two that is not above the size
  int pairs = 0; ///< ranks 2i, 2i+1 for i < pairs are represented by 2i+1
  explicit PowerOfTwo(int size) {
    while (2 * power <= size) power *= 2;
    pairs = size - power;
  }
  [[nodiscard]] bool sits_out(int rank) const noexcept { return rank < 2 * pairs && rank % 2 == 0; }
  [[nodiscard]] bool represents_two(int rank) const noexcept { return rank < 2 * pairs && rank % 2 == 1; }
  [[nodiscard]] int number_of(int rank) const noexcept { return rank < 2 * pairs ? rank / 2 : rank - pairs; }
  [[nodiscard]] int rank_of(int number) const noexcept { return number < pairs ? 2 * number + 1 : number + pairs; }
};

inline constexpr int kFoldInStream = 0, kFoldOutStream = 1, kDoublingStream = 2, kHalvingStream = 3;

// For hierarchical.cpp and automatic.cpp.

/// The algorithm of chunked_ring.cpp, on any group.
[[nodiscard]] Task chunked_ring(Call& call, const Group& group, Vector vector);
/// That of binomial_trees.cpp.
[[nodiscard]] Task binomial_trees(Call& call, const Group& group, Vector vector);
/// That of all_to_all_2d.cpp with so many rows, which divide the size of the group; with one it has two steps.
[[nodiscard]] Task all_to_all_by_rows(Call& call, const Group& group, Vector vector, int rows);
/// The rows of the squarest grid of so many ranks: 1 for a prime number.
[[nodiscard]] int rows_of_grid(int ranks) noexcept;

/// What a run of blocks through the node does. The first `owners` ranks of the node own a chunk each.
struct NodeWork {
  int owners = 1;
  bool reduces = true;  ///< else the owner has its chunk already, at own_chunk
  bool gathers = true;  ///< else each owner keeps its chunk to itself
  bool finishes = true; ///< divides averages
  std::byte* own_chunk = nullptr;
  std::byte* all = nullptr; ///< the whole result, where it is gathered
};

/// Takes the call's vector block by block through the memory of the node: shared_memory.cpp. The call has its turn.
[[nodiscard]] Task run_stages(Call& call, NodeMemory& node, NodeWork work);

// For shared_memory.cpp and the files that belong to it.

/// How the chunks of the first `owners` ranks of a node are cut, so that a block has a segment of each, `addends` times.
class NodeSegments {
 public:
  NodeSegments(const Call& call, std::size_t block_bytes, int owners, std::size_t addends)
      : call_(call), owners_(owners) {
    const std::size_t parts = addends * static_cast<std::size_t>(owners);
    const std::size_t longest = chunk_of(call.count, owners, 0).count;
    const std::size_t most = block_bytes / parts / call.reduction.element_bytes(); // at least 1: Nodes::have_room
    blocks_ = (longest + most - 1) / most;
    // Blocks of equal length, and segments that begin with a cache line if the chunks do.
    segment_ = blocks_ == 0 ? 1 : (longest + blocks_ - 1) / blocks_;
    const std::size_t grain = std::max<std::size_t>(1, kCacheLine / call.reduction.element_bytes());
    segment_ = std::min(most, (segment_ + grain - 1) / grain * grain);
    blocks_ = (longest + segment_ - 1) / segment_;
  }

  [[nodiscard]] std::size_t blocks() const noexcept { return blocks_; }
  /// Elements of block b of an owner's chunk; none beyond the last block.
  [[nodiscard]] Chunk of(std::size_t b, int owner) const noexcept {
    const Chunk chunk = chunk_of(call_.count, owners_, owner);
    const std::size_t at = std::min(chunk.count, b * segment_);
    return {chunk.first + at, std::min(segment_, chunk.count - at)};
  }
  /// Bytes from the beginning of a chunk to its block b.
  [[nodiscard]] std::size_t offset_of(std::size_t b) const noexcept { return call_.bytes(b * segment_); }
  /// Bytes from the beginning of a block to the segment that the addend at `position` has for an owner.
  [[nodiscard]] std::size_t place_of(std::size_t position, int owner) const noexcept {
    return offset_of(position * static_cast<std::size_t>(owners_) + static_cast<std::size_t>(owner));
  }

 private:
  const Call& call_;
  int owners_;
  std::size_t segment_ = 1, blocks_ = 0;
};

/// shared_memory_round_trip.cpp: of at least two ranks and one element, by Reduction::fold_shared(). The call has its turn.
[[nodiscard]] Task all_reduce_by_round_trip(Call& call, NodeMemory& node);
/// shared_memory_copies.cpp.
[[nodiscard]] Task broadcast_on_node(Call& call, const Group& all_ranks, Vector vector);
[[nodiscard]] Task all_to_all_on_node(Call& call, const Group& all_ranks, Vector vector);

} // namespace collectives::detail
