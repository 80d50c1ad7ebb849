#include <algorithm>
#include <array>
#include <cstdint>
#include <numeric>
#include <span>
#include <string>
#include <utility>

#include "build_steps.hpp"
#include "collectives/detail/routed_exchange.hpp"
#include "core/detail/threads/batches.hpp"
#include "core/mpi/collectives.hpp"
#include "pregel/detail/graph/thresholds.hpp"
#include "pregel/error.hpp"
#include "pregel/graph/item_exchange.hpp"

namespace pregel {

void throw_degree_too_large(std::uint64_t id) {
  throw GraphError("vertex " + std::to_string(id) + " has more than 2^32-1 edges, which is the largest degree");
}

/// The contiguous vertices of this rank need not travel if they come in long blocks. Local.
static void index_own_blocks(const core::Communicator& comm, const GraphInput& input, const Partitioner& partitioner,
                             IdIndex& index) {
  const std::uint64_t block = std::uint64_t{1} << partitioner.block_bits();
  for (std::uint64_t done = 0; done < input.contiguous_vertices;) {
    const std::uint64_t first = input.contiguous_first + done;
    const std::uint64_t count = std::min(input.contiguous_vertices - done, block - first % block);
    if (partitioner.owner(GlobalId{first}) == comm.rank())
      index.insert_each(count, [first](std::size_t i) { return first + i; });
    done += count;
  }
}

void route_vertices(const core::Communicator& comm, const GraphInput& input, const Partitioner& partitioner,
                    IdIndex& index) {
  const auto ranks = static_cast<std::uint64_t>(comm.size());
  const auto rank = static_cast<std::uint64_t>(comm.rank());
  const bool walks_blocks = !partitioner.has_failures() && std::uint64_t{1} << partitioner.block_bits() > ranks;
  if (walks_blocks) index_own_blocks(comm, input, partitioner, index);
  const std::uint64_t n = walks_blocks ? 0 : input.contiguous_vertices;
  std::uint64_t next = n / ranks * rank + std::min(n % ranks, rank);
  next += input.contiguous_first;
  const std::uint64_t end = next + n / ranks + (rank < n % ranks ? 1 : 0);
  std::size_t listed = 0;
  constexpr std::uint64_t kAtATime = 4096;
  std::array<GlobalId, kAtATime> some;
  std::array<int, kAtATime> owners;
  const auto produce = [&](auto&& push) {
    const std::size_t listed_end = std::min<std::size_t>(input.vertices.size(), listed + kAtATime);
    for (; listed < listed_end; ++listed)
      push(partitioner.owner(input.vertices[listed]), number(input.vertices[listed]));
    const std::uint64_t some_end = std::min(end, next + kAtATime);
    const std::size_t count = some_end - next;
    for (std::size_t i = 0; i < count; ++i) some[i] = GlobalId{next + i};
    partitioner.find_owners(std::span(some).first(count), owners.data());
    for (std::size_t i = 0; i < count; ++i) push(owners[i], next + i);
    next = some_end;
    return listed < input.vertices.size() || next < end;
  };
  collectives::routed_exchange<std::uint64_t>(comm, produce, [&](int, std::span<const std::uint64_t> ids) {
    for (const std::uint64_t id : ids) index.insert(id);
  });
}

void announce_sources(DistributedGraph& graph) {
  const core::Communicator& comm = *graph.comm;
  IdIndex& index = graph.index;
  if (comm.size() == 1) return;
  std::vector<std::vector<std::uint64_t>> by_owner(static_cast<std::size_t>(comm.size()));
  index.for_each([&](std::uint64_t id) {
    const int owner = graph.owner(GlobalId{id});
    if (owner != comm.rank()) by_owner[static_cast<std::size_t>(owner)].push_back(id);
  });
  std::vector<std::size_t> counts;
  std::vector<std::uint64_t> send;
  for (std::vector<std::uint64_t>& ids : by_owner) {
    counts.push_back(ids.size());
    send.insert(send.end(), ids.begin(), ids.end());
    std::vector<std::uint64_t>().swap(ids);
  }
  core::ExchangeCounts exchange;
  exchange.set_blocks(counts);
  for (const std::uint64_t id : ItemExchange(graph).exchange<std::uint64_t>(send, exchange)) index.insert(id);
}

namespace {

/// How many of the owners in one list after the other are each rank.
class OwnerCounts {
 public:
  explicit OwnerCounts(int ranks) : counts_(static_cast<std::size_t>(ranks)), reached_(counts_.size() + 1) {}

