#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <vector>

#include "build_steps.hpp"
#include "core/detail/threads/batches.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "exchange/exchange_plan.hpp"
#include "pregel/graph/item_exchange.hpp"

namespace pregel {
namespace {

constexpr std::uint64_t kLargestDegree = std::numeric_limits<std::uint32_t>::max();

/// A rank asks the owner of a vertex for its messages.
struct MirrorRequest {
  std::uint64_t id;
  std::uint64_t uses; ///< arcs of the asking rank that come from the vertex
};

/// Sends a request for each mirror, and returns those for this rank's vertices, by rank. Collective.
[[nodiscard]] core::UntouchedVector<MirrorRequest> exchange_requests(const Ordinals& ordinals,
                                                                     DistributedGraph& graph) {
  ExchangePlan& plan = graph.plan;
  core::UntouchedVector<MirrorRequest> requests;
  requests.reserve(ordinals.size() - graph.local_count);
  for (std::size_t s = graph.local_count; s < ordinals.size(); ++s) {
    requests.push_back({number(graph.slot_ids[s]), ordinals.uses[ordinals.ordinal_of_slot[s]]});
  }
  std::vector<std::size_t> counts;
  for (std::size_t p = 0; p + 1 < plan.receive_offsets.size(); ++p)
    counts.push_back(plan.receive_offsets[p + 1] - plan.receive_offsets[p]);
  core::ExchangeCounts exchange;
  exchange.set_blocks(counts);
  core::UntouchedVector<MirrorRequest> wanted = ItemExchange(graph).exchange<MirrorRequest>(requests, exchange);
  take_requests(exchange, plan);
  return wanted;
}

} // namespace

void agree_on_mirrors(const core::Communicator& comm, const Ordinals& ordinals, const ThreadRanges& ranges,
                      core::ThreadTeam& team, DistributedGraph& graph) {
  const core::UntouchedVector<MirrorRequest> wanted = exchange_requests(ordinals, graph);
  graph.out_degrees.resize(graph.local_count);
  ranges.fixed(team, [&](int, std::uint32_t begin, std::uint32_t end) {
    for (std::uint32_t v = begin; v < end; ++v) graph.out_degrees[v] = ordinals.uses[ordinals.ordinal_of_slot[v]];
  });
  std::vector<LocalId>& sent = graph.plan.send_vertices = core::lookup_table<LocalId>(wanted.size());
  // A loop for each table, so that its cache misses overlap.
  for (std::size_t i = 0; i < sent.size(); ++i) sent[i] = LocalId{graph.index.ordinal(wanted[i].id)};
  for (LocalId& v : sent) v = LocalId{graph.slot_of_ordinal[index(v)]};
  std::optional<GlobalId> too_large;
  core::in_batches(
      0, sent.size(), [&](std::size_t i) { return sent[i]; },
      [&](std::size_t i, LocalId v) {
        const std::uint64_t degree = graph.out_degrees[index(v)] + wanted[i].uses;
        if (degree > kLargestDegree) too_large = graph.id_of(v);
        graph.out_degrees[index(v)] = static_cast<std::uint32_t>(degree);
      });
  core::agree(comm, [&] {
    if (too_large) throw_degree_too_large(number(*too_large));
  });
}

} // namespace pregel
