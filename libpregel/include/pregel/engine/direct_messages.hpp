// Messages to given ids: routed to the owner of the target in rounds bounded in memory, combined per sending rank where
// the combiner allows it, and listed by (target, sender) where order matters.
#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "collectives/routed_exchange.hpp"
#include "pregel/engine/run_report.hpp"
#include "pregel/engine/serialized_boundary.hpp"
#include "pregel/engine/worker_state.hpp"
#include "pregel/error.hpp"
#include "pregel/exchange/boundary_exchange.hpp"
#include "pregel/graph/distributed_graph.hpp"

namespace pregel {

/// A message that has reached the rank of its target.
template <class Message>
struct ReceivedMessage {
  LocalId target{};  ///< a vertex of this rank
  GlobalId sender{}; ///< of any rank
  Message message{}; ///< as it was sent
};

/// Where a message stands in the order of delivery: by target, then sender, then position, which is the order of
/// sending.
struct DeliveryKey {
  std::uint64_t target = 0;   ///< its number
  std::uint64_t sender = 0;   ///< its number
  std::uint64_t position = 0; ///< of the message in its list

  friend auto operator<=>(const DeliveryKey&, const DeliveryKey&) = default; ///< in the order of delivery
};

/// Sorts keys whose positions ascend; false if they were in order. Local.
bool sort_for_delivery(std::vector<DeliveryKey>& keys);

/// Brings messages into the order of delivery. `target_number` gives the number of a message's target. Deprecated, as
/// is the next function: the engine sorts and combines without types. Local.
template <class Item, class TargetNumber>
void sort_messages(std::vector<Item>& messages, TargetNumber&& target_number) {
  std::vector<DeliveryKey> keys;
  keys.reserve(messages.size());
  for (const Item& m : messages) keys.push_back({target_number(m), number(m.sender), keys.size()});
  if (!sort_for_delivery(keys)) return;
  std::vector<Item> sorted;
  sorted.reserve(messages.size());
  for (const DeliveryKey& key : keys) sorted.push_back(std::move(messages[key.position]));
  messages = std::move(sorted);
}

/// Folds messages to the same target into one; only for combiners that ignore order. The sender becomes the smallest
/// one.
template <class Message, class Combine>
void combine_by_target(std::vector<DirectMessage<Message>>& outbox, Combine&& combine) {
  sort_messages(outbox, [](const auto& m) { return number(m.target); });
  std::size_t kept = 0;
  for (std::size_t i = 0; i < outbox.size(); ++i) {
    if (kept > 0 && outbox[kept - 1].target == outbox[i].target) {
      outbox[kept - 1].message = combine(outbox[kept - 1].message, outbox[i].message);
    } else {
      outbox[kept++] = outbox[i];
    }
  }
  outbox.resize(kept);
}

namespace detail {

/// Where the content of a DirectMessage or a ReceivedMessage begins: behind its target and its sender.
[[nodiscard]] inline std::size_t content_offset(const UntypedVector& messages) noexcept {
  return std::max(2 * sizeof(GlobalId), messages.traits().alignment);
}

/// combine_by_target() for a vector of DirectMessage. Local.
void combine_outbox(UntypedVector& outbox, core::FunctionRef<void(void* total, const void* message)> combine);

/// The part of DirectMessages that does not depend on their type. Members are local unless marked.
class DirectList {
 public:
  /// `traits` are those of a ReceivedMessage.
  explicit DirectList(const ElementTraits& traits) noexcept : messages_(traits) {}

  [[nodiscard]] bool empty() const noexcept { return messages_.empty(); }
  [[nodiscard]] std::size_t size() const noexcept { return messages_.count(); }
  void clear() noexcept;
  /// By target, then sender, then order of sending.
  void sort();
  /// The same, after the messages of `more` have been moved here, behind those that it has.
  void sort_with(std::span<UntypedVector* const> more);
  /// To add messages to; sort() must follow.
  [[nodiscard]] UntypedVector& unsorted_elements() noexcept {
    sorted_ = false;
    return messages_;
  }
  /// Makes room for so many messages, which the caller fills in.
  void resize(std::size_t count);

