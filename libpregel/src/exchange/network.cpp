#include "network.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <numeric>
#include <string_view>

#include <unistd.h>

#include "core/detail/clock.hpp"
#include "core/mpi/collectives.hpp"
#include "core/mpi/sparse_exchange.hpp"
#include "difference_code.hpp"
#include "pregel/detail/graph/thresholds.hpp"
#include "relay.hpp"

namespace pregel {
namespace {

/// For each of the `bytes` of a probe that all ranks make at once. Collective.
double seconds_a_byte_of(const core::Communicator& comm, std::size_t bytes, const std::function<void()>& probe) {
  probe(); // sets up connections and buffers, and uses up the burst that a rate limiter allows
  core::barrier(comm);
  const core::Stopwatch watch;
  probe();
  const double seconds = core::all_reduce_value(comm, watch.seconds(), core::Reduce::max);
  return seconds / static_cast<double>(bytes);
}

// How many times as long as its coding a byte must travel for compression to be used. On 4 virtual hosts that share 2
// cores this is about 15 at 1 Gbit/s, where compression leaves 0.71 of PageRank's time.
constexpr double kMarginOfCompression = 2;

/// Of coding and decoding, in the mean of the ranks. Collective.
double measure_coding(const core::Communicator& comm) {
  constexpr std::size_t kBytes = std::size_t{32} << 10U;
  constexpr int kTrials = 3;
  std::vector<std::uint32_t> positions(kBytes / 8);
  std::iota(positions.begin(), positions.end(), 0U);
  std::vector<std::byte> messages(kBytes), coded(2 * kBytes);
  DifferenceCode code(positions.size(), 8);
  double seconds = 1;
  for (int trial = 0; trial < kTrials; ++trial) {
    const core::Stopwatch watch;
    code.encode(positions, messages.data(), coded.data());
    code.decode(positions, coded.data(), messages.data());
    seconds = std::min(seconds, watch.seconds());
  }
  const auto nanoseconds = core::all_reduce_value(comm, static_cast<std::uint64_t>(seconds * 1e9), core::Reduce::sum);
  return static_cast<double>(nanoseconds) * 1e-9 / comm.size() / kBytes;
}

/// Network::seconds_a_byte, by a message from each rank to the next host. Collective.
double measure_links(const core::Communicator& comm, const Hosts& hosts) {
  constexpr std::size_t kBytes = std::size_t{320} << 10U;
  std::vector<std::size_t> bytes(static_cast<std::size_t>(comm.size()));
  const std::size_t next_host = (hosts.host_of(comm.rank()) + 1) % hosts.count();
  bytes[static_cast<std::size_t>(hosts.gateway(comm.rank(), next_host))] = kBytes;
  core::ExchangeCounts counts;
  counts.update(comm, bytes);
  std::vector<std::byte> sent(counts.send_total), received(counts.receive_total);
  return seconds_a_byte_of(comm, kBytes,
                           [&] { core::detail::exchange_directly(comm, sent.data(), 1, counts, received.data()); });
}

/// Whether the messages of a dense superstep take long enough to be sent in two stages. These hide half of the work on the
/// arcs, but have to list the position of each message.
bool overlap_pays(const DistributedGraph& graph, const Network& network) {
  constexpr double kLeastSeconds = 500e-6, kMessageBytes = 8;
  constexpr std::uint64_t kLeastArcsOfAMessage = 4;
  if (graph.arc_count < kLeastArcsOfAMessage * network.shape.values) return false;
  if (graph.cut.any()) return false; // hubs have most mirrors and compute last; their pieces travel meanwhile
  if (!network.shape.neighbours || network.shape.neighbours->most > core::detail::kMostDirectPeers) return false;
  const double bytes = static_cast<double>(network.shape.values) / graph.comm->size() * kMessageBytes;
  return network.compress != Use::off && bytes * network.seconds_a_byte >= kLeastSeconds;
}

} // namespace

// Hosts are told apart by their names: splitting a communicator is not safe where a rank may die.
Hosts::Hosts(const core::Communicator& comm, int ranks_per_host) {
  std::array<char, 256> name{};
  gethostname(name.data(), name.size() - 1);
  const std::size_t mine = ranks_per_host > 0 ? static_cast<std::size_t>(comm.rank() / ranks_per_host)
                                              : std::hash<std::string_view>()(name.data());
  std::map<std::size_t, std::size_t> numbers;
  for (const std::size_t hash : core::all_gather(comm, mine)) {
    const std::size_t host = numbers.try_emplace(hash, numbers.size()).first->second;
    ranks_.resize(numbers.size());
    place_of_.push_back(ranks_[host].size());
    ranks_[host].push_back(static_cast<int>(host_of_.size()));
    host_of_.push_back(host);
  }
}

void probe_network(DistributedGraph& graph, const ExchangeOptions& options, std::uint64_t edges) {
  constexpr std::uint64_t kFewEdges = 8192;     // of a rank: then latency counts, not bytes
  constexpr double kSecondsAByteInTests = 1e-3; // so slow that no measurement of the coding changes a choice
  const core::Communicator& comm = *graph.comm;
  graph.network.reset();
  graph.spans_hosts = false;
  if (comm.size() == 1) return;
  auto network = std::make_shared<Network>(Network{options, Hosts(comm, options.ranks_per_host)});
  const Hosts& hosts = network->hosts;
  const bool is_asked = options.compress == Use::on || options.overlap == Use::on || options.relay == Use::on;
  if (hosts.count() == 1 && !is_asked) return;
  graph.network = network;
  graph.spans_hosts = hosts.count() > 1;

  for (int rank = 0; rank < comm.size(); ++rank)
    network->is_remote.push_back(hosts.host_of(rank) != hosts.host_of(comm.rank()));
  network->compress = options.compress;
  if (options.compress != Use::automatic) return;
  if (hosts.count() > 1 && edges > kFewEdges * network->is_remote.size())
    network->seconds_a_byte = measure_links(comm, hosts);
  if (hosts.count() > 1 && detail::reaches(detail::Threshold::slow_links, edges, detail::LoweredThreshold::kNotLowered))
    network->seconds_a_byte = kSecondsAByteInTests;
  const bool is_slow = network->seconds_a_byte > kMarginOfCompression * CompressionChoice::kSecondsAByte;
  if (!is_slow || network->seconds_a_byte < kMarginOfCompression * measure_coding(comm)) network->compress = Use::off;
}

void plan_exchange(DistributedGraph& graph) {
  if (!graph.network) return;
  auto network = std::make_shared<Network>(*graph.network);
  network->relay = plan_relay(graph);
  const ExchangePlan& plan = network->relay ? network->relay->from_owners : graph.plan;
  network->shape = measure_shape(graph, plan.send_offsets, plan.receive_offsets);
  const Use overlap = network->options.overlap;
  network->overlap = overlap == Use::on || (overlap == Use::automatic && overlap_pays(graph, *network));
  graph.network = std::move(network);
}

void explore_network(DistributedGraph& graph, const ExchangeOptions& options) {
  const std::uint64_t arcs = core::all_reduce_value(*graph.comm, graph.held_arcs(), core::Reduce::sum);
  probe_network(graph, options, arcs);
  plan_exchange(graph);
}

} // namespace pregel
