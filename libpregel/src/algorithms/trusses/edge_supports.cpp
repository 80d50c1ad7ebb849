#include "edge_supports.hpp"

#include <algorithm>
#include <atomic>
#include <utility>

#include "algorithms/kernel_support.hpp"
#include "core/mpi/collectives.hpp"
#include "core/threads/interruption.hpp"
#include "pregel/detail/exchange/deliver.hpp"
#include "pregel/detail/graph/thresholds.hpp"
#include "pregel/graph/item_exchange.hpp"

namespace pregel {

/// Edges that a thread takes at a time. Each block marks its hubs anew.
constexpr std::size_t kEdgesPerBlock = 256;

EdgeSupports::EdgeSupports(const DistributedGraph& graph, core::ThreadTeam& team)
    : graph_(graph),
      team_(team),
      lists_(graph.slot_count() + std::size_t{1}),
      scratch_(static_cast<std::size_t>(team.size()),
               {std::vector(graph.local_count, kNone), std::vector<Entry>(graph.local_count + std::size_t{1}), {}}) {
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
    for (std::size_t taken = 0; const auto& [edge, address] : arrived) {
      if (++taken % 4096 == 0) core::interruption_point();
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

/// Calls visit(slot, entry) for the entries of an edge in the lists of its two ends, as far as this rank has them.
template <class Visit>
void EdgeSupports::for_entries(const Announced& edge, Visit&& visit) {
  for (const auto& [slot, vertex] : {std::pair(edge.hub, edge.vertex), std::pair(edge.vertex, edge.hub)}) {
    if (vertex < graph_.local_count) visit(slot, *std::ranges::lower_bound(list(slot), vertex, {}, &Entry::vertex));
  }
}

/// Entries are marked, and taken out when they are an eighth of their list.
void EdgeSupports::erase(const Announced& edge) {
  for_entries(edge, [this](std::uint32_t slot, Entry& entry) {
    entry.arc = scratch_.front().marks[entry.vertex] = kNone;
    List& shrinking = lists_[slot];
    if (++shrinking.removed < shrinking.length / 8) return;
    shrinking.length -= static_cast<std::uint32_t>(std::ranges::remove(list(slot), kNone, &Entry::arc).size());
    shrinking.removed = 0;
  });
}

/// Gives each edge to the ranks that have its vertex or a mirror of it, a bounded number at a time. Any two edges reach
/// all ranks in the same order. Collective.
void EdgeSupports::announce(std::span<const std::uint32_t> edges,
                            const std::function<void(std::span<const Announced>)>& take) const {
  constexpr std::size_t kCopiesOfARound = std::size_t{1} << 16;
  struct Named {
    Edge ends;
    std::uint32_t edge;
  };
  const core::Communicator& comm = *graph_.comm;
  const auto self = static_cast<std::size_t>(comm.rank());
  const auto for_each_rank = [&](std::uint32_t edge, const auto& visit) {
    visit(self);
    for (const MirrorReference& mirror : graph_.plan.mirrors_of.row(edges_[edge].vertex))
      visit(static_cast<std::size_t>(number(mirror.peer)));
  };
  core::ExchangeCounts counts;
  ItemExchange exchange(graph_);
  std::vector<Named> sent;
  std::vector<Announced> all;
  while (core::all_reduce_value(comm, edges.empty() ? 0 : 1, core::Reduce::max) != 0) {
    std::vector<std::size_t> next(static_cast<std::size_t>(comm.size()));
    std::size_t taken = 0;
    for (std::size_t copies = 0;
         taken < edges.size() && !detail::reaches(detail::Threshold::truss_rounds, copies, kCopiesOfARound); ++taken)
      for_each_rank(edges[taken], [&](std::size_t rank) { ++next[rank], ++copies; });
    next[self] = 0; // its own edges need no names
    counts.set_blocks(next);
    next = counts.send_offsets;
    sent.resize(counts.send_total);
    for (const std::uint32_t edge : edges.first(taken)) {
      for_each_rank(edge, [&](std::size_t rank) {
        if (rank != self) sent[next[rank]++] = {ends(edge), edge};
      });
    }
    const core::UntouchedVector<Named> arrived = exchange.exchange<Named>(sent, counts);
    all.clear();
    for (std::size_t rank = 0; rank < next.size(); ++rank) {
      for (const std::uint32_t edge : edges.first(rank == self ? taken : 0))
        all.push_back({edges_[edge].hub, edges_[edge].vertex, {comm.rank(), edge}});
      for (const auto& [edge, number] :
           std::span(arrived).subspan(counts.receive_offsets[rank], counts.receive_counts[rank]))
        all.push_back({slot_or_spare(edge.source), slot_or_spare(edge.target), {static_cast<int>(rank), number}});
    }
    take(all);
    edges = edges.subspan(taken);
  }
}

void EdgeSupports::report(const std::vector<Count>& counts,
                          const std::function<void(std::uint32_t, std::uint32_t)>& take) const {
  deliver(
      *graph_.comm, counts, [](const Count& count) { return count.address.rank; },
      [&](std::span<const Count> arrived) {
        for (const auto& [address, triangles] : arrived) take(address.edge, triangles);
      });
}

/// Calls visit(edge, common) for each edge in order: the entries of its vertex that close a triangle, whose arcs from
/// the hub are in scratch.marks. visit() may erase the edge. Local.
template <class Visit>
void EdgeSupports::intersect(std::span<const Announced> edges, Scratch& scratch, Visit&& visit) {
  constexpr std::size_t kMarksASearch = 16; // take the same time
  while (!edges.empty()) {
    core::interruption_point();
    const std::uint32_t hub = edges.front().hub;
    std::size_t same = 0, lookups = 0;
    for (; same < edges.size() && edges[same].hub == hub; ++same) lookups += lists_[edges[same].vertex].length;
    const bool marks_all = lists_[hub].length < kMarksASearch * lookups;
    const auto mark_hub = [&](bool set) {
      for (const Entry& entry : marks_all ? list(hub) : std::span<Entry>())
        scratch.marks[entry.vertex] = set ? entry.arc : kNone;
    };
    mark_hub(true);
    for (const Announced& edge : edges.first(same)) {
      const std::span<const Entry> common =
          marks_all ? marked_in(edge.vertex, scratch) : search_and_mark(edge, scratch);
      visit(edge, common);
      if (marks_all) continue;
      for (const Entry& entry : common) scratch.marks[entry.vertex] = kNone;
    }
    mark_hub(false);
    edges = edges.subspan(same);
  }
}

std::span<const EdgeSupports::Entry> EdgeSupports::marked_in(std::uint32_t slot, Scratch& scratch) {
  const std::span<const Entry> entries = list(slot);
  Entry* next = scratch.common.data();
  const auto closes = [&, marks = scratch.marks.data()](std::size_t i) {
    return std::max(marks[entries[i].vertex], entries[i].arc) != kNone;
  };
  core::in_batches(0, entries.size(), closes, [&](std::size_t i, bool keep) {
    *next = entries[i]; // without a branch, which could not be predicted
    next += keep;
  });
  return {scratch.common.data(), next};
}

std::span<const EdgeSupports::Entry> EdgeSupports::search_and_mark(const Announced& edge, Scratch& scratch) {
  Entry* next = scratch.common.data();
  for (const Entry& entry : list(edge.vertex)) {
    const auto found = std::ranges::equal_range(list(edge.hub), entry.vertex, {}, &Entry::vertex);
    if (found.empty() || found.front().arc == kNone || entry.arc == kNone) continue;
    scratch.marks[entry.vertex] = found.front().arc;
    *next++ = entry;
  }
  return {scratch.common.data(), next};
}

void EdgeSupports::discard(std::span<const std::uint32_t> edges) {
  announce(edges, [&](std::span<const Announced> all) {
    for (const Announced& edge : all) erase(edge);
  });
}

void EdgeSupports::count(std::span<const std::uint32_t> edges) {
  announce(edges, [&](std::span<const Announced> all) {
    std::vector<Count> counts(all.size());
    team_.for_blocks(all.size(), 8 * kEdgesPerBlock, [&](int thread, std::size_t begin, std::size_t end) {
      intersect(all.subspan(begin, end - begin), scratch_[static_cast<std::size_t>(thread)],
                [&](const Announced& edge, std::span<const Entry> common) {
                  counts[begin++] = {edge.address, static_cast<std::uint32_t>(common.size())};
                });
    });
    std::erase_if(counts, [](const Count& count) { return count.triangles == 0; });
    report(counts, [this](std::uint32_t edge, std::uint32_t triangles) { edges_[edge].support += triangles; });
  });
}

/// The lists stay as they are until all threads are done. So each skips the triangles that an earlier edge has broken.
void EdgeSupports::remove_on_all_threads(std::span<const Announced> edges) {
  turns_.resize(entries_.size(), kNone);
  team_.for_blocks(edges.size(), kEdgesPerBlock, [&](int, std::size_t begin, std::size_t end) {
    for (auto turn = static_cast<std::uint32_t>(begin); turn < end; ++turn)
      for_entries(edges[turn], [&](std::uint32_t, const Entry& entry) { turns_[entry.arc] = turn; });
  });
  team_.for_blocks(edges.size(), kEdgesPerBlock, [&](int thread, std::size_t begin, std::size_t end) {
    Scratch& scratch = scratch_[static_cast<std::size_t>(thread)];
    intersect(edges.subspan(begin, end - begin), scratch, [&](const Announced& edge, std::span<const Entry> common) {
      for (const Entry& entry : common) {
        const std::uint32_t other = scratch.marks[entry.vertex];
        if (std::min(turns_[entry.arc], turns_[other]) < &edge - edges.data()) continue;
        for (const std::uint32_t arc : {entry.arc, other})
          if (std::atomic_ref(lost_[arc]).fetch_add(1, std::memory_order_relaxed) == 0) scratch.losing.push_back(arc);
      }
    });
  });
  for (const Announced& edge : edges) erase(edge);
}

/// All ranks remove the edges in one order, so a triangle is lost once, with the first of its edges.
void EdgeSupports::remove(std::span<const std::uint32_t> edges, const std::function<void(std::uint32_t)>& weakened) {
  announce(edges, [&](std::span<const Announced> all) {
    if (team_.size() > 1 && all.size() > 2 * kEdgesPerBlock) return remove_on_all_threads(all);
    Scratch& scratch = scratch_.front();
    intersect(all, scratch, [&](const Announced& edge, std::span<const Entry> common) {
      for (const Entry& entry : common) {
        for (const std::uint32_t arc : {entry.arc, scratch.marks[entry.vertex]})
          if (lost_[arc]++ == 0) scratch.losing.push_back(arc);
      }
      erase(edge);
    });
  });
  std::vector<Count> losses;
  for (Scratch& scratch : scratch_) {
    for (const std::uint32_t arc : scratch.losing) losses.push_back({addresses_[arc], std::exchange(lost_[arc], 0)});
    scratch.losing.clear();
  }
  report(losses, [&](std::uint32_t edge, std::uint32_t triangles) {
    edges_[edge].support -= triangles;
    weakened(edge);
  });
}

} // namespace pregel
