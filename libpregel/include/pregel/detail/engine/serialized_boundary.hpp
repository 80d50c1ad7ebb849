// The exchange of messages of any type: those that are trivially copyable travel as they are, others as archives
// (serialization.hpp).
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "core/detail/function_ref.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/communicator.hpp"
#include "pregel/detail/engine/delivery/flat_lists.hpp"
#include "pregel/detail/exchange/boundary_exchange.hpp"

namespace pregel {

/// Defined in serialization.hpp, which a program includes whose messages, values or state are not trivially copyable.
template <class T>
struct Serialized;

/// Refuses to compile where that is missing.
template <class T>
constexpr void require_serialization() {
  static_assert(
      requires { sizeof(Serialized<T>); },
      "a Value or Message is not trivially copyable, or the program has a serialize(): include "
      "pregel/engine/serialization.hpp");
}

/// Sends blocks[p] to rank p and returns what each rank has sent to this one. Collective.
[[nodiscard]] std::vector<std::string> exchange_archives(const core::Communicator& comm,
                                                         const std::vector<std::string>& blocks);

template <class Message>
struct DirectMessage; // worker_state.hpp

namespace detail {

/// How a vector of items travels: as an archive, unless their messages are flat lists.
template <class Item>
struct WireForm {
  static std::string write(const std::vector<Item>& items) {
    require_serialization<std::vector<Item>>();
    return Serialized<std::vector<Item>>::write(items);
  }
  static void read(const std::string& bytes, std::vector<Item>& items) {
    Serialized<std::vector<Item>>::read(bytes, items);
  }
};

/// For items that consist of trivially copyable fields and a list.
template <class Item, auto kList, auto... kFields>
struct FlatWireForm {
  static std::string write(const std::vector<Item>& items) {
    std::string bytes;
    for (const Item& item : items) {
      (bytes.append(reinterpret_cast<const char*>(&(item.*kFields)), sizeof(item.*kFields)), ...);
      append_with_length(bytes, std::as_bytes(std::span(item.*kList)));
    }
    return bytes;
  }
  static void read(const std::string& bytes, std::vector<Item>& items) {
    std::span<const std::byte> rest = std::as_bytes(std::span(bytes));
    const auto take = [&rest](auto& field) {
      std::memcpy(&field, rest.data(), sizeof field);
      rest = rest.subspan(sizeof field);
    };
    while (!rest.empty()) {
      Item& item = items.emplace_back();
      (take(item.*kFields), ...);
      assign_bytes(item.*kList, take_with_length(rest));
    }
  }
};

template <class List>
using AtPosition = std::pair<std::uint32_t, List>;
template <FlatList List>
struct WireForm<AtPosition<List>>
    : FlatWireForm<AtPosition<List>, &AtPosition<List>::second, &AtPosition<List>::first> {};
template <FlatList List>
struct WireForm<DirectMessage<List>> : FlatWireForm<DirectMessage<List>, &DirectMessage<List>::message,
                                                    &DirectMessage<List>::target, &DirectMessage<List>::sender> {};

} // namespace detail

/// What exchange_serialized() brings.
template <class Item>
struct SerializedDelivery {
  std::vector<std::vector<Item>> items; ///< by sender
  std::uint64_t bytes_sent = 0;         ///< by this rank to others
};

/// Sends items[p] to rank p. Throws on every rank when a message's serialize() throws on one. Collective.
template <class Item>
SerializedDelivery<Item> exchange_serialized(const core::Communicator& comm,
                                             const std::vector<std::vector<Item>>& items) {
  using List = std::vector<Item>;
  SerializedDelivery<Item> delivery;
  delivery.items.resize(items.size());
  const std::vector<std::string> sent = core::agree(comm, [&] {
    std::vector<std::string> blocks;
    for (const List& list : items) blocks.push_back(list.empty() ? std::string() : detail::WireForm<Item>::write(list));
    return blocks;
  });
  for (std::size_t p = 0; p < sent.size(); ++p)
    delivery.bytes_sent += static_cast<int>(p) == comm.rank() ? 0 : sent[p].size();
  const std::vector<std::string> received = exchange_archives(comm, sent);
  core::agree(comm, [&] {
    for (std::size_t p = 0; p < items.size(); ++p) {
      if (!received[p].empty()) detail::WireForm<Item>::read(received[p], delivery.items[p]);
    }
  });
  return delivery;
}

namespace detail {

using SendBlock = core::FunctionRef<void(std::size_t rank, std::string_view block)>;

/// Calls produce(send) until it returns false, and take(sender, block) for the blocks that arrive, in bounded rounds. Returns
/// the bytes for other ranks. Collective.
std::uint64_t route_blocks(const core::Communicator& comm, core::FunctionRef<bool(SendBlock)> produce,
                           core::FunctionRef<void(std::size_t sender, const std::string& block)> take);

/// The same for items: produce(add) calls add(rank, item) a few times, and take(sender, item) gets each. Collective.
template <class Item, class Produce, class Take>
ExchangeVolume route_serialized(const core::Communicator& comm, const Produce& produce, const Take& take) {
  constexpr std::size_t kItemsOfABlock = 256;
  ExchangeVolume volume;
  std::vector<std::vector<Item>> waiting(static_cast<std::size_t>(comm.size()));
  const auto produce_blocks = [&](SendBlock send) {
    const auto flush = [&](std::size_t rank) {
      if (static_cast<int>(rank) != comm.rank()) volume.values += waiting[rank].size();
      if (!waiting[rank].empty()) send(rank, WireForm<Item>::write(waiting[rank]));
      waiting[rank].clear();
    };
    const bool has_more = produce([&](std::size_t rank, Item item) {
      waiting[rank].push_back(std::move(item));
      if (waiting[rank].size() == kItemsOfABlock) flush(rank);
    });
    for (std::size_t rank = 0; !has_more && rank < waiting.size(); ++rank) flush(rank);
    return has_more;
  };
  const auto take_block = [&](std::size_t sender, const std::string& block) {
    std::vector<Item> items;
    WireForm<Item>::read(block, items);
    for (Item& item : items) take(sender, item);
  };
  volume.bytes = route_blocks(comm, produce_blocks, take_block);
  return volume;
}

/// BoundaryExchange::exchange() for messages that are not trivially copyable. Collective.
template <class Message>
ExchangeVolume exchange_as_archives(const DistributedGraph& graph, Message* slots, VertexSet& published,
                                    bool all_published) {
  using Item = std::pair<std::uint32_t, Message>; // position in the agreed list, message
  constexpr std::size_t kPositionsAtATime = 256;
  const ExchangePlan& plan = graph.plan;
  const auto ranks = static_cast<std::size_t>(graph.comm->size());
  if (ranks == 1) return {};
  std::size_t done = 0; // of the list of each rank
  const auto produce = [&](const auto& add) {
    bool has_more = false;
    for (std::size_t p = 0; p < ranks; ++p) {
      const std::size_t length = plan.send_offsets[p + 1] - plan.send_offsets[p];
      for (std::size_t i = done; i < std::min(length, done + kPositionsAtATime); ++i) {
        const std::uint32_t v = index(plan.send_vertices[plan.send_offsets[p] + i]);
        if (published.contains(v)) add(p, Item(static_cast<std::uint32_t>(i), slots[v]));
      }
      has_more = has_more || done + kPositionsAtATime < length;
    }
    done += kPositionsAtATime;
    return has_more;
  };
  return route_serialized<Item>(*graph.comm, produce, [&](std::size_t sender, Item& item) {
    const auto slot = static_cast<std::uint32_t>(graph.local_count + plan.receive_offsets[sender] + item.first);
    slots[slot] = std::move(item.second);
    if (!all_published) published.insert(slot);
  });
}

} // namespace detail

/// The exchange of the boundary, whatever the message is.
template <class Message>
class BoundaryFor {
 public:
  /// `graph` must outlive this. Local.
  explicit BoundaryFor(const DistributedGraph& graph)
      : graph_(graph), raw_(graph, core::Transferable<Message> && !std::is_empty_v<Message> ? sizeof(Message) : 0) {}

  /// See BoundaryExchange::exchange. Collective.
  ExchangeVolume exchange(std::span<Message> slots, VertexSet& published, bool all_published) {
    if constexpr (core::Transferable<Message>) {
      return raw_.exchange(reinterpret_cast<std::byte*>(slots.data()), published, all_published);
    } else {
      return detail::exchange_as_archives(graph_, slots.data(), published, all_published);
    }
  }
  /// For messages that are sent early, which those in archives never are. Local.
  [[nodiscard]] BoundaryExchange& raw() noexcept { return raw_; }

 private:
  const DistributedGraph& graph_;
  BoundaryExchange raw_;
};

} // namespace pregel
