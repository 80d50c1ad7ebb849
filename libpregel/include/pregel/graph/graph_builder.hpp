// From loose edges to a DistributedGraph: route arcs to the owners of their targets, sort, clean, renumber, agree on
// mirrors.
#pragma once

#include <concepts>
#include <functional>
#include <optional>

#include "core/mpi/communicator.hpp"
#include "core/threads/thread_team.hpp"
#include "pregel/detail/graph/distributed_graph.hpp"
#include "pregel/detail/graph/input/graph_input.hpp"
#include "pregel/detail/graph/partition/distribution.hpp"
#include "pregel/detail/graph/partition/partitioner.hpp"

namespace pregel {

/// Along which directions of the edges a program's messages travel.
enum class MessagePath {
  along_edges, ///< from source to target (undirected graphs: both ways)
  both_ways,   ///< direction is ignored
};

/// What a program needs of the graph that it runs on.
struct GraphNeeds {
  MessagePath path = MessagePath::along_edges; ///< directions in which messages travel
  bool weights = false;                        ///< keep weights (1 where the input has none)
  /// both_ways of a directed graph: an arc's weight indicates where its edge points (ArcDirection, or with `weights`
  /// SignedWeight).
  bool directions = false;
  bool push = true;                ///< arcs_from_slot too: cheap supersteps when few vertices send
  bool simple = false;             ///< without loops and repeats, whatever BuildOptions say: neighbours are a set
  bool out_edges = false;          ///< out_edges too: for programs that read their edges
  bool dense = false;              ///< most vertices send in most of many supersteps, which pays for making ArcSegments
  bool any_order = false;          ///< with `dense`: the combiner needs no order, which makes segments faster
  HubSplit hubs = HubSplit::whole; ///< where the arcs into a hub may lie; whole with `out_edges`
  bool undirected_repeats = false; ///< `simple` does not hold for an undirected graph with MultiEdges::keep
  bool undirected_push =
      true; ///< false: `push` gives an undirected graph no arcs_from_slot, as its in_arcs lead both ways
  /// About half the memory per vertex, for code that reads the graph through its member functions, as the engine does
  /// for vertex programs (distributed_graph.hpp). Without `push`, plan.mirrors_of is left out. Ignored with `out_edges`.
  bool compact = false;
  /// False: `out_edges` are only for Vertex::edges(), which reads the in_arcs of an undirected graph. The program pregel
  /// then builds no copy of these.
  bool undirected_out_edges = true;

  /// Whether a graph gets arcs_from_slot. Local.
  [[nodiscard]] constexpr bool has_push_arcs(bool directed) const noexcept {
    return push && (directed || undirected_push);
  }
};

/// How the arcs are kept that a superstep walks in which most vertices send.
enum class ArcLayout {
  automatic, ///< segments for programs that gain by them, once messages outgrow a processor's own cache
  rows,      ///< DistributedGraph::in_arcs alone
  segments   ///< with GraphNeeds::dense: ArcSegments whatever the size, for every program with a combiner
};

/// How a graph is built from its edges.
struct BuildOptions {
  bool directed = true;                            ///< false: each edge leads both ways
  PartitionKind partition = PartitionKind::blocks; ///< how vertices are assigned to ranks
  std::optional<Partitioner> partitioner{}; ///< instead of a new one of that kind; of as many ranks as the communicator
  SelfLoops self_loops = SelfLoops::keep;   ///< edges from a vertex to itself
  MultiEdges multi_edges = MultiEdges::keep;        ///< edges that are listed several times
  ArcLayout layout = ArcLayout::automatic;          ///< for needs.dense; no result depends on it
  std::uint32_t tile_side = ArcSegments::kTileSide; ///< of segments; a test takes a smaller power of two
  GraphNeeds needs = {};                            ///< of the programs that will run
  Distribution distribution = {};                   ///< vertex cut and exchange
  /// For a confined recovery: the vertices that are expected to compute again. They are numbered behind all others, and
  /// get segments of their own. No result depends on it, and ranks need not agree.
  std::function<bool(GlobalId)> is_lost{};
};

/// Whether loops and repeats are removed for the sake of `needs`. Local.
[[nodiscard]] inline bool is_made_simple(const GraphNeeds& needs, const BuildOptions& options) {
  return needs.simple && !(needs.undirected_repeats && !options.directed && options.multi_edges == MultiEdges::keep);
}

/// Consumes `input`, which is read_graph()'s result, std::move(input), or input.copy() to build from it again: its
/// edges are freed on the way. Vertices are the endpoints of all edges (also of dropped ones), the listed ones and the
/// contiguous ones. `comm` must outlive the graph. `team` is that of the runs on it: each thread fills the arcs of the
/// vertices that it will compute, and so has them near (thread_ranges.hpp). Collective.
[[nodiscard]] DistributedGraph build_graph(const core::Communicator& comm, GraphInput&& input,
                                           const BuildOptions& options, core::ThreadTeam& team);

/// The same for runs on one thread.
[[nodiscard]] DistributedGraph build_graph(const core::Communicator& comm, GraphInput&& input,
                                           const BuildOptions& options);

/// An input that still has a name would be empty afterwards: the compiler explains what to write.
template <std::same_as<GraphInput> Input>
DistributedGraph build_graph(const core::Communicator&, const Input&, const BuildOptions&, auto&... /*team*/) {
  static_assert(!std::same_as<Input, GraphInput>,
                "build_graph() consumes its input: pass std::move(input), or input.copy() to build from it again");
  return {};
}

} // namespace pregel
