#include "pregel/engine/direct_messages.hpp"

#include <algorithm>
#include <cstring>
#include <ranges>
#include <string>
#include <vector>

#include "core/mpi/collectives.hpp"
#include "pregel/engine/serialized_boundary.hpp"

namespace pregel {

std::vector<std::string> exchange_archives(const core::Communicator& comm, const std::vector<std::string>& blocks) {
  std::string send;
  std::vector<std::size_t> counts;
  for (const std::string& block : blocks) {
    counts.push_back(block.size());
    send += block;
  }
  core::ExchangeCounts exchange;
  exchange.update(comm, counts);
  std::string receive(exchange.receive_total, '\0');
  core::all_to_all_varying(comm, send.data(), receive.data(), exchange);
  std::vector<std::string> received;
  for (std::size_t p = 0; p < blocks.size(); ++p)
    received.push_back(receive.substr(exchange.receive_offsets[p], exchange.receive_counts[p]));
  return received;
}

bool sort_for_delivery(std::vector<DeliveryKey>& keys) {
  if (std::ranges::is_sorted(keys)) return false;
  std::ranges::sort(keys);
  return true;
}

namespace detail {
namespace {

/// The start of a DirectMessage.
struct DirectHeader {
  GlobalId target, sender;
};

DirectHeader header_at(const std::byte* message) {
  DirectHeader header;
  std::memcpy(&header, message, sizeof header);
  return header;
}

} // namespace

void combine_outbox(UntypedVector& outbox, core::FunctionRef<void(void*, const void*)> combine) {
  std::vector<DeliveryKey> keys(outbox.count());
  for (std::size_t i = 0; i < keys.size(); ++i) {
    const auto [target, sender] = header_at(outbox.element(i));
    keys[i] = {number(target), number(sender), i};
  }
  sort_for_delivery(keys);
  const std::size_t offset = content_offset(outbox);
  UntypedVector combined(outbox.traits());
  combined.reserve(keys.size());
  std::size_t targets = 0;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    std::byte* const message = outbox.element(keys[i].position);
    if (i > 0 && keys[i].target == keys[i - 1].target) {
      combine(combined.element(targets - 1) + offset, message + offset);
    } else {
      combined.append_moved(message);
      ++targets;
    }
  }
  outbox = std::move(combined);
}

void DirectList::clear() noexcept {
  messages_.clear();
  sorted_ = true;
}

void DirectList::sort() {
  if (sorted_) return;
  std::vector<DeliveryKey> keys(size());
  for (std::size_t i = 0; i < keys.size(); ++i) keys[i] = {target(i), number(sender(i)), i};
  if (sort_for_delivery(keys)) {
    UntypedVector sorted(messages_.traits());
    sorted.reserve(keys.size());
    for (const DeliveryKey& key : keys) sorted.append_moved(messages_.element(key.position));
    messages_ = std::move(sorted);
  }
  sorted_ = true;
}

void DirectList::resize(std::size_t count) {
  messages_.resize(count);
  sorted_ = false;
}

std::size_t DirectList::first_for(std::uint32_t v) const noexcept {
  const auto positions = std::views::iota(std::size_t{0}, size());
  const auto found = std::ranges::partition_point(positions, [&](std::size_t i) { return target(i) < v; });
  return static_cast<std::size_t>(found - positions.begin());
}

std::optional<LocalId> DirectList::find_target(const DistributedGraph& graph, GlobalId target, GlobalId sender,
                                               UnknownTarget policy, std::uint64_t superstep) {
  const std::optional<LocalId> found = graph.find(target);
  if (found || policy != UnknownTarget::error) return found;
  throw GraphError("superstep " + std::to_string(superstep) + ": vertex " + std::to_string(number(sender)) +
                   " sent a message to vertex " + std::to_string(number(target)) + ", which does not exist");
}

ExchangeVolume DirectList::exchange_bytes(const DistributedGraph& graph, std::span<const std::byte> outbox,
                                          UnknownTarget policy, std::uint64_t superstep) {
  const std::size_t bytes = messages_.traits().bytes;
  std::uint64_t remote = 0;
  const auto produce = [&](collectives::detail::RoutedStage& stage) {
    constexpr std::size_t kMessagesPerCall = 4096;
    for (std::size_t i = 0; i < kMessagesPerCall && !outbox.empty(); ++i) {
      const int owner = graph.owner(header_at(outbox.data()).target);
      if (owner != graph.comm->rank()) ++remote;
      std::memcpy(stage.next_place(owner, bytes), outbox.data(), bytes);
      outbox = outbox.subspan(bytes);
    }
    return !outbox.empty();
  };
  const auto consume = [&](int, std::span<const std::byte> arrived) {
    for (; !arrived.empty(); arrived = arrived.subspan(bytes)) {
      const DirectHeader header = header_at(arrived.data());
      const std::optional<LocalId> local = find_target(graph, header.target, header.sender, policy, superstep);
      if (!local) continue;
      // A ReceivedMessage differs from a DirectMessage only in its target.
      messages_.append_bytes(arrived.first(bytes));
      std::memcpy(messages_.end_as<std::byte>() - bytes, &*local, sizeof(LocalId));
      sorted_ = false;
    }
  };
  collectives::detail::route_bytes(*graph.comm, {bytes, messages_.traits().alignment}, produce, consume);
  sort();
  return {remote, remote * bytes};
}

} // namespace detail
} // namespace pregel