  void add(std::span<const int> owners) {
    constexpr std::size_t kFewRanks = 8; // a pass for each is done by vectors
    if (counts_.size() > kFewRanks || owners.size() < 4 * counts_.size()) {
      for (const int owner : owners) add(owner, 1);
      return;
    }
    for (int rank = 0; rank < std::ssize(counts_); ++rank) {
      std::uint32_t count = 0;
      for (const int owner : owners) count += owner == rank ? 1U : 0U;
      if (count != 0) add(rank, count);
    }
  }
  /// Calls take(rank, count) for the counts that are not 0, and begins anew.
  template <class Take>
  void take_all(const Take& take) {
    for (const int rank : std::span(reached_).first(std::exchange(reached_count_, 0)))
      take(rank, std::exchange(counts_[static_cast<std::size_t>(rank)], 0));
  }

 private:
  void add(int rank, std::uint32_t count) {
    std::uint32_t& sum = counts_[static_cast<std::size_t>(rank)];
    reached_[reached_count_] = rank;
    reached_count_ += std::exchange(sum, sum + count) == 0 ? 1U : 0U;
  }

  std::vector<std::uint32_t> counts_; // by rank
  std::vector<int> reached_;          // begins with the ranks whose count is not 0
  std::size_t reached_count_ = 0;
};

} // namespace

std::vector<std::uint32_t> uses_from_owners(const core::Communicator& comm, const Partitioner& partitioner,
                                            const Rows<std::uint32_t>& by_id) {
  struct Uses {
    std::uint32_t id, count;
  };
  constexpr std::size_t kAtATime = 1024;
  OwnerCounts counts(comm.size());
  std::uint32_t id = 0;
  std::uint64_t next = 0; // arc
  const auto produce = [&](auto&& push) {
    const std::uint64_t first = next, end = std::min<std::uint64_t>(first + kAtATime, by_id.entries.size());
    std::array<GlobalId, kAtATime> senders;
    std::array<int, kAtATime> owners;
    for (std::uint64_t a = first; a < end; ++a) senders[a - first] = GlobalId{by_id.entries[a]};
    partitioner.find_owners(std::span(senders).first(end - first), owners.data());
    while (next < end) {
      while (by_id.offsets[id + 1] == next) ++id;
      if (by_id.length(id) > ~0U) throw_degree_too_large(id);
      const std::uint64_t begin = std::exchange(next, std::min(end, by_id.offsets[id + 1]));
      counts.add(std::span(owners).subspan(begin - first, next - begin));
      if (next == by_id.offsets[id + 1])
        counts.take_all([&](int rank, std::uint32_t count) { push(rank, Uses{id, count}); });
    }
    return next < by_id.entries.size();
  };
  std::vector<std::uint32_t> uses = core::lookup_table<std::uint32_t>(by_id.offsets.size() - 1);
  collectives::routed_exchange<Uses>(comm, produce, [&](int, std::span<const Uses> told) {
    for (const Uses one : told) uses[one.id] = one.count;
  });
  return uses;
}

std::vector<std::uint32_t> lengths_of_rows(const Rows<std::uint32_t>& by_id, core::ThreadTeam& team) {
  std::vector<std::uint32_t> lengths = touched_table<std::uint32_t>(by_id.row_count(), team);
  on_shares(team, lengths.size(), [&](std::size_t begin, std::size_t end) {
    for (std::size_t id = begin; id < end; ++id) {
      if (by_id.length(id) > ~0U) throw_degree_too_large(id);
      lengths[id] = static_cast<std::uint32_t>(by_id.length(id));
    }
  });
  return lengths;
}

// No two blocks share a word of a bitmap.
void index_rows(const Rows<std::uint32_t>& by_id, std::span<const std::uint32_t> uses, core::ThreadTeam& team,
                IdIndex& index) {
  constexpr std::size_t kBlock = 4096;
  core::ThreadTeam alone(1);
  (index.is_shareable() ? team : alone).for_blocks(uses.size(), kBlock, [&](int, std::size_t begin, std::size_t end) {
    std::array<std::uint64_t, kBlock> ids; // chosen without a branch, which could not be predicted
    std::size_t count = 0;
    for (std::size_t id = begin; id < end; ++id) {
      ids[count] = id;
      count += (uses[id] | by_id.length(id)) != 0 ? 1U : 0U;
    }
    index.insert_each(count, [&](std::size_t i) { return ids[i]; });
  });
}

// An ordinal is never above its id, so both arrays shrink in place.
void keep_rows_of(std::span<const std::uint64_t> ids, Rows<std::uint32_t>& by_id, std::vector<std::uint32_t>& uses) {
  for (std::size_t o = 0; o < ids.size(); ++o) {
    by_id.offsets[o + 1] = by_id.offsets[ids[o] + 1];
    uses[o] = uses[ids[o]];
  }
  by_id.offsets.resize(ids.size() + 1);
  uses.resize(ids.size());
  by_id.offsets.shrink_to_fit(); // both live on while the rows are copied, which takes most memory
  uses.shrink_to_fit();
}

namespace {

// Groups of slots: this rank's vertices, those of them that were lost, and from there on the mirrors of each rank.
constexpr int kOwnGroup = 0, kLostGroup = 1, kFirstMirrorGroup = 2;

/// By ordinal.
std::vector<int> groups_of(std::span<const std::uint64_t> ids, const Partitioner& partitioner, int rank,
                           const std::function<bool(GlobalId)>& is_lost, core::ThreadTeam& team) {
  std::vector<int> groups = touched_table<int>(ids.size(), team);
  on_shares(team, ids.size(), [&](std::size_t begin, std::size_t end) {
    std::array<GlobalId, 1024> some;
    for (std::size_t first = begin; first < end; first += some.size()) {
      const std::size_t count = std::min(some.size(), end - first);
      std::ranges::transform(ids.subspan(first, count), some.begin(), [](std::uint64_t id) { return GlobalId{id}; });
      partitioner.find_owners(std::span(some).first(count), &groups[first]);
      for (int& group : std::span(groups).subspan(first, count))
        group = group == rank ? kOwnGroup : kFirstMirrorGroup + group;
    }
  });
  for (std::size_t o = 0; is_lost && o < ids.size(); ++o)
    if (groups[o] == kOwnGroup) groups[o] = is_lost(GlobalId{ids[o]}) ? kLostGroup : kOwnGroup;
  return groups;
}

/// Whether most of a sample of the arcs join vertices whose ordinals are near, in a graph that outgrows the cache.
bool has_locality(const SortedArcs& arcs, std::span<const std::uint64_t> ids) {
  constexpr std::size_t kLeastVertices = 16384, kSamples = 512;
  const Rows<std::uint32_t>& rows = arcs.rows;
  if (!detail::reaches(detail::Threshold::locality_order, ids.size(), kLeastVertices) || rows.entries.empty())
    return false;
  const std::size_t reach = ids.size() / 32;
  core::CounterRandom random(0);
  std::size_t near = 0;
  for (std::size_t i = 0; i < kSamples; ++i) {
    const std::uint64_t a = random.below(rows.entries.size());
    const auto o = static_cast<std::size_t>(std::ranges::upper_bound(rows.offsets, a) - rows.offsets.begin()) - 1;
    const std::uint64_t source = arcs.entries_are_ids ? rows.entries[a] : ids[rows.entries[a]];
    near += ids[o - std::min(o, reach)] <= source && source <= ids[std::min(o + reach, ids.size() - 1)] ? 1U : 0U;
  }
  return 2 * near > kSamples;
}

constexpr std::uint32_t kLeastHubWeight = 255; // in a graph with locality

/// Sorts each window of `ordinals` by descending key_of(ordinal), which is at most kLeastHubWeight. Neighbours stay within
/// the cache, and rows of one length still follow each other, so that the ends of their loops are predicted.
/// Calls assign(ordinal, its new place) for the windows that begin at `first` .. `last`-1.
template <class KeyOf, class Assign>
void sort_windows(std::span<std::uint32_t> ordinals, std::size_t first, std::size_t last, const KeyOf& key_of,
                  const Assign& assign) {
  constexpr std::size_t kWindow = 512;
  std::array<std::uint32_t, kWindow> copy, places;
  for (std::size_t begin = (first + kWindow - 1) / kWindow * kWindow; begin < last; begin += kWindow) {
    const std::span<std::uint32_t> window = ordinals.subspan(begin, std::min(kWindow, ordinals.size() - begin));
    std::array<std::uint32_t, kLeastHubWeight + 1> next{};
    for (std::size_t i = 0; i < window.size(); ++i) ++next[places[i] = kLeastHubWeight - key_of(window[i])];
    std::exclusive_scan(next.begin(), next.end(), next.begin(), 0U);
    for (std::size_t i = 0; i < window.size(); ++i) copy[next[places[i]]++] = window[i];
    for (std::size_t i = 0; i < window.size(); ++i) assign(copy[i], begin + i);
  }
}

} // namespace

// A counting sort by group and weight, in which all weights from `heavy` on count as one. Few vertices have those, and
// they are sorted afterwards. Ties are in ascending order of id. With locality, all lighter weights count as one too.
// Where memory is short, all do: rows on disk are then copied from front to back.
void assign_slots(const SortedArcs& arcs, const BuildOptions& options, core::ThreadTeam& team, Ordinals& ordinals,
                  DistributedGraph& graph) {
  const Rows<std::uint32_t>& sorted = arcs.rows;
  const std::size_t count = ordinals.size(),
                    group_count = static_cast<std::size_t>(graph.comm->size()) + kFirstMirrorGroup;
  std::vector<int> groups = groups_of(ordinals.ids, graph.partitioner, graph.comm->rank(), options.is_lost, team);
  const bool keeps_order = core::detail::is_short_of_memory() && graph.cut.awaited.empty();
  std::vector<std::uint32_t> weights = touched_table<std::uint32_t>(keeps_order ? 0 : count, team);
  on_shares(team, weights.size(), [&](std::size_t begin, std::size_t end) {
    for (std::size_t o = begin; o < end; ++o)
      weights[o] = static_cast<std::uint32_t>(std::clamp<std::uint64_t>(sorted.length(o), ordinals.uses[o], ~0U));
  });
  for (const VertexCut::Piece& piece : graph.cut.awaited) weights[graph.index.ordinal(number(piece.hub))] |= 1U << 31U;

  const bool is_local = !keeps_order && has_locality(arcs, ordinals.ids);
  const std::size_t heavy = is_local ? kLeastHubWeight : std::min<std::size_t>(1023, count / group_count);
  const std::size_t classes = keeps_order ? 1 : is_local ? 2 : heavy + 1;
  const auto class_of = [&](std::size_t o) {
    const auto first = static_cast<std::size_t>(groups[o]) * classes;
    return keeps_order ? first : first + std::min(classes - 1, heavy - std::min<std::size_t>(weights[o], heavy));
  };
  // Each thread counts, and later places, a share of the ordinals; its counts are no more than these.
  const std::size_t threads =
      std::clamp<std::size_t>(count / (group_count * classes + 8192), 1, static_cast<std::size_t>(team.size()));
  const std::vector<std::size_t> bounds = core::even_bounds(count, static_cast<int>(threads));
  std::vector<std::vector<std::uint32_t>> next(threads, std::vector<std::uint32_t>(group_count * classes));
  const auto on_threads = [&](const auto& work) {
    team.run([&](int thread) {
      if (const auto t = static_cast<std::size_t>(thread); t < threads) work(bounds[t], bounds[t + 1], next[t].data());
    });
  };
  on_threads([&](std::size_t begin, std::size_t end, std::uint32_t* counts) {
    core::in_batches(begin, end, class_of, [=](std::size_t, std::size_t of_vertex) { ++counts[of_vertex]; });
  });
  std::vector<std::uint32_t> first(group_count * classes + 1);
  for (std::size_t c = 0; c + 1 < first.size(); ++c) {
    first[c + 1] = first[c];
    for (std::vector<std::uint32_t>& of_thread : next) {
      const std::uint32_t counted = std::exchange(of_thread[c], first[c + 1]);
      first[c + 1] += counted;
    }
  }

  ordinals.ordinal_of_slot = touched_table<std::uint32_t>(count, team);
  graph.slot_of_ordinal = touched_table<std::uint32_t>(count, team);
  const auto assign = [&](std::size_t o, std::uint32_t slot) {
    ordinals.ordinal_of_slot[slot] = static_cast<std::uint32_t>(o);
    graph.slot_of_ordinal[o] = slot;
  };
  on_threads([&](std::size_t begin, std::size_t end, std::uint32_t* slots) {
    core::in_batches(
        begin, end, class_of, [=](std::size_t of_vertex) { return slots[of_vertex]++; }, assign);
  });
  for (std::size_t group = 0; group < group_count && !keeps_order; ++group) {
    const std::uint32_t begin = first[group * classes], end = first[group * classes + 1];
    std::vector<std::pair<std::uint32_t, std::uint32_t>> order;
    for (const std::uint32_t o : std::span(ordinals.ordinal_of_slot).subspan(begin, end - begin))
      order.emplace_back(~weights[o], o);
    std::ranges::sort(order);
    for (std::uint32_t slot = begin; slot < end; ++slot) assign(order[slot - begin].second, slot);
    // The weight of a vertex with arcs one way does not tell the length of its row.
    const bool by_length =
        options.directed && options.needs.path != MessagePath::both_ways && group < kFirstMirrorGroup;
    if (!is_local && !by_length) continue;
    const auto key_of = [&](std::uint32_t o) {
      return by_length ? static_cast<std::uint32_t>(std::min<std::uint64_t>(sorted.length(o), kLeastHubWeight))
                       : weights[o];
    };
    const auto light = std::span(ordinals.ordinal_of_slot).subspan(end, first[(group + 1) * classes] - end);
    on_shares(team, light.size(), [&](std::size_t from, std::size_t to) {
      sort_windows(light, from, to, key_of,
                   [&](std::uint32_t o, std::size_t place) { assign(o, static_cast<std::uint32_t>(end + place)); });
    });
  }

  groups = std::vector<int>(); // the next table makes the peak of a graph on disk
  weights = std::vector<std::uint32_t>();
  graph.slot_ids = touched_table<GlobalId>(count, team);
  on_shares(team, count, [&](std::size_t begin, std::size_t end) {
    for (std::size_t slot = begin; slot < end; ++slot)
      graph.slot_ids[slot] = GlobalId{ordinals.ids[ordinals.ordinal_of_slot[slot]]};
  });
  graph.local_count = first[kFirstMirrorGroup * classes];
  graph.lost_count = graph.local_count - first[kLostGroup * classes];
  graph.plan.receive_offsets.clear();
  for (std::size_t group = kFirstMirrorGroup; group <= group_count; ++group)
    graph.plan.receive_offsets.push_back(first[group * classes] - graph.local_count);
  if (is_compact(options.needs)) return;
  graph.ascending = touched_table<LocalId>(graph.local_count, team);
  if (graph.local_count == count) {
    return on_shares(team, count, [&](std::size_t begin, std::size_t end) {
      for (std::size_t o = begin; o < end; ++o) graph.ascending[o] = LocalId{graph.slot_of_ordinal[o]};
    });
  }
  for (std::size_t o = 0, found = 0; found < graph.local_count;
       found += graph.slot_of_ordinal[o++] < graph.local_count ? 1U : 0U)
    graph.ascending[found] = LocalId{graph.slot_of_ordinal[o]};
}

} // namespace pregel
