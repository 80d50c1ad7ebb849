// The rules by which a graph gets its partition, its vertex cut and its layout. The builder, prepared graphs, checkpoints and
// --dry-run all ask them, so a job keeps its methods wherever its graph comes from. A rule either decides, or leaves the
// decision to a look at the edges. DistributedGraph::reasons then records what was found.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "pregel/graph/graph_builder.hpp"

namespace pregel::detail {

/// Where a job runs; the same on all ranks.
struct Site {
  int ranks = 1, threads = 1;
  bool spans_hosts = false;
  bool is_short_of_memory = false; ///< any rank is
};
/// Collective.
[[nodiscard]] Site site_of(const core::Communicator& comm, int threads, const ExchangeOptions& exchange);
/// The same where the ranks of `graph` have probed their network. Collective.
[[nodiscard]] Site site_of(const DistributedGraph& graph, int threads);

// All rules are local.

struct PartitionPlan {
  bool samples_edges = false;  ///< to choose among blocks, ranges and a hash
  bool prefers_blocks = false; ///< even between hosts, as a search then keeps more ranks busy
  std::string_view reason;
};
[[nodiscard]] PartitionPlan plan_partition(const BuildOptions& options, int ranks, bool spans_hosts);

struct CutPlan {
  bool cuts_hubs = false;      ///< if there are any beyond the threshold
  bool spares_mirrors = false; ///< if a sample shows that this pays (src/io/builder/boundary_cover.hpp)
  std::string_view reason;
};
[[nodiscard]] CutPlan plan_cut(const GraphNeeds& needs, const Distribution& distribution, const Site& site);

struct LayoutPlan {
  ArcLayout layout; ///< `automatic`: segments, unless the first ones show that they would not pay
  std::string_view reason;
};
/// `moved_pieces`: those that a cut by sender has taken from this rank's rows.
[[nodiscard]] LayoutPlan plan_layout(const GraphNeeds& needs, ArcLayout asked, std::size_t slots,
                                     std::size_t moved_pieces = 0);

/// A line of a plan, for people.
struct PlanChoice {
  std::string subject, value, reason;
};
/// Partition, cut and layout as far as they are known before the edges are read. Local.
[[nodiscard]] std::vector<PlanChoice> planned_choices(const BuildOptions& options, const Site& site, std::size_t slots);
/// Those that a graph has got; the layout is this rank's. Local.
[[nodiscard]] std::vector<PlanChoice> choices_of(const DistributedGraph& graph);

/// The graph that build_graph() would make with `options`, from one without a cut whose arcs are the same. Nothing if that
/// has no cut either, or if a rank lacks the room; `whole` then records the reason. Collective.
[[nodiscard]] std::optional<DistributedGraph> cut_copy_of(DistributedGraph& whole, const BuildOptions& options,
                                                          core::ThreadTeam& team);

} // namespace pregel::detail
