// One rank's part of a prepared graph (pregel/detail/io/stored/prepared_graph.hpp): the arrays of a DistributedGraph as
// tables, and back.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/detail/checkpoint/store.hpp"
#include "core/threads/thread_team.hpp"
#include "pregel/graph/graph_builder.hpp"

namespace pregel {

// Saving.

/// How weights are saved: alike on all ranks.
enum class SavedWeights { none, floats, doubles };

/// The members of `graph` that take long to be made from the others. `names` may be null. Local.
[[nodiscard]] core::checkpoint::Part arrays_of(const DistributedGraph& graph, const NameDirectory* names,
                                               SavedWeights weights);
/// Adds the tables "slots", "sent" and "peers": the order of the slots, and the exchange plan. Local.
void add_slot_tables(const DistributedGraph& graph, core::checkpoint::Part& part);
/// DistributedGraph::degree() of all local vertices. Local.
[[nodiscard]] std::vector<std::uint32_t> out_degrees_of(const DistributedGraph& graph);
/// Whether this rank's vertices have loops or repeated arcs in. Local.
[[nodiscard]] bool has_loops_or_repeats(const DistributedGraph& graph);
/// What build_graph() makes of the same graph without weights. Local: this rank's share of the sum.
[[nodiscard]] std::uint64_t fingerprint_without_weights(const DistributedGraph& graph);

// Reading. Each function throws GraphError for arrays that contradict each other.

/// Throws that error. Local.
[[noreturn]] void refuse_arrays(const std::string& why);

/// The columns of add_slot_tables(), and the degrees of the local vertices.
struct SavedSlots {
  std::vector<GlobalId> ids;
  std::vector<std::uint32_t> out_degrees;
  std::vector<LocalId> sent_vertices;
  std::vector<std::uint64_t> sent, received; ///< by rank
};
/// Fills all of this rank's part of `graph` but the arcs. Local.
void take_slots(SavedSlots saved, DistributedGraph& graph);

/// Fills this rank's part of `graph`, whose members that describe the whole graph are set. Local.
void read_arrays(const core::checkpoint::StoredPart& part, const GraphNeeds& needs, ArcLayout layout,
                 core::ThreadTeam& team, DistributedGraph& graph);
/// After read_arrays(): ranks must expect what others send them, or a superstep would never end. Collective.
void agree_on_exchange(DistributedGraph& graph);

/// Adds the vertices and edges of any rank's part to `input`, which decides whether they have direction and weights.
/// Local.
void append_edges(const core::checkpoint::StoredPart& part, GraphInput& input);

/// The ids of the vertices that the rank owned that has saved `part`. Local.
[[nodiscard]] std::vector<GlobalId> owned_vertices(const core::checkpoint::StoredPart& part);

} // namespace pregel
