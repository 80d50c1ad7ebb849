// Latency and bandwidth between each host and the next. A slow host is one whose better link is slow.
#include <algorithm>
#include <array>
#include <limits>
#include <set>

#include <fmt/format.h>

#include "core/detail/clock.hpp"
#include "core/detail/mpi/request.hpp"
#include "core/fabric_ports.hpp"
#include "core/mpi/collectives.hpp"
#include "probes.hpp"
#include "run/mpi_settings/transport.hpp"

namespace command {
namespace {

constexpr double kSlowBytesPerSecond = 50e6; // well below Gigabit Ethernet
constexpr double kSlowerThanUsual = 3;
constexpr double kLeastShareOfFabric = 0.25; // of a port's rate; a narrow PCIe slot may halve it

struct Link {
  double seconds = 0, bytes_per_second = 0;
};

/// Half of the shortest round trip. The rank that `leads` repeats it for a while, and its first byte says whether to go on.
double one_way_seconds(const core::Communicator& comm, int peer, bool leads, std::size_t bytes) {
  constexpr double kSeconds = 0.1;
  constexpr int kFewestTrips = 3, kMostTrips = 200;
  std::vector<char> message(bytes);
  const auto send = [&] { core::start_send<char>(comm, message, peer, 0).wait(); };
  const auto receive = [&] { core::start_receive<char>(comm, message, peer, 0).wait(); };
  double shortest = std::numeric_limits<double>::max();
  const core::Stopwatch all;
  for (int trip = 1; trip == 1 || message[0] != 0; ++trip) {
    const core::Stopwatch one;
    if (leads) {
      message[0] = static_cast<char>(trip < kFewestTrips || (trip < kMostTrips && all.seconds() < kSeconds));
      send();
    }
    receive();
    if (!leads) send();
    shortest = std::min(shortest, one.seconds() / 2);
  }
  return shortest;
}

Link measure_link(const core::Communicator& comm, int peer, bool leads) {
  constexpr std::size_t kBytes = std::size_t{2} << 20;
  return {one_way_seconds(comm, peer, leads, 8), kBytes / one_way_seconds(comm, peer, leads, kBytes)};
}

/// The first rank of each host; on one host, the first and the last.
std::vector<int> ranks_that_measure(std::span<const core::Binding> ranks) {
  std::vector<int> chosen;
  std::set<std::string> hosts;
  for (std::size_t rank = 0; rank < ranks.size(); ++rank)
    if (hosts.insert(ranks[rank].host).second) chosen.push_back(static_cast<int>(rank));
  if (chosen.size() == 1) chosen.push_back(static_cast<int>(ranks.size()) - 1);
  return chosen;
}

/// Link i leads from chosen[i] to the next. Those that share no rank are measured at once.
std::vector<Link> measure_ring(const core::Communicator& comm, const std::vector<int>& chosen) {
  std::vector<double> figures(2 * (chosen.size() == 2 ? 1 : chosen.size()));
  for (std::size_t round = 0; round < 3; ++round) {
    for (std::size_t i = 0; 2 * i < figures.size(); ++i) {
      const int from = chosen[i], to = chosen[(i + 1) % chosen.size()];
      if (round != (i + 1 == chosen.size() ? 2 : i % 2)) continue;
      if (comm.rank() == to) (void)measure_link(comm, from, false);
      if (comm.rank() != from) continue;
      const Link link = measure_link(comm, to, true);
      figures[2 * i] = link.seconds;
      figures[2 * i + 1] = link.bytes_per_second;
    }
    core::quiet_barrier(comm);
  }
  core::all_reduce(comm, std::span(figures), core::Reduce::max);
  std::vector<Link> links;
  for (std::size_t i = 0; i < figures.size(); i += 2) links.push_back({figures[i], figures[i + 1]});
  return links;
}

double upper_median(std::vector<double> values) {
  std::ranges::sort(values);
  return values[values.size() / 2];
}

} // namespace

Finding probe_network(const core::Communicator& comm, std::span<const core::Binding> ranks) {
  if (comm.size() == 1) return {"network", Verdict::skipped, "there is one rank"};
  const std::vector<int> chosen = ranks_that_measure(ranks);
  const auto host_of = [&](std::size_t i) { return ranks[static_cast<std::size_t>(chosen[i % chosen.size()])].host; };
  const std::vector<Link> links = measure_ring(comm, chosen);
  Finding finding{"network", Verdict::ok, ""};
  std::vector<double> latencies, bandwidths; // of each host's better link
  for (std::size_t i = 0; i < links.size(); ++i) {
    const Link &next = links[i], &before = links[(i + links.size() - 1) % links.size()];
    latencies.push_back(std::min(next.seconds, before.seconds));
    bandwidths.push_back(std::max(next.bytes_per_second, before.bytes_per_second));
    finding.details["links"].push_back({{"from", host_of(i)},
                                        {"to", host_of(i + 1)},
                                        {"latency_seconds", next.seconds},
                                        {"bytes_per_second", next.bytes_per_second}});
  }
  const double usual = upper_median(bandwidths);
  const bool is_one_host = host_of(0) == host_of(1);
  finding.text = fmt::format("{}: {:.3g} microseconds and {:.0f} MB/s {}",
                             core::broadcast_string(comm, core::describe_transport(), 0), upper_median(latencies) * 1e6,
                             usual / 1e6, is_one_host ? "within the host" : "between hosts");
  const double fabric = core::all_reduce_value(comm, core::fabric_bytes_per_second(), core::Reduce::min);
  finding.details["fabric_bytes_per_second"] = fabric;
  std::vector<std::string> slow;
  for (std::size_t i = 0; i < bandwidths.size(); ++i) {
    if (bandwidths[i] * kSlowerThanUsual >= usual) continue;
    slow.push_back(fmt::format("{} ({:.3g} MB/s)", host_of(i), bandwidths[i] / 1e6));
    finding.details["slow_hosts"].push_back(host_of(i));
  }
  if (!slow.empty()) {
    finding.verdict = Verdict::failed;
    finding.text += "; slow: " + some_of(slow);
    finding.remedy = "leave such a node out (sbatch --exclude), and tell the administrators of its link";
  } else if (usual < kLeastShareOfFabric * fabric && !is_one_host) {
    finding.verdict = Verdict::warning;
    finding.text +=
        fmt::format("; every host has an RDMA port of {:.0f} MB/s, which MPI does not seem to use", fabric / 1e6);
    finding.remedy =
        "use an MPI with UCX or libfabric, and check OMPI_MCA_pml, OMPI_MCA_btl, UCX_TLS and UCX_NET_DEVICES; "
        "ULFM rules out UCX";
  } else if (usual < kSlowBytesPerSecond && !is_one_host) {
    finding.verdict = Verdict::warning;
    finding.text += links.size() == 1 ? fmt::format("; the link of {} or {} is slow", host_of(0), host_of(1))
                                      : "; all links are slow";
    finding.remedy =
        "choose the fast network with OMPI_MCA_btl_tcp_if_include or UCX_NET_DEVICES; with three nodes or more, this "
        "check names a slow one";
  }
  return finding;
}

} // namespace command
