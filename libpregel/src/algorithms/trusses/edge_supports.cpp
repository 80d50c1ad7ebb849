#include "edge_supports.hpp"

#include <algorithm>
#include <utility>

#include "algorithms/kernel_support.hpp"
#include "core/mpi/collectives.hpp"
#include "core/threads/interruption.hpp"
#include "pregel/exchange/deliver.hpp"

namespace pregel {

EdgeSupports::EdgeSupports(const DistributedGraph& graph)
    : graph_(graph),
      lists_(graph.slot_count() + std::size_t{1}),
      marks_(graph.local_count, kNone),
      common_(graph.local_count + std::size_t{1}) {
  const Rows<LocalId>& arcs = graph.arcs_from_slot;
  core::agree(*graph.comm, [&] {
    if (!arcs.built()) throw GraphError("trusses need a graph that was built with GraphNeeds::push");
    if (arcs.entries.size() >= kNone) throw GraphError("trusses need fewer than 2^32 arcs on a rank: take more ranks");
  });
  const std::vector<std::uint32_t> degrees = values_by_slot<std::uint32_t>(graph, graph.out_degrees);
  const auto order = [&](std::uint32_t slot) { return std::pair(degrees[slot], graph.slot_ids[slot]); };
  struct Reverse {
    Edge ends;
    Address address;
  };
  std::vector<Reverse> reverses;
  entries_.reserve(arcs.entries.size());
  addresses_.resize(arcs.entries.size());
  lost_.resize(arcs.entries.size());
  for (std::uint32_t slot = 0; slot < graph.slot_count(); ++slot) {
    core::interruption_point();
    lists_[slot] = {static_cast<std::uint32_t>(entries_.size()), static_cast<std::uint32_t>(arcs.length(slot))};
    for (const LocalId v : arcs.row(slot)) {
      const auto arc = static_cast<std::uint32_t>(entries_.size());
      entries_.push_back({index(v), arc});
      if (order(slot) < order(index(v))) continue;
      addresses_[arc] = {graph.comm->rank(), size()};
      edges_.push_back({slot, index(v)});
      reverses.push_back({ends(size() - 1), addresses_[arc]});
    }
  }
  const auto take = [&](std::span<const Reverse> arrived) {
    for (const auto& [edge, address] : arrived) {
      const auto found =
          std::ranges::equal_range(list(slot_or_spare(edge.target)), slot_or_spare(edge.source), {}, &Entry::vertex);
      if (found.size() != 1) throw GraphError("trusses need a graph with arcs both ways and without repeats");
      addresses_[found.front().arc] = address;
    }
  };
  deliver(
      *graph.comm, reverses, [&](const Reverse& reverse) { return graph.owner(reverse.ends.source); }, take);
}

Edge EdgeSupports::ends(std::uint32_t edge) const noexcept {
  return {graph_.slot_ids[edges_[edge].hub], graph_.slot_ids[edges_[edge].vertex]};
}

std::uint32_t EdgeSupports::find(Edge edge) const {
  const auto found = std::ranges::equal_range(edges_, std::pair(slot_or_spare(edge.source), slot_or_spare(edge.target)),
                                              {}, [](const OwnEdge& own) { return std::pair(own.hub, own.vertex); });
  if (found.empty()) throw GraphError("the checkpoint has an edge that the graph lacks");
  return static_cast<std::uint32_t>(found.begin() - edges_.begin());
}

std::uint32_t EdgeSupports::slot_or_spare(GlobalId id) const noexcept {
  const std::optional<std::uint32_t> ordinal = graph_.index.find(number(id));
  return ordinal ? std::min(graph_.slot_of_ordinal[*ordinal], graph_.slot_count()) : graph_.slot_count();
}

std::span<EdgeSupports::Entry> EdgeSupports::list(std::uint32_t slot) noexcept {
  return std::span(entries_).subspan(lists_[slot].begin, lists_[slot].length);
}

/// Entries are marked, and taken out when they are an eighth of their list.
void EdgeSupports::erase(const Announced& edge) {
  for (const auto& [slot, vertex] : {std::pair(edge.hub, edge.vertex), std::pair(edge.vertex, edge.hub)}) {
    if (vertex >= graph_.local_count) continue;
    const std::span<Entry> entries = list(slot);
    std::ranges::lower_bound(entries, vertex, {}, &Entry::vertex)->arc = marks_[vertex] = kNone;
    List& shrinking = lists_[slot];
    if (++shrinking.removed < shrinking.length / 8) continue;
    shrinking.length -= static_cast<std::uint32_t>(std::ranges::remove(entries, kNone, &Entry::arc).size());
    shrinking.removed = 0;
  }
}

/// Gives every rank the edges of all ranks, in the same order, a bounded number at a time. Collective.
void EdgeSupports::announce(std::span<const std::uint32_t> edges,
                            const std::function<void(std::span<const Announced>)>& take) const {
  struct Named {
    Edge ends;
    Address address;
  };
  const core::Communicator& comm = *graph_.comm;
  const std::size_t share = (std::size_t{1} << 18) / static_cast<std::size_t>(comm.size()) + 1;
  const auto most = core::all_reduce_value<std::uint64_t>(comm, edges.size(), core::Reduce::max);
  for (std::size_t begin = 0; begin < most; begin += share) {
    std::vector<Named> mine;
    for (std::size_t i = begin; i < std::min(edges.size(), begin + share); ++i)
      mine.push_back({ends(edges[i]), {comm.rank(), edges[i]}});
    std::vector<Announced> all;
    for (const auto& [edge, address] : core::all_gather_varying<Named>(comm, mine))
      all.push_back({slot_or_spare(edge.source), slot_or_spare(edge.target), address});
    take(all);
  }
}

/// Calls visit(edge, common) for each edge in order: the entries of its vertex that close a triangle, whose arcs from
/// the hub are in marks_. visit() may erase the edge. Local.
template <class Visit>
void EdgeSupports::intersect(std::span<const Announced> edges, Visit&& visit) {
  constexpr std::size_t kMarksASearch = 16; // take the same time
  while (!edges.empty()) {
    core::interruption_point();
    const std::uint32_t hub = edges.front().hub;
    std::size_t same = 0, lookups = 0;
    for (; same < edges.size() && edges[same].hub == hub; ++same) lookups += lists_[edges[same].vertex].length;
    const bool marks_all = lists_[hub].length < kMarksASearch * lookups;
    const auto mark_hub = [&](bool set) {
      for (const Entry& entry : marks_all ? list(hub) : std::span<Entry>())
        marks_[entry.vertex] = set ? entry.arc : kNone;
    };
    mark_hub(true);
    for (const Announced& edge : edges.first(same)) {
      const std::span<const Entry> common = marks_all ? marked_in(edge.vertex) : search_and_mark(edge);
      visit(edge, common);
      if (marks_all) continue;
      for (const Entry& entry : common) marks_[entry.vertex] = kNone;
    }
    mark_hub(false);
    edges = edges.subspan(same);
  }
}

std::span<const EdgeSupports::Entry> EdgeSupports::marked_in(std::uint32_t slot) {
  const std::span<const Entry> entries = list(slot);
  Entry* next = common_.data();
  const auto closes = [&, marks = marks_.data()](std::size_t i) {
    return std::max(marks[entries[i].vertex], entries[i].arc) != kNone;
  };
  core::in_batches(0, entries.size(), closes, [&](std::size_t i, bool keep) {
    *next = entries[i]; // without a branch, which could not be predicted
    next += keep;
  });
  return {common_.data(), next};
}

std::span<const EdgeSupports::Entry> EdgeSupports::search_and_mark(const Announced& edge) {
  Entry* next = common_.data();
  for (const Entry& entry : list(edge.vertex)) {
    const auto found = std::ranges::equal_range(list(edge.hub), entry.vertex, {}, &Entry::vertex);
    if (found.empty() || found.front().arc == kNone || entry.arc == kNone) continue;
    marks_[entry.vertex] = found.front().arc;
    *next++ = entry;
  }
  return {common_.data(), next};
}

void EdgeSupports::discard(std::span<const std::uint32_t> edges) {
  announce(edges, [&](std::span<const Announced> all) {
    for (const Announced& edge : all) erase(edge);
  });
}

void EdgeSupports::count(std::span<const std::uint32_t> edges) {
  announce(edges, [&](std::span<const Announced> all) {
    std::vector<std::uint32_t> triangles;
    intersect(all, [&](const Announced&, std::span<const Entry> common) {
      triangles.push_back(static_cast<std::uint32_t>(common.size()));
    });
    core::all_reduce(*graph_.comm, std::span(triangles), core::Reduce::sum);
    for (std::size_t i = 0; i < all.size(); ++i)
      if (all[i].address.rank == graph_.comm->rank()) edges_[all[i].address.edge].support = triangles[i];
  });
}

/// All ranks remove the edges in one order, so a triangle is lost once, with the first of its edges.
void EdgeSupports::remove(std::span<const std::uint32_t> edges, const std::function<void(std::uint32_t)>& weakened) {
  std::vector<std::uint32_t> losing; // arcs
  announce(edges, [&](std::span<const Announced> all) {
    intersect(all, [&](const Announced& edge, std::span<const Entry> common) {
      for (const Entry& entry : common) {
        for (const std::uint32_t arc : {entry.arc, marks_[entry.vertex]})
          if (lost_[arc]++ == 0) losing.push_back(arc);
      }
      erase(edge);
    });
  });
  struct Loss {
    Address address;
    std::uint32_t triangles;
  };
  std::vector<Loss> losses;
  losses.reserve(losing.size());
  for (const std::uint32_t arc : losing) losses.push_back({addresses_[arc], std::exchange(lost_[arc], 0)});
  const auto take = [&](std::span<const Loss> arrived) {
    for (const auto& [address, triangles] : arrived) {
      edges_[address.edge].support -= triangles;
      weakened(address.edge);
    }
  };
  deliver(
      *graph_.comm, losses, [](const Loss& loss) { return loss.address.rank; }, take);
}

} // namespace pregel
