// The memory that the ranks of a node share, as one of them sees it. The owner of the memory (a window of MPI; in a
// test, the heap) hands in where each rank's part begins.
//
// A rank's part: its line of the board, a line that says on which core it runs, two slots for small vectors, two blocks that it fills for others to reduce, and
// two for results that others copy out. Which of two is next is counted here, on and on across calls: what was used
// last may still be read by a slower rank, what was used before that may not (core/mpi/shared_board.hpp).
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <new>
#include <utility>
#include <vector>

#include <sched.h>

#include "call.hpp"
#include "core/mpi/shared_board.hpp"

namespace collectives::detail {

using core::BoardLine;
using core::Note;
using core::SharedBoard;

class NodeMemory {
 public:
  /// The sizes are the same on all ranks of the node, and multiples of 64. `parts` are zero, aligned to 128, and
  /// part_bytes() long. Local.
  NodeMemory(const std::vector<std::byte*>& parts, int rank, std::size_t small_bytes, std::size_t block_bytes)
      : parts_(parts),
        rank_(rank),
        small_bytes_(small_bytes),
        block_bytes_(block_bytes),
        board_(board_of(parts, rank)) {}
  [[nodiscard]] static std::size_t part_bytes(std::size_t small_bytes, std::size_t block_bytes) noexcept {
    return kHead + 2 * small_bytes + 4 * block_bytes;
  }

  [[nodiscard]] int rank() const noexcept { return rank_; }
  [[nodiscard]] int size() const noexcept { return static_cast<int>(parts_.size()); }
  [[nodiscard]] std::size_t small_bytes() const noexcept { return small_bytes_; }
  [[nodiscard]] std::size_t block_bytes() const noexcept { return block_bytes_; }
  [[nodiscard]] SharedBoard& board() noexcept { return board_; }

  /// The slot, incoming block or outgoing block number `turn` of a rank.
  [[nodiscard]] std::byte* small(int rank, std::uint64_t turn) const noexcept {
    return part(rank) + kHead + turn % 2 * small_bytes_;
  }
  [[nodiscard]] std::byte* incoming(int rank, std::uint64_t turn) const noexcept {
    return part(rank) + kHead + 2 * small_bytes_ + turn % 2 * block_bytes_;
  }
  [[nodiscard]] std::byte* outgoing(int rank, std::uint64_t turn) const noexcept {
    return part(rank) + kHead + 2 * small_bytes_ + (2 + turn % 2) * block_bytes_;
  }
  std::uint64_t small_turn = 0, incoming_turn = 0, outgoing_turn = 0; ///< the next to be used

  /// Calls use the memory one after the other, in the order in which they were started.
  [[nodiscard]] std::uint64_t draw_ticket() noexcept { return next_ticket_++; }

  /// Holds the memory for one call; awaited with until().
  class Turn {
   public:
    Turn(NodeMemory& node, std::uint64_t ticket) : node_(node), ticket_(ticket) {}
    Turn(const Turn&) = delete;
    Turn& operator=(const Turn&) = delete;
    ~Turn() {
      if (node_.serving_ == ticket_) ++node_.serving_;
    }
    [[nodiscard]] static bool looks_are_free() noexcept { return false; }
    [[nodiscard]] bool ready() const noexcept { return node_.serving_ == ticket_; }
    /// Another call of this rank has the memory: what it waits for comes through MPI or its own round.
    void sleep(std::chrono::microseconds longest) const noexcept { nap(longest); }
    [[nodiscard]] std::vector<int> missing() const { return {}; }

   private:
    NodeMemory& node_;
    std::uint64_t ticket_;
  };

  /// A round of the board, to be awaited after arriving.
  class Round {
   public:
    explicit Round(NodeMemory& node) : node_(node) { node.publish_core(); }
    [[nodiscard]] bool looks_are_free() const noexcept { return node_.has_own_core(); }
    [[nodiscard]] bool ready() noexcept { return node_.board_.all_arrived(); }
    void sleep(std::chrono::microseconds longest) noexcept { node_.board_.sleep(longest); }
    [[nodiscard]] std::vector<int> missing() const {
      std::vector<int> ranks = node_.board_.missing();
      if (!node_.numbers.empty()) {
        for (int& rank : ranks) rank = node_.numbers[static_cast<std::size_t>(rank)];
      }
      return ranks;
    }

   private:
    NodeMemory& node_;
  };
  /// Numbers of the node's ranks in the reducer; empty: the same.
  std::vector<int> numbers;

 private:
  static constexpr std::size_t kHead = 2 * sizeof(BoardLine);

  /// Where a rank began its latest call. Only a hint, and written when it changes, so that it stays in all caches.
  [[nodiscard]] std::atomic_ref<int> core_of(int rank) const noexcept {
    return std::atomic_ref(*std::launder(reinterpret_cast<int*>(part(rank) + sizeof(BoardLine))));
  }
  void publish_core() noexcept {
    const int core = sched_getcpu();
    if (std::exchange(core_, core) != core) core_of(rank_).store(core, std::memory_order_relaxed);
  }
  [[nodiscard]] bool has_own_core() const noexcept {
    for (int rank = 0; rank < size(); ++rank) {
      if (rank != rank_ && core_of(rank).load(std::memory_order_relaxed) == core_) return false;
    }
    return true;
  }

  static SharedBoard board_of(const std::vector<std::byte*>& parts, int rank) {
    std::vector<BoardLine*> lines;
    lines.reserve(parts.size());
    // Memory that is zero holds a BoardLine: making another one here would undo what a faster rank has written.
    for (std::byte* const part : parts) lines.push_back(std::launder(reinterpret_cast<BoardLine*>(part)));
    return {std::move(lines), rank};
  }
  [[nodiscard]] std::byte* part(int rank) const noexcept { return parts_[static_cast<std::size_t>(rank)]; }

  std::vector<std::byte*> parts_;
  int rank_;
  int core_ = 0; // as published
  std::size_t small_bytes_, block_bytes_;
  SharedBoard board_;
  std::uint64_t next_ticket_ = 0, serving_ = 0;
};

/// Awaits the end of a round.
[[nodiscard]] inline Until<NodeMemory::Round> until(Call& call, NodeMemory::Round& round) {
  return {call, round};
}
/// Awaits the call's turn.
[[nodiscard]] inline Until<NodeMemory::Turn> until(Call& call, NodeMemory::Turn& turn) {
  return {call, turn};
}

} // namespace collectives::detail
