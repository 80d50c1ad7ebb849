// The tree of a search, from its distances. An arc is tight if the distance of its sender and its weight make the distance
// of its receiver. Where edges weigh nothing, tight arcs form cycles, so a second search counts the hops along them.
#include <set>

#include "algorithms/kernel_support.hpp"
#include "engine/part/second_run.hpp"
#include "search_program.hpp"

namespace pregel {
namespace {

constexpr std::size_t kRowsOfATurn = 4096;

class TightArcSearch final : public SearchProgram<Lengths> {
 public:
  /// `lengths` are the distances by slot.
  TightArcSearch(const DistributedGraph& graph, const SearchStart& start, core::ThreadTeam& team,
                 std::span<const double> lengths)
      : SearchProgram(graph, {start.sources}, team.size()) {
    with_leaving_arcs(graph, [&](const auto& arcs) {
      hops_.choose(true);
      hops_.resize(arcs.entries.size());
      team.for_blocks(arcs.row_count(), kRowsOfATurn, [&](int, std::size_t begin, std::size_t end) {
        constexpr std::array<float, 2> kHops{std::numeric_limits<float>::infinity(), 1};
        for (std::size_t from = begin; from < end; ++from)
          for (std::uint64_t a = arcs.start(from), last = arcs.start(from + 1); a < last; ++a)
            hops_.data<float>()[a] = kHops[lengths[from] + arcs.weights[a] == lengths[index(arcs.entries[a])] ? 1 : 0];
      });
    });
    measure_ = {.per_distance = 1, .weights = &hops_};
  }

 private:
  ArcWeights hops_; // 1 for a tight arc, else infinity
};

/// Gives the mirrors the final distances of their vertices. Collective.
template <class Distance>
void complete_mirrors(const DistributedGraph& graph, core::HugeVector<Distance>& distances) {
  if (graph.plan.mirrors_everywhere == 0) return;
  VertexSet published;
  BoundaryExchange(graph, sizeof(Distance)).exchange(reinterpret_cast<std::byte*>(distances.data()), published, true);
}

/// For each local vertex, the first sender that is nearer and for which is_tight(sender, arc, vertex) holds. `distances`
/// are by slot. A vertex at 0 gets itself.
template <class Measure, class IsTight>
ParentSlots first_senders(const DistributedGraph& graph, core::ThreadTeam& team,
                          std::span<const typename Measure::Distance> distances, const IsTight& is_tight) {
  constexpr std::uint64_t kGroup = 4; // arcs that are tested without a branch, which could not be predicted
  ParentSlots parents(graph.local_count);
  const Rows<Slot>& arcs = graph.in_arcs;
  team.for_blocks(graph.local_count, kRowsOfATurn, [&](int, std::size_t begin, std::size_t end) {
    for (std::size_t v = begin; v < end; ++v) {
      const auto own = distances[v];
      const std::uint64_t last = own == Measure::kUnreached ? 0 : arcs.start(v + 1);
      std::uint32_t parent = own == 0 ? static_cast<std::uint32_t>(v) : kNoParentSlot;
      for (std::uint64_t first = arcs.start(v); first < last && parent == kNoParentSlot; first += kGroup) {

#pragma GCC unroll 4
        for (std::uint64_t k = 1; k <= kGroup; ++k) {
          const std::uint64_t a = std::min(first + kGroup - k, last - 1);
          const std::uint32_t from = index(arcs.entries[a]);
          const std::uint32_t is_parent = std::uint32_t{distances[from] < own} & std::uint32_t{is_tight(from, a, v)};
          parent ^= (parent ^ from) & -is_parent;
        }
      }
      parents[v] = parent;
    }
  });
  return parents;
}

/// False if arcs that weigh nothing have left a reached vertex without a way to a source. Collective.
bool lead_to_sources(const DistributedGraph& graph, const ParentSlots& parents, std::span<const double> lengths,
                     const SearchStart& start) {
  const std::set<GlobalId> sources(start.sources.begin(), start.sources.end());
  int do_all = 1;
  for (std::uint32_t v = 0; v < graph.local_count; ++v) {
    if (parents[v] == kNoParentSlot && lengths[v] != Lengths::kUnreached) do_all = 0;
    if (parents[v] == v && !sources.contains(graph.id_at(v))) do_all = 0;
  }
  return core::all_reduce_value(*graph.comm, do_all, core::Reduce::min) != 0;
}

} // namespace

ParentSlots parents_of(const DistributedGraph& graph, core::ThreadTeam& team, SearchResult<std::uint32_t>& found) {
  const core::Stopwatch watch;
  complete_mirrors(graph, found.distances);
  ParentSlots parents = first_senders<Hops>(graph, team, found.distances, [](auto...) { return true; });
  found.report.run_seconds += core::all_reduce_value(*graph.comm, watch.seconds(), core::Reduce::max);
  return parents;
}

ParentSlots parents_of(const DistributedGraph& graph, core::ThreadTeam& team, const SearchStart& start,
                       SearchResult<double>& found, const RunOptions& options) {
  const core::Stopwatch watch;
  complete_mirrors(graph, found.distances);
  const std::span<const double> lengths = found.distances;
  ParentSlots parents;
  const auto choose_tight_arcs = [&](std::span<const double> nearness) {
    graph.in_arcs.weights.visit([&](auto weights) {
      parents = first_senders<Lengths>(graph, team, nearness, [=](std::uint32_t from, std::uint64_t a, std::size_t v) {
        return lengths[from] + static_cast<double>(weights[a]) == lengths[v];
      });
    });
  };
  if (start.sources.size() > 1) choose_tight_arcs(lengths);
  if (start.sources.size() <= 1 || !lead_to_sources(graph, parents, lengths, start)) {
    TightArcSearch search(graph, start, team, lengths);
    const RunReport second = run_part_program(search, graph, team, detail::without_checkpoints(options));
    core::HugeVector<double> hops = search.take_distances();
    complete_mirrors(graph, hops);
    choose_tight_arcs(hops);
    found.report.rounds += second.rounds;
    found.report.bytes_sent += second.bytes_sent;
    found.report.bytes_between_hosts += second.bytes_between_hosts;
  }
  found.report.run_seconds += core::all_reduce_value(*graph.comm, watch.seconds(), core::Reduce::max);
  return parents;
}

std::vector<GlobalId> parent_rows(const DistributedGraph& graph, const ParentSlots& parents) {
  return rows<std::uint32_t>(graph, parents,
                             [&](std::uint32_t slot) { return slot == kNoParentSlot ? kNoVertex : graph.id_at(slot); });
}

} // namespace pregel
