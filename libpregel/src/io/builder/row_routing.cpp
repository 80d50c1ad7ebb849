#include "row_routing.hpp"

#include <algorithm>
#include <bit>
#include <numeric>
#include <utility>
#include <vector>

#include "collectives/detail/routed_exchange.hpp"
#include "core/mpi/agreement.hpp"
#include "core/threads/interruption.hpp"
#include "graph/fingerprint.hpp"
#include "pregel/error.hpp"

namespace pregel {
namespace {

/// Brings rows to the owners of their targets: first their lengths, which tell each row's place, then their entries.
/// Members are collective.
class RowRouter {
 public:
  RowRouter(std::span<const InputRows> input, const DistributedGraph& graph)
      : input_(input), graph_(graph), arriving_(static_cast<std::size_t>(graph.comm->size())) {
    for (const InputRows& rows : input)
      graph.partitioner.find_owners(rows.targets, owners_.emplace_back(rows.targets.size()).data());
  }

  /// Returns the ids of this rank's vertices, ascending, and sets the `offsets` of their rows.
  [[nodiscard]] std::vector<std::uint64_t> send_lengths(core::UntouchedVector<std::uint64_t>& offsets) {
    const auto send = [](auto& push, int owner, const InputRows& rows, std::size_t r, std::uint64_t /*first*/) {
      push(owner, Heading{number(rows.targets[r]), rows.lengths[r]});
    };
    std::vector<core::HugeVector<Heading>> headings(arriving_.size());
    std::size_t count = 0;
    collectives::routed_exchange<Heading>(*graph_.comm, each_row(send), [&](int rank, std::span<const Heading> some) {
      core::HugeVector<Heading>& list = headings[static_cast<std::size_t>(rank)];
      list.insert(list.end(), some.begin(), some.end());
      count += some.size();
    });
    return core::agree(*graph_.comm, [&] { return find_places(headings, count, offsets); });
  }

  /// Sends one column of the rows, and calls put(place, entries) for what arrives.
  template <class T, class Put>
  void send_entries(std::span<const T> InputRows::*column, Put put) const {
    constexpr std::size_t kEntriesInCache = std::size_t{1} << 18; // of a round
    const auto send = [column](auto& push, int owner, const InputRows& rows, std::size_t r, std::uint64_t first) {
      if (rows.lengths[r] != 0) push.all(owner, (rows.*column).subspan(first, rows.lengths[r]));
    };
    struct Cursor {
      std::size_t next_row = 0;
      Places left{};
    };
    std::vector<Cursor> cursors(arriving_.size());
    const auto receive = [&](int rank, std::span<const T> entries) {
      auto& [next_row, left] = cursors[static_cast<std::size_t>(rank)];
      while (!entries.empty()) {
        if (left.begin == left.end) left = arriving_[static_cast<std::size_t>(rank)][next_row++];
        const std::size_t count = std::min<std::size_t>(entries.size(), left.end - left.begin);
        put(std::exchange(left.begin, left.begin + count), entries.first(count));
        entries = entries.subspan(count);
      }
    };
    collectives::routed_exchange<T>(*graph_.comm, each_row(send), receive, kEntriesInCache);
  }

 private:
  struct Heading {
    std::uint64_t target, length;
  };
  struct Places {
    std::uint64_t begin, end;
  };

  /// A producer for routed_exchange() that calls send(push, owner, rows, row, its first entry) for all rows. Local.
  template <class Send>
  struct RowProducer {
    const RowRouter& router;
    Send send;
    std::size_t part = 0, row = 0;
    std::uint64_t first = 0;

    bool operator()(auto&& push) {
      constexpr std::uint64_t kAtATime = 4096; // rows and entries
      if (part == router.input_.size()) return false;
      const InputRows& rows = router.input_[part];
      for (const std::uint64_t end = row + first + kAtATime; row < rows.targets.size(); first += rows.lengths[row++]) {
        if (row + first >= end) return true;
        send(push, router.owners_[part][row], rows, row, first);
      }
      ++part;
      first = row = 0;
      return true;
    }
  };
  template <class Send>
  [[nodiscard]] RowProducer<Send> each_row(Send send) const {
    return {*this, send};
  }

