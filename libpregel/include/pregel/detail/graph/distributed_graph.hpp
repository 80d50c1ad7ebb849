// One rank's part of a graph, laid out for the engine.
//
// Vertices are renumbered twice. Within the rank a vertex has a LocalId; hubs come first, because they share cache
// lines and are read most (measured: 1.3 x on Kronecker graphs). The message array has a Slot for each local vertex,
// then one MIRROR slot for each remote vertex that a local vertex has an arc from, grouped by owner, hubs first again.
// If near ids are neighbours, all vertices but the hubs stay near the place of their id.
// Arcs name slots, so the inner loop of a superstep never sees a global id or a rank. Each list of arcs is in ascending
// order of the senders' GLOBAL ids: the order in which messages are folded is then the same for every partition, and so
// are the bits of the result.
//
// The exchange plan is agreed once: for each peer, which local vertices it mirrors, in the order of its mirror slots.
// Later supersteps send values without ids.
//
// Pages of what a vertex's thread reads (in_arcs, out_degrees) lie with that thread (thread_ranges.hpp).
// arcs_from_slot, which every thread walks, lies with all of them in turn.
//
// In a COMPACT graph (GraphNeeds::compact), slot_ids, ascending, out_degrees and the offsets of rows may be empty. Read
// them through id_at(), for_each_ascending(), degree() and Rows::start(), which work on any graph.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "core/detail/threads/huge_vector.hpp"
#include "core/mpi/communicator.hpp"
#include "pregel/detail/graph/arc_segments.hpp"
#include "pregel/detail/graph/input/id_index.hpp"
#include "pregel/detail/graph/input/types.hpp"
#include "pregel/detail/graph/partition/partitioner.hpp"
#include "pregel/detail/graph/rows.hpp"
#include "pregel/detail/graph/vertex_cut.hpp"

namespace pregel {

struct Network; // src/exchange/network.hpp

/// Where a local vertex is mirrored: on `peer`, as the `position`-th of the vertices that this rank sends there.
struct MirrorReference {
  Rank peer{};                ///< the rank that has the mirror
  std::uint32_t position = 0; ///< index into the vertices that are sent to `peer`
};

/// Who needs whose messages. Offsets are per peer, ranks + 1 of them, in vertices.
struct ExchangePlan {
  std::vector<std::size_t> send_offsets;    ///< peer p gets send_vertices[send_offsets[p]] ..
  std::vector<LocalId> send_vertices;       ///< for each peer the local vertices it mirrors, in its mirror order
  std::vector<std::size_t> receive_offsets; ///< mirrors of peer p: slots local_count + receive_offsets[p] ..
  Rows<MirrorReference> mirrors_of;         ///< a row a local vertex: the inverse of send_vertices
  bool fits_int = true;                     ///< the same on every rank: one MPI_Alltoallv can carry it all
  std::size_t mirrors_everywhere = 0;       ///< the same on every rank: mirrors of all ranks together
};

namespace detail {
/// Why a graph has its partition, cut and layout (builder/graph_plan.hpp). The texts are constants.
struct PlanReasons {
  std::string_view partition, cut, layout;
};
} // namespace detail

/// One rank's part of a graph, made by build_graph().
struct DistributedGraph {
  // Compiled once, with the optimisation that removes the empty loop over the elements of each array that is freed.
  DistributedGraph();
  DistributedGraph(const DistributedGraph&);                ///< copies all arrays
  DistributedGraph(DistributedGraph&&) noexcept;            ///< copies no array
  DistributedGraph& operator=(const DistributedGraph&);     ///< copies all arrays
  DistributedGraph& operator=(DistributedGraph&&) noexcept; ///< copies no array
  ~DistributedGraph();

  const core::Communicator* comm = nullptr;       ///< must outlive the graph
  Partitioner partitioner = Partitioner::hash(1); ///< the owner of every vertex

  // The whole graph, equal on every rank.
  std::uint64_t vertex_count = 0; ///< vertices of all ranks, isolated ones included
  std::uint64_t edge_count = 0;   ///< input edges after clean-up; undirected edges once
  std::uint64_t arc_count = 0;    ///< directions along which messages travel
  std::uint64_t largest_id = 0;   ///< a bound; ids of dropped loops count too
  std::uint64_t fingerprint = 0;  ///< of ids, arcs and weights, whatever the partition
  bool directed = true;           ///< false: u v and v u are the same edge
  bool weighted = false;          ///< arcs have weights; else each counts 1
  bool signed_weights = false;    ///< weights and directions: arcs have a SignedWeight

