#include "relay.hpp"

#include <array>
#include <span>
#include <vector>

#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "exchange_plan.hpp"
#include "pregel/detail/graph/thresholds.hpp"
#include "pregel/error.hpp"
#include "pregel/graph/item_exchange.hpp"

namespace pregel {
namespace {

using IdLists = std::vector<std::vector<GlobalId>>;

/// Asks rank p for the messages of wanted[p], and returns what this rank is asked for. Fills all of `plan` but
/// send_vertices and mirrors_of. Collective.
core::UntouchedVector<GlobalId> ask_for(const DistributedGraph& graph, const IdLists& wanted, ExchangePlan& plan) {
  std::vector<std::size_t> lengths;
  std::vector<GlobalId> ids;
  plan.receive_offsets = {0};
  for (const std::vector<GlobalId>& list : wanted) {
    lengths.push_back(list.size());
    ids.insert(ids.end(), list.begin(), list.end());
    plan.receive_offsets.push_back(ids.size());
  }
  core::ExchangeCounts counts;
  counts.set_blocks(lengths);
  core::UntouchedVector<GlobalId> asked = ItemExchange(graph).exchange<GlobalId>(ids, counts);
  take_requests(counts, plan);
  return asked;
}

/// Each rank asks the gateways of its host for its mirrors. Returns what this gateway is asked for. Collective.
core::UntouchedVector<GlobalId> ask_gateways(const DistributedGraph& graph, Relay& relay) {
  const Hosts& hosts = graph.network->hosts;
  const auto ranks = static_cast<std::size_t>(graph.comm->size());
  const std::vector<std::size_t>& offsets = graph.plan.receive_offsets;
  IdLists wanted(ranks);
  std::vector<std::vector<LocalId>> slots(ranks);
  for (std::size_t owner = 0; owner < ranks; ++owner) {
    const auto gateway =
        static_cast<std::size_t>(hosts.gateway(static_cast<int>(owner), hosts.host_of(graph.comm->rank())));
    for (std::size_t slot = graph.local_count + offsets[owner]; slot < graph.local_count + offsets[owner + 1]; ++slot) {
      wanted[gateway].push_back(graph.id_at(slot));
      slots[gateway].push_back(LocalId{static_cast<std::uint32_t>(slot)});
    }
  }
  for (const std::vector<LocalId>& list : slots)
    relay.mirror_slots.insert(relay.mirror_slots.end(), list.begin(), list.end());
  return ask_for(graph, wanted, relay.within_host);
}

/// Whether the gateways, which want these ids by owner, get clearly fewer messages from other hosts than the mirrors
/// would. Collective.
bool spares_links(const DistributedGraph& graph, const IdLists& wanted) {
  constexpr double kLargestShare = 0.9;
  std::array<std::uint64_t, 2> totals{};
  auto& [direct, relayed] = totals;
  for (std::size_t owner = 0; owner < wanted.size(); ++owner) {
    if (!graph.network->is_remote[owner]) continue;
    direct += mirrors_of(graph.plan, 0).length(owner);
    relayed += wanted[owner].size();
  }
  core::all_reduce(*graph.comm, std::span<std::uint64_t>(totals), core::Reduce::sum);
  return static_cast<double>(relayed) < kLargestShare * static_cast<double>(direct);
}

} // namespace

std::optional<Relay> plan_relay(const DistributedGraph& graph) {
  constexpr std::size_t kFewMirrors = 512; // of a rank: then latency counts, not bytes
  const core::Communicator& comm = *graph.comm;
  const Network& network = *graph.network;
  const auto ranks = static_cast<std::size_t>(comm.size());
  const bool is_forced = network.options.relay == Use::on;
  const bool may_pay = graph.spans_hosts && network.hosts.are_shared() &&
                       detail::exceeds(detail::Threshold::relay, graph.plan.mirrors_everywhere, kFewMirrors * ranks);
  if (network.options.relay == Use::off || (!is_forced && !may_pay)) return std::nullopt;

  Relay relay;
  const core::UntouchedVector<GlobalId> relayed = ask_gateways(graph, relay);
  IdIndex distinct(graph.largest_id, relayed.size());
  for (const GlobalId id : relayed) distinct.insert(number(id));
  const std::vector<std::uint64_t> ids = distinct.finish();
  IdLists wanted(ranks);
  for (const std::uint64_t id : ids)
    wanted[static_cast<std::size_t>(graph.owner(GlobalId{id}))].push_back(GlobalId{id});
  if (!is_forced && !spares_links(graph, wanted)) return std::nullopt;

  std::vector<LocalId> place_of(ids.size());
  std::uint32_t places = 0;
  for (const std::vector<GlobalId>& list : wanted)
    for (const GlobalId id : list) place_of[distinct.ordinal(number(id))] = LocalId{places++};
  for (const GlobalId id : relayed) relay.within_host.send_vertices.push_back(place_of[distinct.ordinal(number(id))]);
  fill_mirrors_of(relay.within_host, places);
  relay.shape_within_host = measure_shape(graph, relay.within_host.send_offsets, relay.within_host.receive_offsets);

  const core::UntouchedVector<GlobalId> asked = ask_for(graph, wanted, relay.from_owners);
  core::agree(comm, [&] {
    for (const GlobalId id : asked) {
      const std::optional<LocalId> v = graph.find(id);
      if (!v) throw GraphError("the graph mirrors a vertex that its owner lacks");
      relay.from_owners.send_vertices.push_back(*v);
    }
  });
  fill_mirrors_of(relay.from_owners, graph.local_count);
  return relay;
}

} // namespace pregel
