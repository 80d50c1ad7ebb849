#include <algorithm>
#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <utility>

#include "build_steps.hpp"
#include "collectives/routed_exchange.hpp"
#include "core/mpi/collectives.hpp"
#include "pregel/error.hpp"
#include "radix_sort.hpp"

namespace pregel {

void throw_degree_too_large(std::uint64_t id) {
  throw GraphError("vertex " + std::to_string(id) + " has more than 2^32-1 edges, which is the largest degree");
}

std::vector<std::uint32_t> inverse_of(const std::vector<std::uint32_t>& permutation) {
  std::vector<std::uint32_t> inverse = core::lookup_table<std::uint32_t>(permutation.size());
  for (std::uint32_t i = 0; i < permutation.size(); ++i) inverse[permutation[i]] = i;
  return inverse;
}

void route_vertices(const core::Communicator& comm, const GraphInput& input, const Partitioner& partitioner,
                    IdIndex& index) {
  const auto ranks = static_cast<std::uint64_t>(comm.size());
  const auto rank = static_cast<std::uint64_t>(comm.rank());
  const std::uint64_t n = input.contiguous_vertices;
  std::uint64_t next = n / ranks * rank + std::min(n % ranks, rank);
  next += input.contiguous_first;
  const std::uint64_t end = next + n / ranks + (rank < n % ranks ? 1 : 0);
  std::size_t listed = 0;
  const auto produce = [&](auto&& push) {
    constexpr std::uint64_t kAtATime = 4096;
    const std::size_t listed_end = std::min<std::size_t>(input.vertices.size(), listed + kAtATime);
    for (; listed < listed_end; ++listed)
      push(partitioner.owner(input.vertices[listed]), number(input.vertices[listed]));
    const std::uint64_t some_end = std::min(end, next + kAtATime);
    for (; next < some_end; ++next) push(partitioner.owner(GlobalId{next}), next);
    return listed < input.vertices.size() || next < end;
  };
  collectives::routed_exchange<std::uint64_t>(comm, produce, [&](int, std::span<const std::uint64_t> ids) {
    for (const std::uint64_t id : ids) index.insert(id);
  });
}

void announce_sources(const core::Communicator& comm, const Partitioner& partitioner, IdIndex& index) {
  std::vector<std::vector<std::uint64_t>> by_owner(static_cast<std::size_t>(comm.size()));
  index.for_each([&](std::uint64_t id) {
    const int owner = partitioner.owner(GlobalId{id});
    if (owner != comm.rank()) by_owner[static_cast<std::size_t>(owner)].push_back(id);
  });
  std::vector<std::size_t> counts;
  std::vector<std::uint64_t> send;
  for (std::vector<std::uint64_t>& ids : by_owner) {
    counts.push_back(ids.size());
    send.insert(send.end(), ids.begin(), ids.end());
    std::vector<std::uint64_t>().swap(ids);
  }
  core::ExchangeCounts exchange;
  exchange.update(comm, counts);
  std::vector<std::uint64_t> received(exchange.receive_total);
  core::all_to_all_varying(comm, send.data(), received.data(), exchange);
  for (const std::uint64_t id : received) index.insert(id);
}

void index_rows(const Rows<std::uint32_t>& by_id, std::span<const std::uint32_t> uses, IdIndex& index) {
  std::array<std::uint64_t, 1024> ids; // chosen without a branch, which could not be predicted
  for (std::size_t begin = 0; begin < uses.size(); begin += ids.size()) {
    std::size_t count = 0;
    for (std::size_t id = begin; id < std::min(begin + ids.size(), uses.size()); ++id) {
      ids[count] = id;
      count += (uses[id] | by_id.length(id)) != 0 ? 1U : 0U;
    }
    index.insert_each(count, [&](std::size_t i) { return ids[i]; });
  }
}

// An ordinal is never above its id, so both arrays shrink in place.
void keep_rows_of(std::span<const std::uint64_t> ids, Rows<std::uint32_t>& by_id, std::vector<std::uint32_t>& uses) {
  for (std::size_t o = 0; o < ids.size(); ++o) {
    by_id.offsets[o + 1] = by_id.offsets[ids[o] + 1];
    uses[o] = uses[ids[o]];
  }
  by_id.offsets.resize(ids.size() + 1);
  uses.resize(ids.size());
}

namespace {

/// `items` in descending order of weight[item]; ties keep their order.
std::vector<std::uint32_t> by_descending(const std::vector<std::uint32_t>& items,
                                         const std::vector<std::uint32_t>& weight) {
  core::UntouchedVector<PlainArc> keys(items.size());
  std::ranges::transform(items, keys.begin(),
                         [&](std::uint32_t item) { return PlainArc{std::uint64_t{~weight[item]} << 32 | item}; });
  radix_sort(keys, 64, 32);
  std::vector<std::uint32_t> order(items.size());
  std::ranges::transform(keys, order.begin(), [](PlainArc key) { return static_cast<std::uint32_t>(key.key); });
  return order;
}

} // namespace

void assign_slots(int rank, int ranks, const Rows<std::uint32_t>& sorted, Ordinals& ordinals, DistributedGraph& graph) {
  std::vector<std::vector<std::uint32_t>> groups(static_cast<std::size_t>(ranks));
  for (std::size_t o = 0; o < ordinals.size(); ++o) {
    groups[static_cast<std::size_t>(graph.partitioner.owner(GlobalId{ordinals.ids[o]}))].push_back(
        static_cast<std::uint32_t>(o));
  }
  std::vector<std::uint32_t>& owned = groups[static_cast<std::size_t>(rank)];
  graph.local_count = static_cast<std::uint32_t>(owned.size());
  std::vector<std::uint32_t> weight = ordinals.uses;
  for (const std::uint32_t o : owned) {
    weight[o] = std::max(ordinals.uses[o], static_cast<std::uint32_t>(std::min<std::uint64_t>(sorted.length(o), ~0U)));
  }
  for (const VertexCut::Piece& piece : graph.cut.awaited) weight[graph.index.ordinal(number(piece.hub))] = ~0U;
  ordinals.ordinal_of_slot = by_descending(owned, weight);
  const std::vector<std::uint32_t> owned_ascending = std::exchange(owned, {});

  graph.plan.receive_offsets.assign(1, 0);
  for (const std::vector<std::uint32_t>& group : groups) {
    const std::vector<std::uint32_t> order = by_descending(group, weight);
    ordinals.ordinal_of_slot.insert(ordinals.ordinal_of_slot.end(), order.begin(), order.end());
    graph.plan.receive_offsets.push_back(ordinals.ordinal_of_slot.size() - graph.local_count);
  }
  graph.slot_of_ordinal = inverse_of(ordinals.ordinal_of_slot);
  graph.slot_ids.resize(ordinals.size());
  std::ranges::transform(ordinals.ordinal_of_slot, graph.slot_ids.begin(),
                         [&](std::uint32_t o) { return GlobalId{ordinals.ids[o]}; });
  graph.ascending.reserve(owned_ascending.size());
  for (const std::uint32_t o : owned_ascending) graph.ascending.push_back(LocalId{graph.slot_of_ordinal[o]});
}

} // namespace pregel
