#include "io/builder/graph_plan.hpp"

#include <array>
#include <string>

#include "core/detail/threads/memory_budget.hpp"
#include "core/mpi/collectives.hpp"
#include "exchange/network.hpp"
#include "pregel/detail/graph/thresholds.hpp"

namespace pregel::detail {
namespace {

Site site_with(const core::Communicator& comm, int threads, bool spans_hosts) {
  std::array most{threads, core::detail::is_short_of_memory() ? 1 : 0};
  core::all_reduce(comm, std::span<int>(most), core::Reduce::max);
  return {comm.size(), most[0], spans_hosts, most[1] != 0};
}

} // namespace

Site site_of(const core::Communicator& comm, int threads, const ExchangeOptions& exchange) {
  return site_with(comm, threads, Hosts(comm, exchange.ranks_per_host).count() > 1);
}

Site site_of(const DistributedGraph& graph, int threads) {
  return site_with(*graph.comm, threads, graph.spans_hosts);
}

PartitionPlan plan_partition(const BuildOptions& options, int ranks, bool spans_hosts) {
  if (options.partitioner) return {.reason = "the vertices have their owners already"};
  if (options.partition != PartitionKind::blocks) return {.reason = "as asked"};
  if (ranks == 1) return {.reason = "there is one rank"};
  if (!spans_hosts) return {true, true, "on one host, blocks are preferred if near ids are neighbours"};
  if (options.needs.push && !options.needs.dense)
    return {true, true, "few vertices work at a time, so blocks are preferred if they cut next to no edges"};
  return {true, false, "between hosts, what cuts the fewest edges at an even load is preferred"};
}

CutPlan plan_cut(const GraphNeeds& needs, const Distribution& distribution, const Site& site) {
  if (needs.hubs == HubSplit::whole || needs.out_edges)
    return {.reason = "the algorithm needs the edges of a vertex together"};
  if (distribution.hub_threshold) return {.cuts_hubs = distribution.asks_for_cut(), .reason = "as asked"};
  if (site.ranks == 1 && site.threads == 1) return {.reason = "there is one thread"};
  // All pieces are folded in each superstep, so most vertices must send.
  if (site.spans_hosts && needs.hubs == HubSplit::by_sender && needs.dense && !site.is_short_of_memory)
    return {true, true, "between hosts, a partial result may replace many messages"};
  return {true, false, "a hub with over 1/32 of a rank's share of the edges would hold up the others"};
}

LayoutPlan plan_layout(const GraphNeeds& needs, ArcLayout asked, std::size_t slots, std::size_t moved_pieces) {
  constexpr std::size_t kFewPieces = 1024;
  if (!needs.dense) return {ArcLayout::rows, "segments are for runs in which most vertices send most of the time"};
  if (asked != ArcLayout::automatic) return {asked, "as asked"};
  if (exceeds(Threshold::uneven_pieces, moved_pieces, kFewPieces))
    return {ArcLayout::segments, "the cut has left short rows of uneven lengths, which segments put in order"};
  if (exceeds(Threshold::segments, slots, ArcSegments::kFewSlots))
    return {ArcLayout::automatic, "the messages outgrow a core's cache"};
  return {ArcLayout::rows, "the messages fit a core's cache"};
}

std::vector<PlanChoice> planned_choices(const BuildOptions& options, const Site& site, std::size_t slots) {
  const PartitionPlan partition = plan_partition(options, site.ranks, site.spans_hosts);
  const CutPlan cut = plan_cut(options.needs, options.distribution, site);
  const LayoutPlan layout = plan_layout(options.needs, options.layout, slots);
  PartitionKind kind = options.partitioner ? options.partitioner->kind() : options.partition;
  if (kind == PartitionKind::blocks && site.ranks == 1) kind = PartitionKind::hash;
  const char* const of_cut = cut.spares_mirrors ? "hubs, and the boundary if that pays"
                             : cut.cuts_hubs    ? "hubs, if there are any"
                                                : "none";
  const char* const of_layout = layout.layout == ArcLayout::rows       ? "rows"
                                : layout.layout == ArcLayout::segments ? "segments"
                                                                       : "segments, if they pay";
  return {{"partition", std::string(partition.samples_edges ? "blocks, range or hash" : partition_name(kind)),
           std::string(partition.reason)},
          {"cut", of_cut, std::string(cut.reason)},
          {"layout", of_layout, std::string(layout.reason)}};
}

std::vector<PlanChoice> choices_of(const DistributedGraph& graph) {
  const char* const of_cut = !graph.cut.any()                        ? "none"
                             : graph.cut.split == HubSplit::by_block ? "by block"
                                                                     : "by sender";
  return {{"partition", std::string(partition_name(graph.partitioner.kind())), std::string(graph.reasons.partition)},
          {"cut", of_cut, std::string(graph.reasons.cut)},
          {"layout", graph.segments.built() ? "segments" : "rows", std::string(graph.reasons.layout)}};
}

} // namespace pregel::detail
