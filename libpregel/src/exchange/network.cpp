#include "network.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <numeric>
#include <string_view>

#include <unistd.h>

#include "core/clock.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/mpi/fault_tolerance.hpp"
#include "core/run/option_name.hpp"
#include "difference_code.hpp"
#include "graph/build_steps.hpp"
#include "pregel/error.hpp"

namespace pregel {
namespace {

/// Where a rank runs.
struct Location {
  std::size_t host;  ///< from 0
  std::size_t place; ///< among the ranks of its host
};

/// By rank. Hosts are told apart by their names: splitting a communicator is not safe where a rank may die. Collective.
std::vector<Location> locate_ranks(const core::Communicator& comm, int ranks_per_host) {
  std::array<char, 256> name{};
  gethostname(name.data(), name.size() - 1);
  const std::size_t mine = ranks_per_host > 0 ? static_cast<std::size_t>(comm.rank() / ranks_per_host)
                                              : std::hash<std::string_view>()(name.data());
  std::map<std::size_t, Location> next;
  std::vector<Location> locations;
  for (const std::size_t host : core::all_gather(comm, mine)) {
    Location& location = next.try_emplace(host, Location{next.size(), 0}).first->second;
    locations.push_back({location.host, location.place++});
  }
  return locations;
}

constexpr std::size_t kProbeBytes = std::size_t{2} << 20;

/// For each byte of a probe that all ranks do at once. The first of two also sets up connections and buffers.
/// Collective.
double seconds_a_byte_of(const core::Communicator& comm, const std::function<void()>& probe) {
  const auto seconds = [&] {
    core::barrier(comm);
    const core::Stopwatch watch;
    probe();
    core::barrier(comm);
    return core::all_reduce_value(comm, watch.seconds(), core::Reduce::max);
  };
  return std::min(seconds(), seconds()) / kProbeBytes;
}

// How many times as long as its coding a byte must travel for compression to be used. On 4 virtual hosts that share 2
// cores this is about 15 at 1 Gbit/s, where compression leaves 0.71 of PageRank's time.
constexpr double kMarginOfCompression = 2;

/// Of coding and decoding, while all ranks do so. Collective.
double measure_coding(const core::Communicator& comm) {
  std::vector<std::uint32_t> positions(kProbeBytes / 8);
  std::iota(positions.begin(), positions.end(), 0U);
  std::vector<std::byte> messages(kProbeBytes), coded(2 * kProbeBytes);
  DifferenceCode code(positions.size(), 8);
  const auto both_ways = [&] {
    code.encode(positions, messages.data(), coded.data());
    code.decode(positions, coded.data(), messages.data());
  };
  return seconds_a_byte_of(comm, both_ways);
}

/// Network::seconds_a_byte. Collective.
double measure_links(const core::Communicator& comm, const std::vector<bool>& is_remote) {
  const auto peers = static_cast<std::size_t>(std::count(is_remote.begin(), is_remote.end(), true));
  std::vector<std::size_t> bytes;
  for (const bool remote : is_remote) bytes.push_back(remote ? kProbeBytes / peers : 0);
  core::ExchangeCounts counts;
  counts.update(comm, bytes);
  std::vector<std::byte> sent(counts.send_total), received(counts.receive_total);
  return seconds_a_byte_of(comm, [&] { core::all_to_all_varying(comm, sent.data(), received.data(), counts); });
}

using IdLists = std::vector<std::vector<GlobalId>>;

/// Asks rank p for the messages of wanted[p], and returns what this rank is asked for. Fills all of `plan` but
/// send_vertices and mirrors_of. Collective.
std::vector<GlobalId> ask_for(const core::Communicator& comm, const IdLists& wanted, ExchangePlan& plan) {
  std::vector<std::size_t> lengths;
  std::vector<GlobalId> ids;
  plan.receive_offsets = {0};
  for (const std::vector<GlobalId>& list : wanted) {
    lengths.push_back(list.size());
    ids.insert(ids.end(), list.begin(), list.end());
    plan.receive_offsets.push_back(ids.size());
  }
  core::ExchangeCounts counts;
  counts.update(comm, lengths);
  std::vector<GlobalId> asked(counts.receive_total);
  core::all_to_all_varying(comm, ids.data(), asked.data(), counts);
  take_requests(counts, plan);
  return asked;
}

/// Each rank asks the gateways of its host for its mirrors. Returns what this gateway is asked for. Collective.
std::vector<GlobalId> ask_gateways(const DistributedGraph& graph, const std::vector<Location>& locations,
                                   Relay& relay) {
  const std::size_t here = locations[static_cast<std::size_t>(graph.comm->rank())].host;
  IdLists wanted(static_cast<std::size_t>(relay.host.size()));
  for (std::uint32_t slot = graph.local_count; slot < graph.slot_count(); ++slot) {
    const Location owner = locations[static_cast<std::size_t>(graph.owner_of(Slot{slot}))];
    wanted[(owner.place + (owner.host == here ? 0 : owner.host)) % wanted.size()].push_back(graph.id_at(slot));
  }
  for (const std::vector<GlobalId>& list : wanted)
    for (const GlobalId id : list) relay.mirror_slots.push_back(graph.slot_of_ordinal[graph.index.ordinal(number(id))]);
  return ask_for(relay.host, wanted, relay.within_host);
}

/// Collective.
Relay plan_relay(const DistributedGraph& graph, const std::vector<Location>& locations) {
  const core::Communicator& comm = *graph.comm;
  Relay relay{comm.split(static_cast<int>(locations[static_cast<std::size_t>(comm.rank())].host), comm.rank())};
  const std::vector<GlobalId> relayed = ask_gateways(graph, locations, relay);
  IdIndex distinct(graph.largest_id, relayed.size());
  for (const GlobalId id : relayed) distinct.insert(number(id));
  const std::vector<std::uint64_t> ids = distinct.finish();
  IdLists wanted(locations.size());
  for (const std::uint64_t id : ids)
    wanted[static_cast<std::size_t>(graph.owner(GlobalId{id}))].push_back(GlobalId{id});

  std::vector<LocalId> place_of(ids.size());
  std::uint32_t places = 0;
  for (const std::vector<GlobalId>& list : wanted)
    for (const GlobalId id : list) place_of[distinct.ordinal(number(id))] = LocalId{places++};
  for (const GlobalId id : relayed) relay.within_host.send_vertices.push_back(place_of[distinct.ordinal(number(id))]);
  fill_mirrors_of(relay.within_host, places);

  const std::vector<GlobalId> asked = ask_for(comm, wanted, relay.from_owners);
  core::agree(comm, [&] { // only a forged graph mirrors a vertex that its owner lacks
    for (const GlobalId id : asked) relay.from_owners.send_vertices.push_back(graph.find(id).value());
  });
  fill_mirrors_of(relay.from_owners, graph.local_count);
  return relay;
}

/// Whether to use a technique whose MPI calls do not reliably report a death.
bool use_without_ulfm(Use use, bool pays, const char* option) {
  if (!core::survives_failures()) return use == Use::on || (use == Use::automatic && pays);
  if (use != Use::on) return false;
  refuse_on_all_ranks(core::option_name(option) + " on: not where MPI survives failures");
}

} // namespace

std::shared_ptr<const Network> explore_network(const DistributedGraph& graph, const ExchangeOptions& options) {
  constexpr std::size_t kFewMirrors = 2048; // of a rank: then latency counts, not bytes
  const core::Communicator& comm = *graph.comm;
  if (comm.size() == 1) return nullptr;
  const std::vector<Location> locations = locate_ranks(comm, options.ranks_per_host);
  const std::size_t hosts = std::ranges::max(locations, {}, &Location::host).host + 1;
  const auto any_is = [&](Use use) {
    return options.compress == use || options.overlap == use || options.relay == use;
  };
  if (hosts == 1 && !any_is(Use::on)) return nullptr;

  const bool is_open = options.compress == Use::automatic || options.relay == Use::automatic;
  auto network = std::make_shared<Network>();
  network->options = options;
  for (const Location& other : locations)
    network->is_remote.push_back(other.host != locations[static_cast<std::size_t>(comm.rank())].host);
  if (hosts > 1 && is_open && graph.plan.mirrors_everywhere > kFewMirrors * locations.size())
    network->seconds_a_byte = measure_links(comm, network->is_remote);
  const bool slow = network->seconds_a_byte > 2 * CompressionChoice::kSecondsAByte;
  const double margin = slow ? network->seconds_a_byte / measure_coding(comm) : 0;
  network->compress = options.compress == Use::automatic && margin < kMarginOfCompression ? Use::off : options.compress;
  network->overlap = use_without_ulfm(options.overlap, false, "overlap-exchange");
  if (use_without_ulfm(options.relay, slow && hosts < locations.size(), "relay-exchange"))
    network->relay = plan_relay(graph, locations);
  if (network->overlap) {
    const ExchangePlan& plan = network->relay ? network->relay->from_owners : graph.plan;
    network->most_messages = core::all_reduce_value(
        comm, std::max(plan.send_offsets.back(), plan.receive_offsets.back()), core::Reduce::max);
  }
  return network;
}

} // namespace pregel
