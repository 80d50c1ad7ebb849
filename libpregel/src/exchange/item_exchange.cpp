// A compressed block has, for each batch of items, the first 4-byte word of all, then the second, and so on. Neighbouring
// words then belong to the same member and have their zero bytes in common, which group_packing.hpp leaves out.
#include "pregel/graph/item_exchange.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>
#include <numeric>

#include "core/mpi/sparse_exchange.hpp"
#include "difference_code.hpp"
#include "group_packing.hpp"
#include "network.hpp"
#include "pregel/error.hpp"
#include "slot_copies.hpp"
#include "unaligned.hpp"

namespace pregel {
namespace {

using ItemWord = std::uint32_t;
using ItemHeader = std::uint64_t; // of a block that is not empty: twice its items, plus 1 if it is compressed

constexpr std::size_t kBatchWords = 4096;
/// What a rank sends in a round of route(), and receives. On 256 ranks, a pair still has 64 KiB.
constexpr std::size_t kBytesOfARound = std::size_t{16} << 20U;

/// Of all ranks, where counts are known. Few bytes are not worth the announcement that their compressed sizes take.
std::size_t least_compressed_bytes(const core::Communicator& comm, const Network& network) {
  return network.compress == Use::on ? 1024 : 16384 * static_cast<std::size_t>(comm.size());
}

std::size_t items_of_a_batch(std::size_t item_bytes) {
  return std::max<std::size_t>(64, kBatchWords * sizeof(ItemWord) / item_bytes);
}

/// Calls copy(place among the items, place among the columns), in bytes, for each word of `count` items.
template <class Copy>
void for_each_word_of(std::size_t count, std::size_t item_bytes, Copy copy) {
  with_value_size(item_bytes, [=](auto bytes) {
    for (std::size_t member = 0; member < bytes; member += sizeof(ItemWord)) {
      for (std::size_t i = 0; i < count; ++i) copy(i * bytes + member, member * count + i * sizeof(ItemWord));
    }
  });
}

void run_unguarded(core::FunctionRef<void()> operation) {
  operation();
}

} // namespace

class ItemExchange::Compressor {
 public:
  Compressor(const core::Communicator& comm, const Network& network)
      : least_bytes(least_compressed_bytes(comm, network)), comm_(comm) {
    for (int rank = 0; rank < comm.size(); ++rank) {
      choices_.emplace_back(network.compress,
                            network.is_remote[static_cast<std::size_t>(rank)] ? network.seconds_a_byte : 0.0);
    }
  }

  [[nodiscard]] static bool takes(std::size_t item_bytes) {
    return item_bytes != 0 && item_bytes % sizeof(ItemWord) == 0;
  }

  /// As ItemExchange::exchange_with_key().
  std::uint64_t exchange(const std::byte* items, std::size_t item_bytes, core::ExchangeCounts& counts,
                         std::uint64_t key, MakeRoom make_room);
  /// What the last exchange has sent to each rank.
  [[nodiscard]] std::span<const std::size_t> block_bytes() const { return blocks_.send_counts; }

  const std::size_t least_bytes;

 private:
  std::size_t encode(std::span<const std::byte> items, std::size_t item_bytes, CompressionChoice& choice,
                     std::byte* block);
  void decode(const std::byte* block, std::size_t item_bytes, std::byte* items);

