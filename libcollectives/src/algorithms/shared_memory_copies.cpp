// Broadcast and all-to-all in shared memory (shared_memory.cpp): a block is filled before a synchronisation and copied
// out after it, while the other one of the two is being filled.
//
// Cost for n bytes in blocks of B. Broadcast: n/B s + (n + B) c, because the root copies in while the others copy out.
// All-to-all: n/B s + (2m-1)/m n c.
#include "cache_lines.hpp"
#include "call_signature.hpp"
#include "parts.hpp"

namespace collectives::detail {

Task broadcast_on_node(Call& call, const Group& /*all_ranks*/, Vector vector) {
  NodeMemory& node = *call.node;
  NodeMemory::Turn turn(node, call.ticket);
  co_await until(call, turn);
  // Nothing overlaps with the first block on its way in and the last one on its way out: so there are several.
  constexpr std::size_t kBlocks = 8, kLeastBlock = std::size_t{16} << 10;
  const std::size_t bytes = call.bytes(vector.count);
  const std::size_t block = std::min(node.block_bytes(), std::max(kLeastBlock, bytes / kBlocks));
  const bool is_root = node.rank() == vector.root;
  NodeMemory::Round round(node);
  for (std::size_t at = 0; at == 0 || at < bytes; at += block, ++call.steps) {
    std::byte* const shared = node.outgoing(vector.root, node.outgoing_turn++);
    const std::size_t length = std::min(block, bytes - at);
    if (is_root) copy_fetching(shared, vector.output + at, length);
    node.board().arrive(call.note);
    co_await until(call, round);
    if (at == 0) require_equal_notes(call, node);
    if (!is_root) copy_fetching(vector.output + at, shared, length);
  }
  if (is_root) call.bytes_sent += bytes;
}

Task all_to_all_on_node(Call& call, const Group& /*all_ranks*/, Vector vector) {
  NodeMemory& node = *call.node;
  NodeMemory::Turn turn(node, call.ticket);
  co_await until(call, turn);
  const auto ranks = static_cast<std::size_t>(node.size()), me = static_cast<std::size_t>(node.rank());
  const std::size_t chunk = call.bytes(vector.count) / ranks, segment = std::min(chunk, node.block_bytes() / ranks);
  NodeMemory::Round round(node);
  std::size_t at = 0;
  do {
    const std::uint64_t block = node.incoming_turn++;
    const std::size_t length = std::min(segment, chunk - at);
    for (std::size_t peer = 0; peer < ranks; ++peer) {
      if (peer != me)
        copy_fetching(node.incoming(node.rank(), block) + peer * segment, vector.input + peer * chunk + at, length);
    }
    node.board().arrive(call.note);
    copy_fetching(vector.output + me * chunk + at, vector.input + me * chunk + at, length);
    co_await until(call, round);
    if (at == 0) require_equal_notes(call, node);
    for (std::size_t peer = 0; peer < ranks; ++peer) {
      if (peer != me)
        copy_fetching(vector.output + peer * chunk + at, node.incoming(static_cast<int>(peer), block) + me * segment,
                      length);
    }
    ++call.steps;
    at += segment;
  } while (at < chunk);
  call.bytes_sent += (ranks - 1) * chunk;
}

} // namespace collectives::detail
