#include "boundary_cover.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <limits>

#include "core/detail/threads/batches.hpp"
#include "core/random.hpp"
#include "exchange/network.hpp"
#include "pregel/detail/graph/thresholds.hpp"
#include "pregel/graph/item_exchange.hpp"

namespace pregel {
namespace {

constexpr std::uint32_t kMostUses = std::numeric_limits<std::uint16_t>::max();

/// In four bytes, so that more are in the cache.
struct Sender {
  std::uint16_t host;
  std::uint16_t uses; ///< its arcs to this host, up to kMostUses
};

/// By ordinal: the arcs from a vertex of another host to all ranks of this one. Gateways add them up. Collective.
std::vector<std::uint32_t> uses_on_this_host(const DistributedGraph& graph, const Ordinals& ordinals,
                                             std::span<const int> owners) {
  struct Uses {
    std::uint64_t id, count;
  };
  const Hosts& hosts = graph.network->hosts;
  const std::size_t here = hosts.host_of(graph.comm->rank());
  std::vector<std::uint32_t> remote;
  for (std::uint32_t o = 0; o < owners.size(); ++o)
    if (hosts.host_of(owners[o]) != here) remote.push_back(o);
  ItemExchange exchange(*graph.comm);
  Requests requests(exchange, remote.size(), [&](std::size_t i) { return hosts.gateway(owners[remote[i]], here); });
  const std::span<const Uses> told = requests.send([&](std::size_t i) {
    return Uses{ordinals.ids[remote[i]], std::min(ordinals.uses[remote[i]], kMostUses)};
  });

  IdIndex distinct(graph.largest_id, told.size());
  distinct.insert_each(told.size(), [&](std::size_t j) { return told[j].id; });
  std::vector<std::uint32_t> totals(distinct.finish().size());
  for (const Uses& one : told) totals[distinct.ordinal(one.id)] += static_cast<std::uint32_t>(one.count);
  std::vector<std::uint32_t> uses = ordinals.uses;
  requests.reply([&](std::size_t j) { return totals[distinct.ordinal(told[j].id)]; },
                 [&](std::size_t i, std::uint32_t total) { uses[remote[i]] = total; });
  return uses;
}

/// Counts the arcs of one row after the other by the hosts of their senders.
class RowByHost {
 public:
  RowByHost(std::span<const Sender> senders, std::size_t hosts) : senders_(senders), counts_(hosts) {}

  /// Calls visit(ordinal, sender, arcs from its host) for each arc.
  template <class Visit>
  void for_each_arc(std::span<const std::uint32_t> row, Visit visit) {
    if (of_row_.size() < row.size()) of_row_.resize(row.size());
    Sender* const senders = of_row_.data();
    std::uint64_t* const counts = counts_.data();
    std::ranges::transform(row, senders, [all = senders_.data()](std::uint32_t o) { return all[o]; }); // misses overlap
    core::in_batches(
        0, row.size(), [=](std::size_t a) { return senders[a].host; },
        [=](std::size_t, std::size_t host) { ++counts[host]; });
    for (std::size_t a = 0; a < row.size(); ++a) visit(row[a], senders[a], counts[senders[a].host]);
    if (counts_.size() < 8 * row.size()) {
      std::ranges::fill(counts_, 0);
      return;
    }
    for (std::size_t a = 0; a < row.size(); ++a) counts[senders[a].host] = 0;
  }

