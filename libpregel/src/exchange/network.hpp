// What the exchange knows of hosts and links: found out once, when a graph is built.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "core/mpi/communicator.hpp"
#include "pregel/detail/graph/distributed_graph.hpp"
#include "pregel/detail/graph/partition/distribution.hpp"
#include "route.hpp"

namespace pregel {

/// Which ranks share a host. Hosts are numbered from 0.
class Hosts {
 public:
  /// See ExchangeOptions::ranks_per_host. Collective.
  Hosts(const core::Communicator& comm, int ranks_per_host);

  [[nodiscard]] std::size_t count() const noexcept { return ranks_.size(); }
  /// Whether any host has several ranks.
  [[nodiscard]] bool are_shared() const noexcept { return count() < host_of_.size(); }
  [[nodiscard]] std::size_t host_of(int rank) const noexcept { return host_of_[static_cast<std::size_t>(rank)]; }
  /// The rank of `host` through which `rank` deals with that host; on its own host, itself.
  [[nodiscard]] int gateway(int rank, std::size_t host) const noexcept {
    if (host_of(rank) == host) return rank;
    return ranks_[host][(place_of_[static_cast<std::size_t>(rank)] + host_of(rank)) % ranks_[host].size()];
  }

 private:
  std::vector<std::size_t> host_of_, place_of_; // by rank; the place is among the ranks of its host
  std::vector<std::vector<int>> ranks_;         // by host
};

/// Node-aware exchange in two hops. An owner sends a message to its gateway on each host on which it is mirrored.
/// Gateways pass it on by MPI's transport within a host, which is shared memory. (Bienz, Gropp, Olson, "Node aware sparse
/// matrix-vector multiplication", JPDC 130, 2019.)
struct Relay {
  ExchangePlan from_owners{};          ///< from local vertices to places in the gateways' buffers
  ExchangePlan within_host{};          ///< from there to the ranks of the host
  std::vector<LocalId> mirror_slots{}; ///< of the messages that `within_host` receives
  RouteShape shape_within_host{};
};

/// All but `is_remote` and the content of `relay` is equal on all ranks.
struct Network {
  ExchangeOptions options; ///< as they were asked for
  Hosts hosts;
  std::vector<bool> is_remote{}; ///< by rank: on another host
  double seconds_a_byte = 0;     ///< that a rank sends to other hosts while all do; 0 if it was not measured
  Use compress = Use::off;       ///< automatic: each rank decides for each peer

  // Set by plan_exchange().
  RouteShape shape{}; ///< of the hop that leaves the owners
  bool overlap = false;
  std::optional<Relay> relay{};
};

/// Sets graph.spans_hosts and graph.network for a graph of so many edges. On one host there is no network, unless the
/// options ask for something. Measures the links if that decides anything. Collective.
void probe_network(DistributedGraph& graph, const ExchangeOptions& options, std::uint64_t edges);
/// Completes graph.network, which probe_network() has made, for the graph's mirrors. Collective.
void plan_exchange(DistributedGraph& graph);
/// Both, for a graph that was not built here. Collective.
void explore_network(DistributedGraph& graph, const ExchangeOptions& options);

} // namespace pregel
