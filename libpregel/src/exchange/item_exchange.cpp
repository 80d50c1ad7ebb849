// A compressed block has the first 4-byte word of all items, then the second, and so on. Neighbouring words then
// belong to the same member and have their zero bytes in common, which group_packing.hpp leaves out.
#include "pregel/graph/item_exchange.hpp"

#include <algorithm>
#include <cstdint>
#include <limits>

#include "difference_code.hpp"
#include "group_packing.hpp"
#include "network.hpp"
#include "pregel/error.hpp"
#include "unaligned.hpp"

namespace pregel {
namespace {

using ItemWord = std::uint32_t;
using ItemHeader = std::uint64_t; // of a block that is not empty: twice its items, plus 1 if it is compressed

/// Of all ranks. Few bytes are not worth the further collective call that their compressed sizes take.
std::size_t least_compressed_bytes(const core::Communicator& comm, const Network& network) {
  return network.compress == Use::on ? 1024 : 8192 * static_cast<std::size_t>(comm.size());
}

void transpose_words(const std::byte* from, std::size_t rows, std::size_t columns, std::byte* to) {
  for (std::size_t row = 0; row < rows; ++row) {
    for (std::size_t column = 0; column < columns; ++column, from += sizeof(ItemWord))
      store<ItemWord>(to + (column * rows + row) * sizeof(ItemWord), load<ItemWord>(from));
  }
}

std::size_t sum_of_remote(const std::vector<std::size_t>& by_rank, const std::vector<bool>& is_remote) {
  std::size_t sum = 0;
  for (std::size_t rank = 0; rank < is_remote.size(); ++rank) sum += is_remote[rank] ? by_rank[rank] : 0;
  return sum;
}

} // namespace

class ItemExchange::Compressor {
 public:
  Compressor(const core::Communicator& comm, const Network& network)
      : least_bytes(least_compressed_bytes(comm, network)), comm_(comm) {
    for (int rank = 0; rank < comm.size(); ++rank) {
      choices_.emplace_back(rank == comm.rank() ? Use::off : network.compress,
                            network.is_remote[static_cast<std::size_t>(rank)] ? network.seconds_a_byte : 0.0);
    }
  }

  /// Returns the bytes for each rank.
  std::vector<std::size_t> exchange(const std::byte* items, std::size_t item_bytes, const core::ExchangeCounts& counts,
                                    std::byte* room) {
    sent_.clear();
    std::vector<std::size_t> block_bytes(choices_.size());
    for (std::size_t p = 0; p < choices_.size(); ++p) {
      const std::span block(items + counts.send_offsets[p] * item_bytes, counts.send_counts[p] * item_bytes);
      const std::size_t before = sent_.size();
      if (!block.empty()) encode(block, item_bytes, choices_[p]);
      block_bytes[p] = sent_.size() - before;
    }
    core::exchange_blocks(comm_, sent_.data(), block_bytes, received_, blocks_);
    for (std::size_t p = 0; p < choices_.size(); ++p)
      if (counts.receive_counts[p] != 0) room = decode(&received_[blocks_.receive_offsets[p]], item_bytes, room);
    return block_bytes;
  }

  const std::size_t least_bytes;

 private:
  void encode(std::span<const std::byte> items, std::size_t item_bytes, CompressionChoice& choice);
  std::byte* decode(const std::byte* block, std::size_t item_bytes, std::byte* items);

