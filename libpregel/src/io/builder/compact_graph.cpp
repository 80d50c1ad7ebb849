// Arrays are narrowed one at a time, after those that can go have gone, so that this step needs no further memory.
#include <algorithm>
#include <cstdint>
#include <limits>

#include "build_steps.hpp"

namespace pregel {
namespace {

template <class Wide, class Narrow>
void copy_narrowed(const Wide& from, Narrow& to, core::ThreadTeam& team) {
  on_shares(team, from.size(), [&](std::size_t begin, std::size_t end) {
    for (std::size_t i = begin; i < end; ++i) to[i] = static_cast<typename Narrow::value_type>(from[i]);
  });
}

void shorten_ids(DistributedGraph& graph, core::ThreadTeam& team) {
  if (graph.slot_ids.empty() || graph.largest_id > std::numeric_limits<std::uint32_t>::max()) return;
  graph.short_ids = touched_table<std::uint32_t>(graph.slot_ids.size(), team);
  copy_narrowed(graph.slot_ids, graph.short_ids, team);
  graph.slot_ids = std::vector<GlobalId>();
}

void shorten_degrees(DistributedGraph& graph, core::ThreadTeam& team) {
  if (graph.out_degrees.empty() || std::ranges::max(graph.out_degrees) > std::numeric_limits<std::uint8_t>::max())
    return;
  graph.short_degrees.resize(graph.out_degrees.size());
  copy_narrowed(graph.out_degrees, graph.short_degrees, team);
  graph.out_degrees = core::UntouchedVector<std::uint32_t>();
}

/// Rows::compact() on all threads.
template <class Entry>
void shorten_offsets(Rows<Entry>& rows, core::ThreadTeam& team) {
  if (rows.offsets.empty() || rows.offsets.back() > std::numeric_limits<std::uint32_t>::max()) return;
  rows.short_offsets.resize(rows.offsets.size());
  copy_narrowed(rows.offsets, rows.short_offsets, team);
  rows.offsets = core::UntouchedVector<std::uint64_t>();
}

} // namespace

static void make_compact(const GraphNeeds& needs, core::ThreadTeam& team, DistributedGraph& graph) {
  graph.ascending = std::vector<LocalId>();
  if (!needs.push || graph.plan.send_vertices.empty()) graph.plan.mirrors_of = Rows<MirrorReference>();
  shorten_degrees(graph, team);
  shorten_ids(graph, team);
  shorten_offsets(graph.plan.mirrors_of, team);
  shorten_offsets(graph.in_arcs, team);
  shorten_offsets(graph.arcs_from_slot, team);
}

void compact_if_asked(const GraphNeeds& needs, core::ThreadTeam& team, DistributedGraph& graph) {
  if (is_compact(needs)) make_compact(needs, team, graph);
  graph.in_arcs.finish();
  graph.arcs_from_slot.finish();
  graph.plan.mirrors_of.finish();
  graph.segments.senders.finish();
  graph.segments.runs.finish();
  graph.segments.arcs.finish();
}

} // namespace pregel
