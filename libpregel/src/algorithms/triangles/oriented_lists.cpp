#include "oriented_lists.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <bit>
#include <cstddef>
#include <utility>
#include <vector>

#include "core/detail/threads/batches.hpp"

namespace pregel {
namespace {

constexpr std::size_t kVerticesPerBlock = 1024;
constexpr std::uint32_t kNoSlot = ~0U;

/// By slot. An edge points to the smaller key.
core::UntouchedVector<std::uint64_t> keys_of(const DistributedGraph& graph, std::span<const std::uint32_t> degrees,
                                             core::ThreadTeam& team) {
  core::UntouchedVector<std::uint64_t> keys(graph.slot_count());
  const bool are_ids_short = graph.largest_id >> 32 == 0; // else ordinals stand for them
  team.for_blocks(keys.size(), 256 * kVerticesPerBlock, [&](int, std::size_t begin, std::size_t end) {
    for (std::size_t i = begin; i < end; ++i) {
      const std::size_t slot = are_ids_short ? i : graph.slot_of_ordinal[i];
      keys[slot] = std::uint64_t{~degrees[slot]} << 32 | (are_ids_short ? number(graph.slot_ids[i]) : i);
    }
  });
  return keys;
}

/// Writes the list of `v` and returns its length. Arcs of one neighbour stand together.
std::size_t write_list(const Rows<Slot>& arcs, const std::uint64_t* keys, std::size_t v, std::uint32_t* list) {
  const Slot* const neighbours = arcs.entries.data();
  const std::uint64_t own = keys[v], last = arcs.entries.size() - 1;
  std::size_t length = 0;
  std::uint32_t before = kNoSlot;
  for (std::uint64_t a = arcs.offsets[v], end = arcs.offsets[v + 1]; a < end; ++a) {
    __builtin_prefetch(keys + index(neighbours[std::min(a + core::kPrefetchDistance, last)]));
    const std::uint32_t x = list[length] = index(neighbours[a]);
    length += (keys[x] < own ? 1U : 0U) & (std::exchange(before, x) != x ? 1U : 0U);
  }
  return length;
}

void write_widths(const Rows<Slot>& arcs, std::size_t v, std::span<const std::uint32_t> list, std::uint8_t* widths) {
  std::uint64_t a = arcs.offsets[v];
  for (const std::uint32_t x : list) {
    while (index(arcs.entries[a]) != x) ++a;
    unsigned marks = 0;
    for (; a < arcs.offsets[v + 1] && index(arcs.entries[a]) == x; ++a) marks |= static_cast<unsigned>(arcs.weights[a]);
    *widths++ = static_cast<std::uint8_t>(std::popcount(marks));
  }
}

} // namespace

core::UntouchedVector<std::uint32_t> count_neighbours(const DistributedGraph& graph, core::ThreadTeam& team) {
  core::UntouchedVector<std::uint32_t> degrees(graph.slot_count());
  const Rows<Slot>& arcs = graph.in_arcs;
  team.for_blocks(graph.local_count, kVerticesPerBlock, [&](int, std::size_t begin, std::size_t end) {
    for (std::size_t v = begin; v < end; ++v) {
      const std::span<const Slot> row = arcs.row(v);
      const Slot self{static_cast<std::uint32_t>(v)};
      std::uint32_t count = !row.empty() && row[0] != self ? 1 : 0;
      for (std::size_t i = 1; i < row.size(); ++i)
        count += (row[i] != row[i - 1] ? 1U : 0U) & (row[i] != self ? 1U : 0U);
      degrees[v] = count;
    }
  });
  return degrees;
}

OrientedLists orient(const DistributedGraph& graph, std::span<const std::uint32_t> degrees, bool widths,
                     core::ThreadTeam& team) {
  const Rows<Slot>& arcs = graph.in_arcs;
  const core::UntouchedVector<std::uint64_t> keys = keys_of(graph, degrees, team);
  OrientedLists lists;
  lists.places.resize(graph.slot_count() + std::size_t{1});
  std::fill(lists.places.begin() + graph.local_count, lists.places.end(), OrientedLists::Place{0, 0});
  lists.entries.resize(arcs.entries.size() +
                       OrientedLists::kPadding); // about half is written, and the rest takes no memory
  lists.with_widths = widths;
  if (widths) lists.widths.resize(arcs.entries.size());

  std::atomic<std::uint64_t> used{0};
  std::vector<core::UntouchedVector<std::uint32_t>> buffers(static_cast<std::size_t>(team.size()));
  team.for_blocks(graph.local_count, kVerticesPerBlock, [&](int thread, std::size_t begin, std::size_t end) {
    core::UntouchedVector<std::uint32_t>& buffer = buffers[static_cast<std::size_t>(thread)];
    if (const std::uint64_t room = arcs.offsets[end] - arcs.offsets[begin] + 1; buffer.size() < room) {
      buffer.clear();
      buffer.resize(room);
    }
    std::array<std::uint64_t, kVerticesPerBlock + 1> starts;
    starts[0] = 0;
    for (std::size_t i = 0; i < end - begin; ++i)
      starts[i + 1] = starts[i] + write_list(arcs, keys.data(), begin + i, buffer.data() + starts[i]);
    const std::uint64_t first = used.fetch_add(starts[end - begin]);
    std::copy_n(buffer.data(), starts[end - begin], lists.entries.data() + first);
    for (std::size_t i = 0; i < end - begin; ++i)
      lists.places[begin + i] = {first + starts[i], starts[i + 1] - starts[i]};
    for (auto v = static_cast<std::uint32_t>(begin); widths && v < end; ++v)
      write_widths(arcs, v, lists.list(v), lists.widths.data() + lists.places[v].first);
  });
  return lists;
}

} // namespace pregel
