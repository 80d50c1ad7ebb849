// The steps of build_graph() that have files of their own, in their order.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "core/mpi/collectives.hpp"
#include "core/threads/thread_team.hpp"
#include "graph/touched_table.hpp"
#include "pregel/detail/graph/distributed_graph.hpp"
#include "pregel/detail/graph/input/graph_input.hpp"
#include "pregel/detail/graph/input/id_index.hpp"
#include "pregel/detail/graph/partition/partitioner.hpp"
#include "pregel/detail/graph/thread_ranges.hpp"
#include "pregel/detail/graph/thresholds.hpp"
#include "pregel/graph/graph_builder.hpp"

namespace pregel {

/// Calls body(begin, end) for an equal share of the numbers below `count` on each thread, or once if they are few. Local.
template <class Body>
void on_shares(core::ThreadTeam& team, std::size_t count, const Body& body) {
  constexpr std::size_t kWorthThreads = 32768;
  if (!detail::reaches(detail::Threshold::builder_threads, count, kWorthThreads)) return body(std::size_t{0}, count);
  const std::vector<std::size_t> bounds = core::even_bounds(count, team.size());
  team.run([&](int thread) {
    body(bounds[static_cast<std::size_t>(thread)], bounds[static_cast<std::size_t>(thread) + 1]);
  });
}

// vertex_slots.cpp: which vertices occur on a rank, and the slots of the message array that they get.

/// The ids that occur on this rank, of its own vertices and of those that its arcs come from. An id's ordinal is its
/// place in ascending order.
struct Ordinals {
  std::vector<std::uint64_t> ids = {};             ///< by ordinal; freed after assign_slots()
  std::vector<std::uint32_t> uses = {};            ///< by ordinal: arcs of this rank that come from it
  std::vector<std::uint32_t> ordinal_of_slot = {}; ///< set by assign_slots()