  [[nodiscard]] const UntypedVector& elements() const noexcept { return messages_; }
  [[nodiscard]] std::uint32_t target(std::size_t i) const noexcept {
    return index(*reinterpret_cast<const LocalId*>(messages_.element(i)));
  }
  [[nodiscard]] GlobalId sender(std::size_t i) const noexcept {
    return *reinterpret_cast<const GlobalId*>(messages_.element(i) + sizeof(GlobalId));
  }
  [[nodiscard]] const void* content(std::size_t i) const noexcept {
    return messages_.element(i) + content_offset(messages_);
  }
  /// The number of messages for vertices before `v`. They must be sorted.
  [[nodiscard]] std::size_t first_for(std::uint32_t v) const noexcept;

  /// DirectMessages::exchange_unsorted() for messages that are trivially copyable. Collective.
  ExchangeVolume exchange_bytes(const DistributedGraph& graph, std::span<const std::byte> outbox, UnknownTarget policy,
                                std::uint64_t superstep);

  /// Nothing for a message that is dropped; GraphError if the policy forbids that.
  [[nodiscard]] static std::optional<LocalId> find_target(const DistributedGraph& graph, GlobalId target,
                                                          GlobalId sender, UnknownTarget policy,
                                                          std::uint64_t superstep);

 protected:
  UntypedVector messages_;
  bool sorted_ = true;
};

} // namespace detail

/// The messages to given ids that a rank has received and not read yet.
template <class Message>
class DirectMessages : public detail::DirectList {
  static_assert(sizeof(DirectMessage<Message>) == sizeof(ReceivedMessage<Message>));

 public:
  DirectMessages() noexcept : DirectList(detail::kElementTraits<ReceivedMessage<Message>>) {}
  /// Copies the messages. Local.
  DirectMessages(const DirectMessages& other) : DirectMessages() {
    for (std::size_t i = 0; i < other.size(); ++i) add(other.data()[i]);
    sorted_ = other.sorted_;
  }
  /// Takes the messages. Local.
  DirectMessages(DirectMessages&&) noexcept = default;
  /// Copies or takes the messages. Local.
  DirectMessages& operator=(DirectMessages other) noexcept {
    DirectList::operator=(std::move(other));
    return *this;
  }

  /// Adds a message at the end; sort() must follow before in_range(). Local.
  void add(ReceivedMessage<Message> message) {
    messages_.append(std::move(message));
    sorted_ = false;
  }
  /// All messages, in order after sort(). Local.
  [[nodiscard]] ReceivedMessage<Message>* data() const noexcept {
    return messages_.begin_as<ReceivedMessage<Message>>();
  }
  /// Those for local vertices begin .. end-1. The messages must be sorted.
  [[nodiscard]] std::span<const ReceivedMessage<Message>> in_range(std::uint32_t begin, std::uint32_t end) const {
    return {data() + first_for(begin), data() + first_for(end)};
  }

  /// Sends `outbox` to the owners of its targets and takes what arrives, sorted. Collective. Throws GraphError on every
  /// rank for a target that does not exist, unless the policy is to drop.
  template <class Outbox = std::vector<DirectMessage<Message>>>
  ExchangeVolume exchange(const DistributedGraph& graph, Outbox&& outbox, UnknownTarget policy,
                          std::uint64_t superstep) {
    const ExchangeVolume volume = exchange_unsorted(graph, outbox, policy, superstep);
    sort();
    return volume;
  }
  /// The same without sorting. Collective.
  template <class Outbox>
  ExchangeVolume exchange_unsorted(const DistributedGraph& graph, Outbox& outbox, UnknownTarget policy,
                                   std::uint64_t superstep) {
    if constexpr (core::Transferable<Message>) {
      const auto* const bytes = reinterpret_cast<const std::byte*>(outbox.data());
      return exchange_bytes(graph, {bytes, outbox.size() * sizeof(DirectMessage<Message>)}, policy, superstep);
    } else {
      auto next = outbox.begin();
      const auto produce = [&](const auto& send) {
        if (next == outbox.end()) return false;
        const auto owner = static_cast<std::size_t>(graph.owner(next->target));
        send(owner, std::move(*next++));
        return true;
      };
      const auto take = [&](std::size_t, DirectMessage<Message>& m) {
        const std::optional<LocalId> target = find_target(graph, m.target, m.sender, policy, superstep);
        if (target) add({*target, m.sender, std::move(m.message)});
      };
      return detail::route_serialized<DirectMessage<Message>>(*graph.comm, produce, take);
    }
  }
};

} // namespace pregel