  // This rank's part.
  std::uint32_t local_count = 0;                    ///< vertices that this rank owns
  std::uint32_t lost_count = 0;                     ///< the last of them: see BuildOptions::is_lost
  std::vector<GlobalId> slot_ids;                   ///< a global id a slot: locals, then mirrors
  std::vector<LocalId> ascending;                   ///< the local vertices in ascending order of global id
  core::UntouchedVector<std::uint32_t> out_degrees; ///< per local vertex: arcs its messages leave along (all ranks)
  Rows<Slot> in_arcs;                               ///< per local vertex: the senders' slots, ascending by global id
  Rows<LocalId> arcs_from_slot; ///< per slot: the local vertices that have an arc from it, ascending (for PUSH)
  Rows<GlobalId> out_edges;     ///< per local vertex: targets by ascending id (only when asked for)
  ArcSegments segments;         ///< in_arcs once more, for messages that outgrow the cache (only when asked for)
  VertexCut cut;                ///< arcs into hubs that are in none of the above (only when asked for)
  std::shared_ptr<const Network> network;            ///< hosts and links; null if they do not matter
  ExchangePlan plan;                                 ///< which messages travel between ranks
  IdIndex index;                                     ///< ids that occur on this rank -> ordinal
  std::vector<std::uint32_t> slot_of_ordinal;        ///< the slot of each id in `index`
  std::vector<std::uint32_t> short_ids;              ///< compact: in place of slot_ids, if all fit
  core::UntouchedVector<std::uint8_t> short_degrees; ///< compact: in place of out_degrees, if all fit
  bool spans_hosts = false; ///< the ranks are on several hosts, where a round of messages takes far longer than on one
  detail::PlanReasons reasons{}; ///< for reports

  /// Local vertices and mirrors together. Local.
  [[nodiscard]] std::uint32_t slot_count() const noexcept {
    return static_cast<std::uint32_t>(slot_ids.size() + short_ids.size());
  }
  /// The global id of a slot. Local.
  [[nodiscard]] GlobalId id_at(std::size_t slot) const noexcept {
    return short_ids.data() != nullptr ? GlobalId{short_ids[slot]} : slot_ids[slot];
  }
  /// The global ids of the first `count` slots. Local.
  [[nodiscard]] std::vector<GlobalId> first_ids(std::size_t count) const;
  /// The global id of a local vertex. Local.
  [[nodiscard]] GlobalId id_of(LocalId v) const noexcept { return id_at(pregel::index(v)); }
  /// The arcs along which the messages of a local vertex leave. Local.
  [[nodiscard]] std::uint32_t degree(std::size_t v) const noexcept {
    return short_degrees.data() != nullptr ? short_degrees[v] : out_degrees[v];
  }
  /// Asks for the memory that degree() reads. Local.
  [[gnu::always_inline]] void prefetch_degree(std::size_t v) const noexcept {
    const bool is_short = short_degrees.data() != nullptr;
    __builtin_prefetch(is_short ? static_cast<const void*>(&short_degrees[v]) : &out_degrees[v]);
  }
  /// Calls visit(LocalId) for the local vertices in ascending order of global id. Local.
  template <class Visit>
  void for_each_ascending(Visit&& visit) const {
    if (ascending.size() == local_count) {
      for (const LocalId v : ascending) visit(v);
      return;
    }
    std::array<std::uint32_t, 256> locals; // chosen without a branch, which could not be predicted
    for (std::size_t next = 0; next < slot_of_ordinal.size();) {
      std::size_t count = 0;
      for (const std::size_t end = std::min(next + locals.size(), slot_of_ordinal.size()); next < end; ++next) {
        locals[count] = slot_of_ordinal[next];
        count += slot_of_ordinal[next] < local_count ? 1U : 0U;
      }
      for (std::size_t i = 0; i < count; ++i) visit(LocalId{locals[i]});
    }
  }
  /// The rank that owns `id`, or would if the graph had such a vertex. Local.
  [[nodiscard]] int owner(GlobalId id) const noexcept { return partitioner.owner(id); }
  /// The rank that owns a slot. Local.
  [[nodiscard]] int owner_of(Slot slot) const noexcept;
  /// The vertex if this rank owns it. Local.
  [[nodiscard]] std::optional<LocalId> find(GlobalId id) const noexcept {
    const std::optional<std::uint32_t> ordinal = index.find(number(id));
    if (!ordinal || slot_of_ordinal[*ordinal] >= local_count) return std::nullopt;
    return LocalId{slot_of_ordinal[*ordinal]};
  }
  /// True on every rank if any rank owns `id`. Collective.
  [[nodiscard]] bool exists(GlobalId id) const;
  /// Arcs that this rank folds. Local.
  [[nodiscard]] std::uint64_t held_arcs() const noexcept { return in_arcs.entries.size() + cut.arcs.entries.size(); }
  /// Calls visit(target, rows, r) for the rows of in_arcs, then for the pieces of hubs that this rank holds. Local.
  template <class Visit>
  void for_each_row(Visit&& visit) const {
    for (std::size_t v = 0; v < local_count; ++v) visit(id_at(v), in_arcs, v);
    for (std::size_t piece = 0; piece < cut.held.size(); ++piece) visit(cut.held[piece].hub, cut.arcs, piece);
  }
  /// Bytes held by the arrays above. Local.
  [[nodiscard]] std::uint64_t bytes() const noexcept;
};

} // namespace pregel
