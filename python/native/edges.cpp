#include "edges.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstring>
#include <utility>

namespace python {
namespace {

template <class T>
T element(const ArrayView& array, std::size_t i) noexcept {
  T value;
  std::memcpy(&value, array.first + static_cast<std::ptrdiff_t>(i) * array.stride, sizeof(T));
  return value;
}

pregel::GlobalId vertex_at(const ArrayView& array, std::size_t i, std::span<const pregel::GlobalId> ids) noexcept {
  const std::uint64_t number =
      array.item_bytes == 4 ? element<std::uint32_t>(array, i) : element<std::uint64_t>(array, i);
  return ids.empty() ? pregel::GlobalId{number} : ids[number];
}

[[gnu::flatten]] pregel::EdgeBlocks edges_between(const EdgeArrays& arrays, std::span<const pregel::GlobalId> ids,
                                                  std::size_t begin, std::size_t end) {
  pregel::EdgeBlocks edges(arrays.weight.has_value());
  constexpr std::size_t kAtATime = 512;
  std::array<pregel::Edge, kAtATime> some; // NOLINT(*-member-init)
  std::array<double, kAtATime> weights;    // NOLINT(*-member-init)
  for (const ArrayView source = arrays.source, target = arrays.target; begin < end; begin += kAtATime) {
    const std::size_t count = std::min(kAtATime, end - begin);
    for (std::size_t i = 0; i < count; ++i)
      some[i] = {vertex_at(source, begin + i, ids), vertex_at(target, begin + i, ids)};
    for (std::size_t i = 0; arrays.weight && i < count; ++i)
      weights[i] = element<double>(*arrays.weight, begin + i) + 0.0; // -0 becomes 0
    edges.append(std::span(some).first(count), weights);
  }
  return edges;
}

} // namespace

pregel::GraphInput input_of(const EdgeArrays& arrays, std::span<const pregel::GlobalId> ids, std::size_t part,
                            std::size_t parts, core::ThreadTeam& team) {
  const std::size_t begin = arrays.source.size * part / parts, count = arrays.source.size * (part + 1) / parts - begin;
  // Each piece begins a block of its own.
  const std::size_t used =
      std::min(static_cast<std::size_t>(team.size()), 2 * count / pregel::EdgeBlocks::kEdgesPerBlock + 1);
  std::vector<pregel::EdgeBlocks> pieces(used);
  team.run([&](int thread) {
    const auto t = static_cast<std::size_t>(thread);
    if (t < used) pieces[t] = edges_between(arrays, ids, begin + count * t / used, begin + count * (t + 1) / used);
  });
  pregel::GraphInput input;
  input.edges = pregel::EdgeBlocks(arrays.weight.has_value());
  for (pregel::EdgeBlocks& piece : pieces) input.edges.splice(std::move(piece));
  for (std::size_t i = arrays.vertices.size * part / parts; i < arrays.vertices.size * (part + 1) / parts; ++i)
    input.vertices.push_back(vertex_at(arrays.vertices, i, ids));
  input.contiguous_vertices = arrays.contiguous_vertices;
  return input;
}

bool copy_short_ids(ArrayView ids, std::span<std::int32_t> to, int threads) {
  constexpr std::size_t kIdsOfAThread = core::kHugePage / sizeof(std::int32_t);
  core::ThreadTeam team(static_cast<int>(std::min(static_cast<std::size_t>(threads), to.size() / kIdsOfAThread + 1)));
  std::atomic<bool> are_short = true;
  team.for_blocks(to.size(), kIdsOfAThread, [ids, to, &are_short](int, std::size_t begin, std::size_t end) {
    if (!are_short) return;
    std::uint64_t bits = 0;
    for (const ArrayView from = ids; std::int32_t & copy : to.subspan(begin, end - begin)) {
      const std::uint64_t id = number(vertex_at(from, begin++, {}));
      bits |= id;
      copy = static_cast<std::int32_t>(id);
    }
    if (!std::in_range<std::int32_t>(bits)) are_short = false;
  });
  return are_short;
}

[[gnu::flatten]] std::uint64_t id_bound(const EdgeArrays& arrays) {
  std::uint64_t bound = 0;
  for (const ArrayView& ends : {arrays.source, arrays.target})
    for (std::size_t i = 0; i < ends.size; ++i) bound = std::max(bound, number(vertex_at(ends, i, {})) + 1);
  return bound;
}

pregel::GraphInput copy_of(const pregel::GraphInput& input, core::ThreadTeam& team) {
  return {input.edges.copy(team), input.vertices, input.contiguous_vertices, input.contiguous_first,
          input.directed,         input.names,    input.description,         input.notes};
}

} // namespace python