  const core::Communicator& comm_;
  std::vector<CompressionChoice> choices_; // by rank
  core::ExchangeCounts blocks_;
  std::vector<std::byte> columns_, sent_, received_;
};

/// Appends a block to sent_.
void ItemExchange::Compressor::encode(std::span<const std::byte> items, std::size_t item_bytes,
                                      CompressionChoice& choice) {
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
std::byte* ItemExchange::Compressor::decode(const std::byte* block, std::size_t item_bytes, std::byte* items) {
  const auto header = load<ItemHeader>(block);
  const std::size_t count = header / 2, bytes = count * item_bytes;
  if (header % 2 == 0) return std::copy_n(block + sizeof(header), bytes, items);
  columns_.resize(bytes);
  unpack_words<ItemWord>(block + sizeof(header), bytes / sizeof(ItemWord), columns_.data());
  transpose_words(columns_.data(), item_bytes / sizeof(ItemWord), count, items);
  return items + bytes;
}

ItemExchange::ItemExchange(const core::Communicator& comm)
    : comm_(comm), guard_([](core::FunctionRef<void()> operation) { operation(); }) {}

ItemExchange::ItemExchange(const DistributedGraph& graph, Guard guard) : comm_(*graph.comm), guard_(std::move(guard)) {
  if (graph.network) is_remote_ = graph.network->is_remote;
  if (graph.network && graph.network->compress != Use::off)
    compressor_ = std::make_unique<Compressor>(comm_, *graph.network);
}

ItemExchange::~ItemExchange() = default;

void ItemExchange::exchange(const std::byte* items, std::size_t item_bytes, core::ExchangeCounts& counts,
                            bool counts_are_known, MakeRoom make_room) {
  items_sent_ += counts.send_total - counts.send_counts[static_cast<std::size_t>(comm_.rank())];
  guard_([&] {
    if (!counts_are_known) counts.update(comm_, std::vector(counts.send_counts));
    if (item_bytes == 0) return;
    std::byte* const room = make_room(counts.receive_total);
    if (compressor_ && item_bytes % sizeof(ItemWord) == 0 &&
        counts.grand_total * item_bytes >= compressor_->least_bytes) {
      bytes_between_hosts_ += sum_of_remote(compressor_->exchange(items, item_bytes, counts, room), is_remote_);
    } else {
      core::detail::all_to_all_varying(comm_, items, room, counts, core::bytes_datatype(item_bytes), item_bytes);
      bytes_between_hosts_ += sum_of_remote(counts.send_counts, is_remote_) * item_bytes;
    }
  });
}

Requests::Requests(ItemExchange& exchange) : exchange_(exchange) {}
Requests::~Requests() = default;

std::uint32_t* Requests::room_for_ranks(std::size_t count) {
  if (count > std::numeric_limits<std::uint32_t>::max())
    throw GraphError("one rank has more than 2^32-1 items to send at once; use more ranks");
  places_.resize(count);
  return places_.data();
}

/// A counting sort, which replaces the rank of each request by its place.
void Requests::sort_by_rank() {
  std::vector<std::size_t> next(static_cast<std::size_t>(exchange_.comm().size()));
  for (const std::uint32_t rank : places_) ++next[rank];
  counts_.set_blocks(next);
  next = counts_.send_offsets;
  for (std::uint32_t& rank : places_) rank = static_cast<std::uint32_t>(next[rank]++);
}

std::vector<std::uint32_t> Requests::order() const {
  std::vector<std::uint32_t> requests(places_.size());
  for (std::size_t i = 0; i < places_.size(); ++i) requests[places_[i]] = static_cast<std::uint32_t>(i);
  return requests;
}

void Requests::announce() {
  exchange_.exchange(nullptr, 0, counts_, false, [](std::size_t) { return nullptr; });
}

const std::byte* Requests::send_bytes(std::size_t item_bytes) {
  if (exchange_.comm().size() == 1) {
    announce();
    arrived_.swap(outgoing_);
    return arrived_.data();
  }
  exchange_.exchange(outgoing_.data(), item_bytes, counts_, false, [&](std::size_t count) {
    arrived_.require(count * item_bytes);
    return arrived_.data();
  });
  return arrived_.data();
}

const std::byte* Requests::reply_bytes(std::size_t reply_bytes) {
  if (exchange_.comm().size() == 1) return outgoing_.data();
  core::ExchangeCounts back = counts_;
  back.send_counts.swap(back.receive_counts);
  back.send_offsets.swap(back.receive_offsets);
  std::swap(back.send_total, back.receive_total);
  returned_.require(back.receive_total * reply_bytes);
  exchange_.exchange(outgoing_.data(), reply_bytes, back, true, [&](std::size_t) { return returned_.data(); });
  return returned_.data();
}

} // namespace pregel
