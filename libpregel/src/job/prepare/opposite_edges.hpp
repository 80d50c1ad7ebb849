// Many files list each undirected edge in both directions. Then `u v` and `v u` are one edge, as in NetworkX's
// to_undirected(), while two rows `u v` are parallel edges.
#pragma once

#include <cstdint>
#include <optional>

#include "core/mpi/communicator.hpp"
#include "core/threads/thread_team.hpp"
#include "pregel/detail/graph/input/graph_input.hpp"

namespace pregel {

struct Algorithm;
struct DistributedGraph;

namespace detail {

/// Which inputs have their opposite edges merged.
enum class OppositeSearch : std::uint8_t {
  any,
  all_or_none, ///< only one that lists every edge both ways, as its rows have columns of their own
  if_sampled   ///< not one whose sample has none, as the graph that is built of it will tell for less
};

/// Pairs each edge `u v` with an edge `v u`, as far as there are such, and keeps one of the two. If the weights of some
/// pair differ, the rows are no copies of each other, and all stay. The `notes` record what was found. If it has only looked
/// at a sample, it returns the number of edges that are no loops, for count_joined_pairs() to confirm. Collective.
std::optional<std::uint64_t> merge_opposite_edges(const core::Communicator& comm, EdgeBlocks& edges,
                                                  OppositeSearch search, ReadNotes& notes, core::ThreadTeam& team);
/// The pairs of vertices that have an edge in an undirected graph; fewer if it has a vertex cut. Collective.
[[nodiscard]] std::uint64_t count_joined_pairs(const DistributedGraph& graph, core::ThreadTeam& team);
/// Whether some but not all edges were listed both ways, and are merged. Who needs their columns reads them again. Local.
[[nodiscard]] bool has_some_merged_rows(const ReadNotes& notes);
/// For a subgraph: adds to its `notes` what those of the `whole` graph say of opposite edges. Local.
void inherit_opposite_edges(const ReadNotes& whole, ReadNotes& notes);

/// False if the result is the same however often an edge is listed, which is not known of users' programs. Local.
[[nodiscard]] bool counts_repeated_edges(const Algorithm& algorithm);

/// Whether the `notes` record a pair with different weights. Local.
[[nodiscard]] bool has_unequal_opposite_weights(const ReadNotes& notes);
/// For a job that counts repeated edges: InputError if opposite edges have different weights. Local, and alike on all
/// ranks, as the next.
void require_equal_opposite_weights(const ReadNotes& notes);
/// For a job that takes each row as an edge: InputError if some were merged. `reason` is one of the next two.
void require_unmerged_rows(const ReadNotes& notes, const char* reason);
inline constexpr const char* kRowsHaveColumns = "the columns of the edges are read";
inline constexpr const char* kRowsChange = "the graph changes";

} // namespace detail
} // namespace pregel
