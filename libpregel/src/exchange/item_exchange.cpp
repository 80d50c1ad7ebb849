// A compressed block has the first 4-byte word of all items, then the second, and so on. Neighbouring words then
// belong to the same member and have their zero bytes in common, which group_packing.hpp leaves out.
#include "item_exchange.hpp"

#include <algorithm>
#include <cstdint>
#include <numeric>

#include "group_packing.hpp"
#include "network.hpp"
#include "unaligned.hpp"

namespace pregel {
namespace {

using ItemWord = std::uint32_t;
using ItemHeader = std::uint64_t; // of a block that is not empty: twice its items, plus 1 if it is compressed

void transpose_words(const std::byte* from, std::size_t rows, std::size_t columns, std::byte* to) {
  for (std::size_t row = 0; row < rows; ++row) {
    for (std::size_t column = 0; column < columns; ++column, from += sizeof(ItemWord))
      store<ItemWord>(to + (column * rows + row) * sizeof(ItemWord), load<ItemWord>(from));
  }
}

} // namespace

ItemExchange::ItemExchange(const DistributedGraph& graph) : comm_(*graph.comm) {
  const Network* const network = graph.network.get();
  if (network == nullptr || network->compress == Use::off) return;
  for (int rank = 0; rank < comm_.size(); ++rank) {
    choices_.emplace_back(rank == comm_.rank() ? Use::off : network->compress,
                          network->is_remote[static_cast<std::size_t>(rank)] ? network->seconds_a_byte : 0.0);
  }
}

std::vector<std::size_t> ItemExchange::exchange(std::span<const std::byte> items, std::size_t item_bytes,
                                                std::span<const std::size_t> counts, const MakeRoom& make_room) {
  if (choices_.empty() || item_bytes % sizeof(ItemWord) != 0) {
    counts_.update(comm_, counts);
    core::detail::all_to_all_varying(comm_, items.data(), make_room(counts_.receive_total), counts_,
                                     core::bytes_datatype(item_bytes), item_bytes);
    return counts_.receive_counts;
  }
  sent_.clear();
  std::vector<std::size_t> block_bytes(counts.size()), arrived(counts.size());
  for (std::size_t p = 0; p < counts.size(); ++p) {
    const std::size_t before = sent_.size();
    if (counts[p] != 0) encode(items.first(counts[p] * item_bytes), item_bytes, choices_[p]);
    items = items.subspan(counts[p] * item_bytes);
    block_bytes[p] = sent_.size() - before;
  }
  core::exchange_blocks(comm_, sent_.data(), block_bytes, received_, counts_);
  for (std::size_t p = 0; p < counts.size(); ++p)
    if (counts_.receive_counts[p] != 0) arrived[p] = load<ItemHeader>(&received_[counts_.receive_offsets[p]]) / 2;
  std::byte* next = make_room(std::reduce(arrived.begin(), arrived.end()));
  for (std::size_t p = 0; p < counts.size(); ++p)
    if (arrived[p] != 0) next = decode(&received_[counts_.receive_offsets[p]], item_bytes, next);
  return arrived;
}

/// Appends a block to sent_.
void ItemExchange::encode(std::span<const std::byte> items, std::size_t item_bytes, CompressionChoice& choice) {
  const bool compressed = choice.tries(items.size());
  const std::size_t count = items.size() / item_bytes, begin = sent_.size() + sizeof(ItemHeader);
  sent_.resize(begin);
  store<ItemHeader>(&sent_[begin - sizeof(ItemHeader)], 2 * count + (compressed ? 1 : 0));
  if (!compressed) {
    sent_.insert(sent_.end(), items.begin(), items.end());
    return;
  }
  const std::size_t words = items.size() / sizeof(ItemWord), groups = words / 8 + 1;
  columns_.resize(items.size());
  transpose_words(items.data(), count, words / count, columns_.data());
  sent_.resize(begin + items.size() + 2 * groups + kPackingPadding);
  const std::byte* const end = pack_words<ItemWord>(columns_.data(), words, &sent_[begin]);
  sent_.resize(static_cast<std::size_t>(end - sent_.data()) + kPackingPadding);
  choice.learn(items.size(), sent_.size() - begin);
}

/// Returns the end of the items.
std::byte* ItemExchange::decode(const std::byte* block, std::size_t item_bytes, std::byte* items) {
  const auto header = load<ItemHeader>(block);
  const std::size_t count = header / 2, bytes = count * item_bytes;
  if (header % 2 == 0) return std::copy_n(block + sizeof(header), bytes, items);
  columns_.resize(bytes);
  unpack_words<ItemWord>(block + sizeof(header), bytes / sizeof(ItemWord), columns_.data());
  transpose_words(columns_.data(), item_bytes / sizeof(ItemWord), count, items);
  return items + bytes;
}

} // namespace pregel
