// The all-reduce of large vectors in shared memory (shared_memory.cpp) where every rank has one addend and the operation
// is a kernel of the library: results go back in the cache lines in which the addends came.
//
// A rank's block has a place for every other rank. The rank fills the place with its addends of that rank's segment; that
// rank folds the places of all, in the order of ranks, and overwrites each with the result; the first rank copies the
// result out and fills the place again. Each of the two reads and writes a line in one visit, so the line changes its
// owner twice for an addend and a result, and is never shared. With blocks for either direction it would be read and
// invalidated twice.
//
// Two blocks take turns: while the others fold block k-1, a rank empties block k-2 and fills it with block k.
// Cost for n bytes in blocks of B: (n/B + 1) s + 3 (m-1)/m n c + n gamma, a third of the copying from registers.
#include <algorithm>
#include <vector>

#include "cache_lines.hpp"
#include "call_signature.hpp"
#include "parts.hpp"

namespace collectives::detail {
namespace {

/// Short blocks leave more of the cache to the vector, long ones need fewer synchronisations. Measured from 256 KiB to
/// 2 MiB: against 8 blocks of segments of 64 KiB, these are as fast with 2 ranks, and 1.1 times as fast with 4 on 2 cores.
std::size_t block_bytes_for(const Call& call, const NodeMemory& node) noexcept {
  constexpr std::size_t kBlocks = 32, kLeastSegment = std::size_t{32} << 10;
  return std::min(node.block_bytes(),
                  std::max(kLeastSegment * static_cast<std::size_t>(node.size()), call.bytes(call.count) / kBlocks));
}

class RoundTrip {
 public:
  RoundTrip(Call& call, NodeMemory& node)
      : call_(call),
        node_(node),
        segments_(call, block_bytes_for(call, node), node.size(), 1),
        first_turn_(node.incoming_turn),
        places_(static_cast<std::size_t>(node.size())) {
    node.incoming_turn += segments_.blocks();
  }
  [[nodiscard]] std::size_t blocks() const noexcept { return segments_.blocks(); }

  /// Takes the results of block b-2 out of this rank's places, and puts the addends of block b in.
  void refill(std::size_t b) {
    for (int owner = 0; owner < node_.size(); ++owner) {
      if (owner == node_.rank()) continue;
      const Chunk done = b >= 2 ? segments_.of(b - 2, owner) : Chunk{0, 0}, next = segments_.of(b, owner);
      std::byte* const shared = place(node_.rank(), b, owner);
      std::byte* const output = call_.output + call_.bytes(done.first);
      const std::byte* const input = call_.input() + call_.bytes(next.first);
      const std::size_t out = call_.bytes(done.count), in = call_.bytes(next.count);
      const std::size_t both = std::min(out, in);
      refill_fetching(output, shared, input, both);
      copy_fetching(output + both, shared + both, out - both);
      copy_fetching(shared + both, input + both, in - both);
      call_.bytes_sent += in;
    }
  }

  /// Folds this rank's segment of block b, and hands the result to all.
  void fold(std::size_t b) {
    const Chunk own = segments_.of(b, node_.rank());
    std::byte* const output = call_.output + call_.bytes(own.first);
    for (int rank = 0; rank < node_.size(); ++rank)
      places_[static_cast<std::size_t>(rank)] = rank == node_.rank() ? output : place(rank, b, node_.rank());
    call_.reduction.fold_shared(places_, node_.rank(), call_.input() + call_.bytes(own.first), own.count);
    call_.bytes_sent += call_.bytes(own.count) * (places_.size() - 1);
  }

 private:
  /// Where, in block b of a rank, the segment of `owner` lies.
  [[nodiscard]] std::byte* place(int rank, std::size_t b, int owner) const noexcept {
    return node_.incoming(rank, first_turn_ + b) + segments_.place_of(0, owner);
  }

  Call& call_;
  NodeMemory& node_;
  NodeSegments segments_;
  std::uint64_t first_turn_;
  std::vector<std::byte*> places_; // of fold()
};

} // namespace

Task all_reduce_by_round_trip(Call& call, NodeMemory& node) {
  RoundTrip trip(call, node);
  NodeMemory::Round round(node);
  trip.refill(0);
  for (std::size_t b = 1; b < trip.blocks() + 2; ++b, ++call.steps) {
    node.board().arrive(call.note);
    co_await until(call, round);
    if (b == 1) require_equal_notes(call, node);
    trip.refill(b);
    if (b <= trip.blocks()) trip.fold(b - 1);
  }
}

} // namespace collectives::detail