  /// The rest of send_lengths(), for `count` headings by their senders. Local.
  [[nodiscard]] std::vector<std::uint64_t> find_places(const std::vector<core::HugeVector<Heading>>& headings,
                                                       std::size_t count,
                                                       core::UntouchedVector<std::uint64_t>& offsets) {
    IdIndex targets(graph_.largest_id, count);
    for (const auto& list : headings) targets.insert_each(list.size(), [&](std::size_t r) { return list[r].target; });
    std::vector<std::uint64_t> ids = targets.finish();
    offsets.assign(ids.size() + 1, 0);
    std::uint64_t* const next = offsets.data() + 1; // by vertex: its length, then its next place, at last its end
    const auto for_each_heading = [&](auto visit) {
      for (std::size_t rank = 0; rank < headings.size(); ++rank) {
        const Heading* const list = headings[rank].data();
        core::in_batches(
            0, headings[rank].size(), [&](std::size_t r) { return targets.ordinal(list[r].target); },
            [&](std::size_t r, std::uint32_t v) { visit(rank, next[v], list[r].length); });
      }
    };
    for_each_heading([](std::size_t, std::uint64_t& total, std::uint64_t length) { total += length; });
    std::exclusive_scan(next, next + ids.size(), next, std::uint64_t{0});
    for (std::size_t rank = 0; rank < headings.size(); ++rank) arriving_[rank].reserve(headings[rank].size());
    for_each_heading([&](std::size_t rank, std::uint64_t& place, std::uint64_t length) {
      if (length != 0) arriving_[rank].push_back({place, place + length});
      place += length;
    });
    return ids;
  }

