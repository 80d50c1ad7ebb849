// Items that are addressed to ranks, and replies to them:
//
//   Requests requests(part.items(), ids.size(), [&](std::size_t i) { return graph.owner(ids[i]); });
//   const std::span<const GlobalId> asked = requests.send([&](std::size_t i) { return ids[i]; });
//   requests.reply([&](std::size_t j) { return value_of(asked[j]); }, [&](std::size_t i, double value) { ... });
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <type_traits>
#include <vector>

#include "collectives/detail/routed_exchange.hpp"
#include "core/detail/function_ref.hpp"
#include "core/detail/threads/huge_vector.hpp"
#include "core/mpi/collectives.hpp"

namespace pregel {

struct DistributedGraph;
class PartLoop;

/// All-to-all exchanges of items, at once or as a stream. They are counted, and compressed where the graph's network asks for it.
class ItemExchange {
 public:
  /// Returns room for so many items.
  using MakeRoom = core::FunctionRef<std::byte*(std::size_t items)>;
  /// Runs a collective operation.
  using Guard = std::function<void(core::FunctionRef<void()>)>;

  /// Without compression. `comm` must outlive this. Local.
  explicit ItemExchange(const core::Communicator& comm);
  /// Between the ranks of `graph`, which must outlive this. Local.
  explicit ItemExchange(const DistributedGraph& graph);
  /// Every exchange runs inside of `guard`. `graph` must outlive this. Local.
  ItemExchange(const DistributedGraph& graph, Guard guard);
  ~ItemExchange();

  /// Its ranks. Local.
  [[nodiscard]] const core::Communicator& comm() const noexcept { return comm_; }
  /// Items that this rank has sent to others so far. Local.
  [[nodiscard]] std::uint64_t items_sent() const noexcept { return items_sent_; }
  /// Bytes that it has sent to other hosts so far, after compression. Local.
  [[nodiscard]] std::uint64_t bytes_between_hosts() const noexcept { return bytes_between_hosts_; }

  /// Sends the first send_counts[0] items to rank 0, and so on, and sets the rest of `counts`. With `counts_are_known`,
  /// that is set already, which spares a collective call. Collective.
  void exchange(const std::byte* items, std::size_t item_bytes, core::ExchangeCounts& counts, bool counts_are_known,
                MakeRoom make_room);
  /// The same for counts that are not known. Returns the smallest `key` of all ranks, without a further collective call.
  /// Collective.
  std::uint64_t exchange_with_key(const std::byte* items, std::size_t item_bytes, core::ExchangeCounts& counts,
                                  std::uint64_t key, MakeRoom make_room);
  /// The same without a key; returns the items for this rank. Collective.
  template <core::Transferable T>
  [[nodiscard]] core::UntouchedVector<T> exchange(std::span<const T> items, core::ExchangeCounts& counts) {
    core::UntouchedVector<T> received;
    exchange(std::as_bytes(items).data(), sizeof(T), counts, false, [&](std::size_t count) {
      received.resize(count);
      return std::as_writable_bytes(std::span(received)).data();
    });
    return received;
  }

  /// collectives::routed_exchange() for bytes: a stream of any length, in rounds of bounded size. With items of one byte,
  /// the records that a call of `produce` pushes arrive whole, whatever their lengths. Collective.
  void route(collectives::detail::ItemLayout item, collectives::detail::Produce produce,
             collectives::detail::Consume consume);

 private:
  friend class PartLoop;
  class Compressor;

  std::uint64_t exchange_announced(const std::byte* items, std::size_t item_bytes, core::ExchangeCounts& counts,
                                   std::uint64_t key, MakeRoom make_room);
  void count_sent(const core::ExchangeCounts& counts, std::span<const std::size_t> by_rank, std::size_t unit_bytes);

