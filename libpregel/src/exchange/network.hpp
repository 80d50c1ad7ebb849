// What the exchange knows of hosts and links: found out once, when a graph is built.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "core/mpi/communicator.hpp"
#include "pregel/graph/distributed_graph.hpp"
#include "pregel/partition/distribution.hpp"

namespace pregel {

/// Node-aware exchange in two hops. An owner sends a message to one rank of each host on which it is mirrored, its
/// gateway there; on its own host that is the owner itself. Gateways pass it on by MPI's transport within a host, which
/// is shared memory. (Bienz, Gropp, Olson, "Node aware sparse matrix-vector multiplication", JPDC 130, 2019.)
struct Relay {
  core::Communicator host;                   ///< the ranks of this host
  ExchangePlan from_owners{};                ///< from local vertices to places in the gateways' buffers
  ExchangePlan within_host{};                ///< from there to the ranks of `host`
  std::vector<std::uint32_t> mirror_slots{}; ///< of the messages that `within_host` receives
};

/// All but `is_remote` and the content of `relay` is equal on all ranks.
struct Network {
  ExchangeOptions options;     ///< as they were asked for
  std::vector<bool> is_remote; ///< by rank: on another host
  double seconds_a_byte = 0;   ///< that a rank sends to other hosts while all do; 0 if it was not measured
  Use compress = Use::off;     ///< automatic: each rank decides for each peer
  bool overlap = false;
  std::size_t most_messages = 0; ///< with `overlap`: that any rank sends or receives in the first hop
  std::optional<Relay> relay;
};

/// Null on one host, unless the options ask for something. Measures the links if that decides anything, by sending 2
/// MiB from each rank. InputError for what cannot be done. Collective.
[[nodiscard]] std::shared_ptr<const Network> explore_network(const DistributedGraph& graph,
                                                             const ExchangeOptions& options);

} // namespace pregel