  std::span<const InputRows> input_;
  const DistributedGraph& graph_;
  std::vector<core::UntouchedVector<int>> owners_; // by part of the input, by row
  std::vector<core::HugeVector<Places>> arriving_; // by sender: where its rows go that are not empty
};

/// For a row that came in pieces. The repeated arcs of one sender keep their order.
void sort_row(Rows<std::uint32_t>& rows, std::size_t r) {
  std::vector<std::pair<std::uint32_t, double>> arcs;
  for (std::uint64_t a = rows.offsets[r]; a < rows.offsets[r + 1]; ++a)
    arcs.emplace_back(rows.entries[a], rows.weights[a]);
  std::ranges::stable_sort(arcs, {}, &std::pair<std::uint32_t, double>::first);
  for (std::uint64_t a = rows.offsets[r]; const auto& [source, weight] : arcs) {
    if (!rows.weights.empty()) rows.weights.set(a, weight);
    rows.entries[a++] = source;
  }
}

/// Sums the fingerprint of the rows of `targets`, and makes sure that they ascend to at most `largest_id`.
void check_rows(std::span<const std::uint64_t> targets, std::uint64_t largest_id, SortedArcs& sorted) {
  Rows<std::uint32_t>& rows = sorted.rows;
  rows.weights.visit([&](auto weights) {
    for (std::size_t r = 0; r < targets.size(); ++r) {
      if (r % 1024 == 0) core::interruption_point();
      const std::uint64_t target = fingerprint_of_vertex(targets[r]);
      std::uint64_t fingerprint = 0;
      std::uint32_t last = 0, descents = 0;
      for (std::uint64_t a = rows.offsets[r]; a < rows.offsets[r + 1]; ++a) {
        const double weight = std::is_pointer_v<decltype(weights)> ? double{weights[a]} : 0.0;
        fingerprint += fingerprint_of_arc(target, rows.entries[a], std::bit_cast<std::uint64_t>(weight));
        descents |= std::exchange(last, rows.entries[a]) > rows.entries[a] ? 1U : 0U;
      }
      sorted.fingerprint += fingerprint;
      if (descents != 0) {
        sort_row(rows, r);
        last = rows.row(r).back();
      }
      if (last > largest_id) throw GraphError("an arc comes from " + std::to_string(last) + ", which is no vertex");
    }
  });
}

/// Makes the `offsets` of the rows of `targets` go by `ids`, which include them.
void add_empty_rows(std::span<const std::uint64_t> targets, std::span<const std::uint64_t> ids,
                    core::UntouchedVector<std::uint64_t>& offsets) {
  core::UntouchedVector<std::uint64_t> all(ids.size() + 1);
  all[0] = 0;
  for (std::size_t o = 0, r = 0; o < ids.size(); ++o) {
    if (r < targets.size()) r += targets[r] == ids[o] ? 1U : 0U;
    all[o + 1] = offsets[r];
  }
  offsets = std::move(all);
}

/// Step 2. Where ids are dense, entries stay ids. Collective.
void index_vertices(std::span<const std::uint64_t> targets, SortedArcs& sorted, core::ThreadTeam& team,
                    Ordinals& ordinals, DistributedGraph& graph) {
  const std::span<std::uint32_t> sources = sorted.rows.entries;
  sorted.entries_are_ids = graph.largest_id < sources.size() / kArcsOfADenseId;
  std::vector<std::uint32_t> uses_by_id;
  core::agree(*graph.comm, [&] {
    graph.index = IdIndex(graph.largest_id, sources.size() + targets.size());
    graph.index.insert_each(targets.size(), [=](std::size_t r) { return targets[r]; });
    if (!sorted.entries_are_ids)
      return graph.index.insert_each(sources.size(), [=](std::size_t a) { return sources[a]; });
    uses_by_id = count_uses(sorted, graph.largest_id + 1, {}, team);
    graph.index.insert_each(uses_by_id.size(), [&, known = targets.front()](std::size_t id) {
      return known + (id - known) * (uses_by_id[id] != 0); // a branch could not be predicted
    });
  });
  announce_sources(graph);
  core::agree(*graph.comm, [&] {
    ordinals.ids = graph.index.finish();
    add_empty_rows(targets, ordinals.ids, sorted.rows.offsets);
    if (sorted.entries_are_ids) {
      ordinals.uses = core::lookup_table<std::uint32_t>(ordinals.ids.size());
      std::ranges::transform(ordinals.ids, ordinals.uses.begin(), [&](std::uint64_t id) { return uses_by_id[id]; });
    } else {
      for (std::uint32_t& source : sources) source = graph.index.ordinal(source);
      ordinals.uses = count_uses(sorted, ordinals.ids.size(), ordinals.ids, team);
    }
  });
}

/// Fills `rows`, and returns their targets. Collective.
std::vector<std::uint64_t> receive_rows(std::span<const InputRows> input, const DistributedGraph& graph,
                                        Rows<std::uint32_t>& rows) {
  RowRouter router(input, graph);
  std::vector<std::uint64_t> targets = router.send_lengths(rows.offsets);
  const bool narrow = std::ranges::all_of(
      input, [](const InputRows& some) { return std::ranges::all_of(some.weights, ArcWeights::fits_float); });
  rows.weights.choose(core::all_reduce_value(*graph.comm, narrow && graph.weighted ? 1 : 0, core::Reduce::min) == 1);
  core::agree(*graph.comm, [&] {
    rows.entries.resize(rows.offsets.back());
    if (graph.weighted) rows.weights.resize(rows.offsets.back());
  });
  router.send_entries(&InputRows::sources, [&](std::uint64_t place, std::span<const std::uint32_t> sources) {
    std::ranges::copy(sources, &rows.entries[place]);
  });
  if (graph.weighted) {
    router.send_entries(&InputRows::weights, [&](std::uint64_t place, std::span<const double> weights) {
      for (const double weight : weights) rows.weights.set(place++, weight);
    });
  }
  return targets;
}

} // namespace

SortedArcs route_rows(std::span<const InputRows> input, core::ThreadTeam& team, Ordinals& ordinals,
                      DistributedGraph& graph) {
  std::uint64_t largest = 0;
  for (const InputRows& rows : input)
    for (const GlobalId target : rows.targets) largest = std::max(largest, number(target));
  graph.largest_id = core::all_reduce_value(*graph.comm, largest, core::Reduce::max);
  SortedArcs sorted;
  const std::vector<std::uint64_t> targets = receive_rows(input, graph, sorted.rows);
  core::agree(*graph.comm, [&] { check_rows(targets, graph.largest_id, sorted); });
  index_vertices(targets, sorted, team, ordinals, graph);
  return sorted;
}

} // namespace pregel