 private:
  std::span<const Sender> senders_;
  std::vector<std::uint64_t> counts_;
  core::UntouchedVector<Sender> of_row_;
};

/// Compares the mirrors with a lower bound on the values of a cover, in which each arc pays its share of the end that it
/// chooses. A row adds at most one for each host to that, so a sample of the rows is enough. Collective.
bool cover_pays(const DistributedGraph& graph, const Rows<std::uint32_t>& rows, std::span<const Sender> senders,
                std::span<const std::uint32_t> uses_here) {
  constexpr std::uint64_t kSampledRows = 4096;
  constexpr std::uint64_t kLeastMirrorsPerHost = 2048; // of fewer, the further message costs more than it spares
  constexpr double kLargestShare = 0.55;
  const Hosts& hosts = graph.network->hosts;
  const std::size_t here = hosts.host_of(graph.comm->rank());
  const std::size_t gap = senders.size() / kSampledRows + 1;
  RowByHost by_host(senders, hosts.count());
  core::CounterRandom random(0);
  double mirrors = 0;
  double bound = 0;
  for (std::size_t o = random.below(gap); o < senders.size(); o += 1 + random.below(2 * gap - 1)) {
    if (senders[o].host != here) mirrors += std::min(1.0, uses_here[o] / std::max<double>(1, senders[o].uses));
    by_host.for_each_arc(rows.row(o), [&](std::uint32_t, Sender sender, std::uint64_t from_its_host) {
      if (sender.host != here) bound += 1 / static_cast<double>(std::max<std::uint64_t>(sender.uses, from_its_host));
    });
  }
  std::array totals{static_cast<std::uint64_t>(mirrors) * gap, static_cast<std::uint64_t>(bound) * gap};
  core::all_reduce(*graph.comm, std::span<std::uint64_t>(totals), core::Reduce::sum);
  const auto [all_mirrors, all_bounds] = totals;
  return static_cast<double>(all_bounds) <= kLargestShare * static_cast<double>(all_mirrors) &&
         detail::reaches(detail::Threshold::boundary_cover, all_mirrors, kLeastMirrorsPerHost * hosts.count());
}

} // namespace

std::vector<std::uint8_t> senders_without_mirrors(const DistributedGraph& graph, const Rows<std::uint32_t>& rows,
                                                  const Ordinals& ordinals, std::span<const int> owners,
                                                  std::uint64_t threshold, core::ThreadTeam& team) {
  constexpr std::size_t kRowsAtATime = 4096;
  const Hosts& hosts = graph.network->hosts;
  if (hosts.count() > std::numeric_limits<std::uint16_t>::max()) return {};
  const std::vector<std::uint32_t> shared_uses =
      hosts.are_shared() ? uses_on_this_host(graph, ordinals, owners) : std::vector<std::uint32_t>();
  const std::span<const std::uint32_t> uses = hosts.are_shared() ? shared_uses : ordinals.uses;
  core::UntouchedVector<Sender> senders(owners.size());
  for (std::size_t o = 0; o < senders.size(); ++o)
    senders[o] = {static_cast<std::uint16_t>(hosts.host_of(owners[o])),
                  static_cast<std::uint16_t>(std::min(uses[o], kMostUses))};
  if (!cover_pays(graph, rows, senders, ordinals.uses)) return {};

  const std::size_t here = hosts.host_of(graph.comm->rank());
  std::vector<std::uint8_t> moves(senders.size() + 1); // not empty on a rank without vertices
  for (std::size_t o = 0; o < senders.size(); ++o)
    moves[o] = senders[o].host != here && senders[o].uses != kMostUses ? 1 : 0;
  team.for_blocks(senders.size(), kRowsAtATime, [&](int, std::size_t begin, std::size_t end) {
    RowByHost by_host(senders, hosts.count());
    const auto choose = [marks = moves.data()](std::uint32_t o, Sender sender, std::uint64_t from_its_host) {
      const std::atomic_ref mark(marks[o]);
      // One branch, which is rarely taken.
      if ((mark.load(std::memory_order_relaxed) & (sender.uses >= from_its_host ? 1U : 0U)) != 0)
        mark.store(0, std::memory_order_relaxed);
    };
    for (std::size_t o = begin; o < end; ++o)
      if (rows.length(o) != 0 && rows.length(o) <= threshold) by_host.for_each_arc(rows.row(o), choose);
  });
  return moves;
}

} // namespace pregel