  [[nodiscard]] std::size_t size() const noexcept { return uses.size(); }
};

/// Bits that hold each of so many ordinals; at least 1.
[[nodiscard]] inline unsigned ordinal_bits(std::size_t count) noexcept {
  return count < 2 ? 1 : static_cast<unsigned>(std::bit_width(count - 1));
}

/// Tables go by id, not by ordinal, where a rank has so many arcs for each id up to the largest.
inline constexpr std::uint64_t kArcsOfADenseId = 6;

/// A rank's arcs after sorting (arc_sorting.hpp).
struct SortedArcs {
  Rows<std::uint32_t> rows = {}; ///< by ordinal: where its arcs come from; none for vertices of other ranks
  bool entries_are_ids = false;  ///< else ordinals
  std::uint64_t loops = 0;       ///< among them
  std::uint64_t fingerprint = 0; ///< what they add to the graph's
};

/// Always throws a GraphError. Local.
[[noreturn]] void throw_degree_too_large(std::uint64_t id);

/// Sends every listed vertex, and this rank's share of the contiguous ones, to its owner's index. Collective.
void route_vertices(const core::Communicator& comm, const GraphInput& input, const Partitioner& partitioner,
                    IdIndex& index);
/// Owners add the ids that other ranks know only as sources to graph.index. Collective.
void announce_sources(DistributedGraph& graph);

/// count_uses() for the rows by id of a symmetric graph, without a table that is written in random order: as many arcs
/// of a rank come from a vertex as that has senders there, so its owner counts them. Collective.
[[nodiscard]] std::vector<std::uint32_t> uses_from_owners(const core::Communicator& comm,
                                                          const Partitioner& partitioner,
                                                          const Rows<std::uint32_t>& by_id);
/// The same on one rank. GraphError for a degree that is too large. Local.
[[nodiscard]] std::vector<std::uint32_t> lengths_of_rows(const Rows<std::uint32_t>& by_id, core::ThreadTeam& team);
/// For rows that have been sorted by id: inserts the ids that have arcs, or `uses`, into `index`. Local.
void index_rows(const Rows<std::uint32_t>& by_id, std::span<const std::uint32_t> uses, core::ThreadTeam& team,
                IdIndex& index);
/// Makes those rows and `uses` go by the ordinals of `ids`. The entries stay ids. Local.
void keep_rows_of(std::span<const std::uint64_t> ids, Rows<std::uint32_t>& by_id, std::vector<std::uint32_t>& uses);

/// Numbers the slots: local vertices by descending number of arcs in (or of uses as a sender, whichever is larger),
/// those for which BuildOptions::is_lost holds after the others; then mirrors, grouped by owner, by descending number of uses.
/// Where near ids are neighbours, only hubs leave the vicinity of their ids. Rows of one length follow each other. Where memory is short, each group is in order
/// of id. Local.
void assign_slots(const SortedArcs& arcs, const BuildOptions& options, core::ThreadTeam& team, Ordinals& ordinals,
                  DistributedGraph& graph);

// builder/cut_hubs.cpp: between sorting and assign_slots().

/// Moves the arcs into hubs from `sorted` to graph.cut of the ranks that will fold them, where senders are ordinals for
/// now. If there are any, `ordinals` and graph.index are renewed. Collective.
void cut_hubs(const BuildOptions& options, core::ThreadTeam& team, SortedArcs& arcs, Ordinals& ordinals,
              DistributedGraph& graph);

/// False if cut_hubs() would surely cut nothing of a graph with the arcs of `whole`, which then records why. Collective.
[[nodiscard]] bool may_be_cut(const BuildOptions& options, core::ThreadTeam& team, DistributedGraph& whole);

// arc_rows.cpp: the rows of the graph.

/// Of an entry of 32 bits with such a weight.
[[nodiscard]] inline std::size_t bytes_of_an_arc(const ArcWeights& weights) noexcept {
  return sizeof(Slot) + (weights.empty() ? 0 : weights.narrow() ? sizeof(float) : sizeof(double));
}

/// How often each number below `count` is an entry of `sorted`. GraphError for a degree that is too large; `ids` name
/// the vertex, unless the entries are ids. Local.
[[nodiscard]] std::vector<std::uint32_t> count_uses(const SortedArcs& sorted, std::size_t count,
                                                    std::span<const std::uint64_t> ids, core::ThreadTeam& team);
/// The same for the slots in graph.in_arcs. Local.
[[nodiscard]] std::vector<std::uint32_t> count_uses(const DistributedGraph& graph, core::ThreadTeam& team);
/// If the entries of `arcs` are ids, the slot of each; else nothing. `ids` go by ordinal. Local.
[[nodiscard]] std::vector<std::uint32_t> slots_by_id(const SortedArcs& arcs, std::span<const std::uint64_t> ids,
                                                     const DistributedGraph& graph);
/// Fills graph.in_arcs and frees the sorted `arcs`. Returns which thread works on which vertices. Local.
[[nodiscard]] ThreadRanges fill_in_arcs(SortedArcs&& arcs, std::vector<std::uint32_t> slot_of_id,
                                        const Ordinals& ordinals, core::ThreadTeam& team, DistributedGraph& graph);
/// Fills graph.arcs_from_slot, the same arcs by their senders. Local.
void fill_arcs_from_slots(std::span<const std::uint32_t> uses_of_slots, core::ThreadTeam& team,
                          DistributedGraph& graph);

// mirror_requests.cpp: which messages travel between ranks in each superstep, agreed once.

/// Peers tell each other which vertices they mirror, and how many arcs leave them there: fills graph.plan but for mirrors_of, of which
/// assign_slots() has made receive_offsets, and graph.out_degrees. GraphError for a degree that is too large.
/// Collective.
void agree_on_mirrors(const core::Communicator& comm, const Ordinals& ordinals, const ThreadRanges& ranges,
                      core::ThreadTeam& team, DistributedGraph& graph);

// add_segments.cpp: the arcs once more, for messages that outgrow the cache.

/// Sets graph.segments as detail::plan_layout() says, and records the reason. Ranks may differ. `saved`, if there is one,
/// returns segments that were made before, or none. Local.
void add_segments(const GraphNeeds& needs, ArcLayout asked, core::ThreadTeam& team, DistributedGraph& graph,
                  std::uint32_t tile_side = ArcSegments::kTileSide, const std::function<ArcSegments()>& saved = {});
/// ArcSegments::bounds for so many threads. Local.
[[nodiscard]] std::vector<std::uint32_t> segment_bounds(const DistributedGraph& graph, int threads,
                                                        std::uint32_t tile_side = ArcSegments::kTileSide);

// compact_graph.cpp: the last step.

/// Whether a graph for these needs is compact. Local.
[[nodiscard]] inline bool is_compact(const GraphNeeds& needs) noexcept {
  return needs.compact && !needs.out_edges;
}
/// Makes the graph compact if is_compact(needs). Its rows may move to disk from then on. Local.
void compact_if_asked(const GraphNeeds& needs, core::ThreadTeam& team, DistributedGraph& graph);

// out_edges.cpp: the edges that leave each vertex, for programs that read them.

/// Fills graph.out_edges from the arcs that enter vertices, after all other steps. Collective; local if `symmetric`.
void fill_out_edges(DistributedGraph& graph, bool symmetric, core::ThreadTeam& team);

} // namespace pregel