  const core::Communicator& comm_;
  Guard guard_;
  Guard announced_guard_ = guard_;         // of the exchanges that begin with an all-reduce of their own
  std::unique_ptr<Compressor> compressor_; // null if nothing is compressed
  std::vector<bool> is_remote_;            // by rank; empty on one host
  std::uint64_t items_sent_ = 0, bytes_between_hosts_ = 0;
};

/// Requests that each go to some rank. Those for one rank keep their order.
class Requests {
 public:
  /// None yet. `exchange` must outlive this. Local.
  explicit Requests(ItemExchange& exchange);
  /// The same, followed by address().
  template <class RankOf>
  Requests(ItemExchange& exchange, std::size_t count, const RankOf& rank_of) : Requests(exchange) {
    address(count, rank_of);
  }
  ~Requests();

  /// Starts anew with `count` requests, of which the i-th is for rank_of(i). Buffers are reused. Local.
  template <class RankOf>
  void address(std::size_t count, const RankOf& rank_of) {
    std::uint32_t* const ranks = room_for_ranks(count);
    for (std::size_t i = 0; i < count; ++i) ranks[i] = static_cast<std::uint32_t>(rank_of(i));
    sort_by_rank();
  }

  /// Sends item_at(i) for each request, and returns the items for this rank, by sender. They are valid until the next
  /// send() or the end of this object. Collective.
  template <class ItemAt>
  [[nodiscard]] auto send(const ItemAt& item_at) & {
    using Item = std::decay_t<decltype(item_at(std::size_t{0}))>;
    Item* const items = outgoing<Item>(places_.size());
    for (std::size_t i = 0; i < places_.size(); ++i) ::new (items + places_[i]) Item(item_at(i));
    const auto* const arrived = reinterpret_cast<const Item*>(send_bytes(sizeof(Item)));
    return std::span<const Item>(arrived, counts_.receive_total);
  }

  /// After send(): sends reply_at(j) for the j-th item that has arrived, and calls take(i, reply) for each request of
  /// this rank. Collective.
  template <class ReplyAt, class Take>
  void reply(const ReplyAt& reply_at, const Take& take) {
    using Reply = std::decay_t<decltype(reply_at(std::size_t{0}))>;
    Reply* const replies = outgoing<Reply>(counts_.receive_total);
    for (std::size_t j = 0; j < counts_.receive_total; ++j) ::new (replies + j) Reply(reply_at(j));
    const auto* const returned = reinterpret_cast<const Reply*>(reply_bytes(sizeof(Reply)));
    for (std::size_t i = 0; i < places_.size(); ++i) take(i, returned[places_[i]]);
  }

  /// The number of requests for each rank. Local.
  [[nodiscard]] std::span<const std::size_t> counts() const noexcept { return counts_.send_counts; }
  /// The position of each request when they are sorted by rank. Local.
  [[nodiscard]] std::span<const std::uint32_t> places() const noexcept { return places_; }
  /// The requests in that order. Local.
  [[nodiscard]] std::vector<std::uint32_t> order() const;
  /// In place of send(), where the items travel by other means: lets reply() follow. Collective.
  void announce();
  /// After send(): how many items each rank has sent to this one. Local.
  [[nodiscard]] std::span<const std::size_t> arrivals() const noexcept { return counts_.receive_counts; }
  /// After send(): whether any rank has sent anything. Local.
  [[nodiscard]] bool any() const noexcept { return counts_.grand_total != 0; }

 private:
  static constexpr std::size_t kAlignment = 256;

  template <core::Transferable T>
  [[nodiscard]] T* outgoing(std::size_t count) {
    static_assert(alignof(T) <= kAlignment);
    outgoing_.require(count * sizeof(T));
    return reinterpret_cast<T*>(outgoing_.data());
  }
  [[nodiscard]] std::uint32_t* room_for_ranks(std::size_t count);
  void sort_by_rank();
  [[nodiscard]] const std::byte* send_bytes(std::size_t item_bytes);
  [[nodiscard]] const std::byte* reply_bytes(std::size_t reply_bytes);

  ItemExchange& exchange_;
  std::vector<std::uint32_t> places_;
  core::ExchangeCounts counts_;
  collectives::detail::RawBuffer outgoing_{kAlignment}, arrived_{kAlignment}, returned_{kAlignment};
};

} // namespace pregel
