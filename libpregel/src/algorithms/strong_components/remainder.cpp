#include "remainder.hpp"

#include <algorithm>
#include <memory>
#include <numeric>

#include "pregel/detail/graph/thresholds.hpp"

namespace pregel {

Remainder::Remainder(GraphPart& whole, std::span<GlobalId> known)
    : part(whole),
      graph(whole.graph()),
      components(known),
      states(graph.slot_count(), kLive),
      live(graph.local_count),
      queued(graph.local_count),
      unsent(graph.slot_count()) {
  if (!graph.arcs_from_slot.built()) throw GraphError("scc needs a graph that was built with GraphNeeds::push");
  std::iota(live.begin(), live.end(), 0U);
  if (part.superstep() == 0) return;
  for (const std::uint32_t v : live) states[v] = components[v] == kNoVertex ? kLive : 0;
  drop_decided();
  part.update_mirrors(states);
}

void Remainder::drop_decided() {
  constexpr std::size_t kLongBlock = 16 * kBlock;
  const std::size_t length = detail::batch_size(detail::Threshold::part_blocks, live.size(), kLongBlock);
  std::vector<std::size_t> ends((live.size() + length - 1) / length);
  part.team().for_blocks(live.size(), length, [&](int, std::size_t begin, std::size_t end) {
    std::uint32_t* const vertices = live.data();
    std::size_t kept = begin;
    for (std::size_t i = begin; i < end; ++i) { // without a branch, which could not be predicted
      const std::uint32_t v = vertices[kept] = vertices[i];
      kept += states[v] != 0 ? 1U : 0U;
    }
    ends[begin / length] = kept;
  });
  auto next = live.begin();
  for (std::size_t block = 0; block < ends.size(); ++block) {
    const std::span<const std::uint32_t> kept = std::span(live).first(ends[block]).subspan(block * length);
    next = kept.data() == std::to_address(next) ? next + std::ssize(kept) : std::ranges::copy(kept, next).out;
  }
  live.erase(next, live.end());
}

} // namespace pregel
