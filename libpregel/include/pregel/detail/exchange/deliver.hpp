// Bringing items to the ranks whose vertices they are about, outside of supersteps; within them see GraphPart.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "collectives/detail/routed_exchange.hpp"
#include "core/mpi/communicator.hpp"
#include "core/random.hpp"
#include "pregel/detail/graph/distributed_graph.hpp"
#include "pregel/error.hpp"

namespace pregel {

/// A local vertex by its id. A lookup mostly waits for memory: the constructor prefetches, result() reads, so start
/// many before reading the first. GraphError if this rank has no such vertex. Local.
class LocalLookup {
 public:
  LocalLookup() = default;
  /// Starts the lookup.
  LocalLookup(const DistributedGraph& graph, GlobalId vertex) : vertex_(vertex) {
    const std::optional<std::uint32_t> ordinal = graph.index.find(number(vertex));
    if (!ordinal) refuse();
    slot_ = &graph.slot_of_ordinal[*ordinal];
    __builtin_prefetch(slot_);
  }
  /// Its LocalId.
  [[nodiscard]] std::uint32_t result(const DistributedGraph& graph) const {
    if (*slot_ >= graph.local_count) refuse();
    return *slot_;
  }

 private:
  [[noreturn]] void refuse() const { throw GraphError("the graph lacks vertex " + std::to_string(number(vertex_))); }
  GlobalId vertex_ = kNoVertex;
  const std::uint32_t* slot_ = nullptr;
};

/// Calls visit(item, v) for each item, in their order, where v is the local vertex that vertex_of(item) names. Local.
template <class Item, class VertexOf, class Visit>
void for_each_local(const DistributedGraph& graph, std::span<const Item> items, VertexOf&& vertex_of, Visit&& visit) {
  constexpr std::size_t kGroup = 64;
  std::array<LocalLookup, kGroup> lookups;
  for (std::size_t begin = 0; begin < items.size(); begin += kGroup) {
    const std::span<const Item> group = items.subspan(begin, std::min(kGroup, items.size() - begin));
    for (std::size_t i = 0; i < group.size(); ++i) lookups[i] = LocalLookup(graph, vertex_of(group[i]));
    for (std::size_t i = 0; i < group.size(); ++i) visit(group[i], lookups[i].result(graph));
  }
}

/// Sends each item to the rank that owner_of(item) names, where take(span of items) gets it.
/// An exception of take() is thrown on all ranks. Collective.
template <class Item, class Allocator, class Owner, class Take>
void deliver(const core::Communicator& comm, const std::vector<Item, Allocator>& items, Owner&& owner_of, Take&& take) {
  // Few a round, so that its memory is used again and not asked of the system each time.
  constexpr std::size_t kItemsPerRound = std::size_t{1} << 16;
  const auto send = [&](auto& push, const Item& item) { push(owner_of(item), item); };
  const auto receive = [&](int, std::span<const Item> arrived) { take(arrived); };
  collectives::routed_exchange<Item>(comm, collectives::produce_each(items, send), receive, kItemsPerRound);
}

/// The items that deliver() brings to this rank. Collective.
template <class Item, class Owner>
[[nodiscard]] std::vector<Item> delivered(const core::Communicator& comm, const std::vector<Item>& items,
                                          Owner&& owner_of) {
  std::vector<Item> mine;
  mine.reserve(items.size() + items.size() / 8);
  deliver(comm, items, owner_of,
          [&](std::span<const Item> arrived) { mine.insert(mine.end(), arrived.begin(), arrived.end()); });
  return mine;
}

/// The sums of all ranks' values by id, each on one rank. Collective.
template <class Value>
[[nodiscard]] auto sums_by_id(const core::Communicator& comm, const std::unordered_map<GlobalId, Value>& mine) {
  struct Item {
    GlobalId id;
    Value value;
  };
  std::vector<Item> items;
  for (const auto& [id, value] : mine) items.push_back({id, value});
  const auto keeper = [&](const Item& item) { return static_cast<int>(core::mix64(number(item.id)) % comm.size()); };
  std::unordered_map<GlobalId, Value> sums;
  for (const Item& item : delivered(comm, items, keeper)) sums[item.id] += item.value;
  return sums;
}

} // namespace pregel