  const core::Communicator& comm_;
  std::vector<CompressionChoice> choices_; // by rank
  core::ExchangeCounts blocks_;
  collectives::detail::RawBuffer columns_{8}, sent_{8}, received_{8};
};

std::uint64_t ItemExchange::Compressor::exchange(const std::byte* items, std::size_t item_bytes,
                                                 core::ExchangeCounts& counts, std::uint64_t key, MakeRoom make_room) {
  constexpr std::size_t kOverheadOfBlock = 64;
  const auto self = static_cast<std::size_t>(comm_.rank());
  const std::size_t ranks = choices_.size();
  const auto items_for = [&](std::size_t peer) {
    return std::span(items + counts.send_offsets[peer] * item_bytes, counts.send_counts[peer] * item_bytes);
  };
  columns_.require(items_of_a_batch(item_bytes) * item_bytes);
  sent_.require(counts.send_total * item_bytes / 8 * 9 + kOverheadOfBlock * ranks);
  std::vector<std::size_t> lengths(ranks);
  std::byte* next = sent_.data();
  for (std::size_t peer = 0; peer < ranks; ++peer) {
    if (peer == self || counts.send_counts[peer] == 0) continue;
    lengths[peer] = encode(items_for(peer), item_bytes, choices_[peer], next);
    next += lengths[peer];
  }
  blocks_.set_blocks(lengths);
  const auto room_for_blocks = [&](std::size_t bytes) {
    received_.require(bytes + kPackingPadding);
    return received_.data();
  };
  const core::detail::Votes votes =
      core::detail::exchange_sparse(comm_, sent_.data(), 1, blocks_, room_for_blocks, {key, counts.send_total});

  const auto block_of = [&](std::size_t peer) { return received_.data() + blocks_.receive_offsets[peer]; };
  for (std::size_t peer = 0; peer < ranks; ++peer)
    counts.receive_counts[peer] = blocks_.receive_counts[peer] == 0 ? 0 : load<ItemHeader>(block_of(peer)) / 2;
  counts.receive_counts[self] = counts.send_counts[self];
  std::exclusive_scan(counts.receive_counts.begin(), counts.receive_counts.end(), counts.receive_offsets.begin(),
                      std::size_t{0});
  counts.receive_total = counts.receive_offsets.back() + counts.receive_counts.back();
  counts.grand_total = votes.sum;
  counts.fits_int = true;
  if (counts.grand_total > core::count_limit()) counts.update(comm_, std::vector(counts.send_counts));

  std::byte* const room = make_room(counts.receive_total);
  std::ranges::copy(items_for(self), room + counts.receive_offsets[self] * item_bytes);
  for (std::size_t peer = 0; peer < ranks; ++peer)
    if (blocks_.receive_counts[peer] != 0)
      decode(block_of(peer), item_bytes, room + counts.receive_offsets[peer] * item_bytes);
  return votes.least;
}

/// Returns the bytes of the block. Each batch begins with its own.
std::size_t ItemExchange::Compressor::encode(std::span<const std::byte> items, std::size_t item_bytes,
                                             CompressionChoice& choice, std::byte* block) {
  constexpr std::size_t kLeastBytes = 64;
  const bool compressed = items.size() >= kLeastBytes && choice.tries(items.size());
  const std::size_t count = items.size() / item_bytes;
  store<ItemHeader>(block, 2 * count + (compressed ? 1 : 0));
  std::byte* next = block + sizeof(ItemHeader);
  if (!compressed) return static_cast<std::size_t>(std::ranges::copy(items, next).out - block);
  for (std::size_t first = 0; first < count; first += items_of_a_batch(item_bytes)) {
    const std::size_t some = std::min(items_of_a_batch(item_bytes), count - first);
    for_each_word_of(some, item_bytes,
                     [from = &items[first * item_bytes], to = columns_.data()](std::size_t item, std::size_t column) {
                       store(to + column, load<ItemWord>(from + item));
                     });
    std::byte* const end =
        pack_words<ItemWord>(columns_.data(), some * item_bytes / sizeof(ItemWord), next + sizeof(std::ptrdiff_t));
    store(next, end - next);
    next = end;
  }
  const auto bytes = static_cast<std::size_t>(next - block);
  choice.learn(items.size(), bytes);
  return bytes;
}

void ItemExchange::Compressor::decode(const std::byte* block, std::size_t item_bytes, std::byte* items) {
  const auto header = load<ItemHeader>(block);
  const std::size_t count = header / 2;
  block += sizeof(header);
  if (header % 2 == 0) {
    std::copy_n(block, count * item_bytes, items);
    return;
  }
  for (std::size_t first = 0; first < count; first += items_of_a_batch(item_bytes)) {
    const std::size_t some = std::min(items_of_a_batch(item_bytes), count - first);
    unpack_words<ItemWord>(block + sizeof(std::ptrdiff_t), some * item_bytes / sizeof(ItemWord), columns_.data());
    for_each_word_of(some, item_bytes,
                     [from = columns_.data(), to = items + first * item_bytes](std::size_t item, std::size_t column) {
                       store(to + item, load<ItemWord>(from + column));
                     });
    block += load<std::ptrdiff_t>(block);
  }
}

ItemExchange::ItemExchange(const core::Communicator& comm) : comm_(comm), guard_(run_unguarded) {}

ItemExchange::ItemExchange(const DistributedGraph& graph) : ItemExchange(graph, run_unguarded) {}

ItemExchange::ItemExchange(const DistributedGraph& graph, Guard guard) : comm_(*graph.comm), guard_(std::move(guard)) {
  if (graph.network) is_remote_ = graph.network->is_remote;
  if (graph.network && graph.network->compress != Use::off)
    compressor_ = std::make_unique<Compressor>(comm_, *graph.network);
}

ItemExchange::~ItemExchange() = default;

/// `by_rank` is what has travelled, in units of `unit_bytes`.
void ItemExchange::count_sent(const core::ExchangeCounts& counts, std::span<const std::size_t> by_rank,
                              std::size_t unit_bytes) {
  items_sent_ += counts.send_total - counts.send_counts[static_cast<std::size_t>(comm_.rank())];
  for (std::size_t rank = 0; rank < is_remote_.size(); ++rank)
    if (is_remote_[rank]) bytes_between_hosts_ += by_rank[rank] * unit_bytes;
}

/// After counts.set_blocks().
std::uint64_t ItemExchange::exchange_announced(const std::byte* items, std::size_t item_bytes,
                                               core::ExchangeCounts& counts, std::uint64_t key, MakeRoom make_room) {
  if (compressor_ && Compressor::takes(item_bytes)) {
    key = compressor_->exchange(items, item_bytes, counts, key, make_room);
    count_sent(counts, compressor_->block_bytes(), 1);
    return key;
  }
  const auto room_if_needed = [&](std::size_t count) { return item_bytes != 0 ? make_room(count) : nullptr; };
  key = core::detail::exchange_sparse(comm_, items, item_bytes, counts, room_if_needed, {.least = key}).least;
  count_sent(counts, counts.send_counts, item_bytes);
  return key;
}

std::uint64_t ItemExchange::exchange_with_key(const std::byte* items, std::size_t item_bytes,
                                              core::ExchangeCounts& counts, std::uint64_t key, MakeRoom make_room) {
  counts.set_blocks(std::vector(counts.send_counts));
  announced_guard_([&] { key = exchange_announced(items, item_bytes, counts, key, make_room); });
  return key;
}

void ItemExchange::route(collectives::detail::ItemLayout item, collectives::detail::Produce produce,
                         collectives::detail::Consume consume) {
  const auto transport = [&](const std::byte* items, core::ExchangeCounts& counts, std::uint64_t key,
                             MakeRoom make_room) {
    return exchange_announced(items, item.bytes, counts, key, make_room);
  };
  const std::size_t items_per_round = std::max<std::size_t>(1, kBytesOfARound / item.bytes);
  announced_guard_(
      [&] { collectives::detail::route_bytes(comm_, item, produce, consume, items_per_round, transport); });
}

void ItemExchange::exchange(const std::byte* items, std::size_t item_bytes, core::ExchangeCounts& counts,
                            bool counts_are_known, MakeRoom make_room) {
  if (!counts_are_known) {
    (void)exchange_with_key(items, item_bytes, counts, 0, make_room);
  } else if (compressor_ && Compressor::takes(item_bytes) &&
             counts.grand_total >= compressor_->least_bytes / item_bytes) {
    announced_guard_([&] { (void)compressor_->exchange(items, item_bytes, counts, 0, make_room); });
    count_sent(counts, compressor_->block_bytes(), 1);
  } else if (item_bytes != 0 && core::detail::travels_with_announcement(comm_, counts.grand_total * item_bytes)) {
    announced_guard_([&] { (void)core::detail::exchange_sparse(comm_, items, item_bytes, counts, make_room); });
    count_sent(counts, counts.send_counts, item_bytes);
  } else {
    guard_([&] {
      if (item_bytes != 0)
        core::detail::exchange_counted(comm_, items, item_bytes, counts, make_room(counts.receive_total));
    });
    count_sent(counts, counts.send_counts, item_bytes);
  }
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
