// Arrays are narrowed one at a time, after those that can go have gone, so that this step needs no further memory.
#include <algorithm>
#include <cstdint>
#include <limits>

#include "build_steps.hpp"

namespace pregel {
namespace {

void shorten_ids(DistributedGraph& graph) {
  if (graph.slot_ids.empty() || graph.largest_id > std::numeric_limits<std::uint32_t>::max()) return;
  graph.short_ids = core::lookup_table<std::uint32_t>(graph.slot_ids.size());
  std::ranges::transform(graph.slot_ids, graph.short_ids.begin(),
                         [](GlobalId id) { return static_cast<std::uint32_t>(number(id)); });
  graph.slot_ids = std::vector<GlobalId>();
}

void shorten_degrees(DistributedGraph& graph) {
  if (graph.out_degrees.empty() || std::ranges::max(graph.out_degrees) > std::numeric_limits<std::uint8_t>::max())
    return;
  graph.short_degrees.resize(graph.out_degrees.size());
  std::ranges::transform(graph.out_degrees, graph.short_degrees.begin(),
                         [](std::uint32_t degree) { return static_cast<std::uint8_t>(degree); });
  graph.out_degrees = core::UntouchedVector<std::uint32_t>();
}

} // namespace

void compact_if_asked(const GraphNeeds& needs, DistributedGraph& graph) {
  if (!is_compact(needs)) return;
  graph.ascending = std::vector<LocalId>();
  if (!needs.push || graph.plan.send_vertices.empty()) graph.plan.mirrors_of = Rows<MirrorReference>();
  shorten_degrees(graph);
  shorten_ids(graph);
  graph.plan.mirrors_of.compact();
  graph.in_arcs.compact();
  graph.arcs_from_slot.compact();
}

} // namespace pregel
