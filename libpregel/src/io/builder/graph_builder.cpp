// The loader's second half, in the order of build():
//   1. route   arcs to the owners of their targets                                      (arc_routing.hpp)
//   2. index   which ids occur here; owners learn of vertices that have no arcs in      (vertex_slots.cpp)
//   3. sort    arcs by (target, source), packed into 64-bit keys; repeats               (arc_sorting.hpp)
//              Where ids are dense this comes before the index, which then needs no look at the arcs.
//              Where memory is short, it goes part by part.                            (spilled_arcs.hpp)
//   4. slots   hubs first, mirrors behind, grouped by owner                             (vertex_slots.cpp)
//   5. rows    arcs as slots, and the transposed rows for PUSH                          (arc_rows.cpp)
//   6. plan    peers tell each other which vertices they mirror                         (mirror_requests.cpp)
// Segments (add_segments.cpp), out-edges (out_edges.cpp) and a vertex cut (cut_hubs.cpp, after step 3) are made for
// programs that ask for them. A stored graph has sorted rows already; row_routing.hpp has its steps 1 to 3.
#include "pregel/graph/graph_builder.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <numeric>
#include <span>
#include <utility>
#include <vector>

#include <malloc.h>

#include "arc_routing.hpp"
#include "arc_sorting.hpp"
#include "core/detail/threads/memory_budget.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/phases.hpp"
#include "core/random.hpp"
#include "core/run/host_memory.hpp"
#include "core/threads/thread_team.hpp"
#include "exchange/exchange_plan.hpp"
#include "exchange/network.hpp"
#include "io/builder/build_steps.hpp"
#include "io/builder/graph_plan.hpp"
#include "io/builder/methods.hpp"
#include "io/builder/row_routing.hpp"
#include "pregel/detail/graph/thresholds.hpp"
#include "spilled_arcs.hpp"

namespace pregel {
namespace {

constexpr std::uint64_t kCompactIds = std::uint64_t{1} << 32;
constexpr std::uint64_t kLeastBytesOfASlot = 20;    // beside its id, while slots are assigned
constexpr std::uint64_t kRoomForAThread = 24 << 20; // its buffers take a quarter of that

/// What all ranks know of the input before anything is sent.
struct InputSummary {
  std::uint64_t largest_id = 0;
  std::uint64_t edges = 0;
};

InputSummary summarise(const core::Communicator& comm, const GraphInput& input) {
  std::uint64_t largest = input.contiguous_vertices > 0 ? input.contiguous_first + input.contiguous_vertices - 1 : 0;
  largest = std::max(largest, input.edges.largest_id());
  for (const GlobalId id : input.vertices) largest = std::max(largest, number(id));
  InputSummary summary;
  summary.largest_id = core::all_reduce_value(comm, largest, core::Reduce::max);
  summary.edges = core::all_reduce_value(comm, std::uint64_t{input.edges.size()}, core::Reduce::sum);
  return summary;
}

bool is_hashed(PartitionKind kind) {
  return kind == PartitionKind::hash || kind == PartitionKind::blocks;
}

/// Some of the `arcs` of all ranks, for the choice of the partition. Local.
GraphInput sample_of_arcs(const core::Communicator& comm, std::span<const InputRows> input, std::uint64_t arcs) {
  const std::uint64_t gap = std::max<std::uint64_t>(1, arcs / (kSampledEdges * static_cast<unsigned>(comm.size())));
  core::CounterRandom random(0);
  GraphInput sample;
  for (const InputRows& rows : input) {
    for (std::uint64_t row = 0, end = 0, a = 0; row < rows.targets.size(); ++row) {
      for (end += rows.lengths[row]; a < end; a += 1 + random.below(2 * gap - 1))
        sample.edges.append({GlobalId{rows.sources[a]}, rows.targets[row]}, 1);
    }
  }
  return sample;
}

/// Collective.
bool all_weights_fit_floats(const core::Communicator& comm, const EdgeBlocks& edges) {
  return core::all_reduce_value(comm, edges.weights_fit_floats() ? 1 : 0, core::Reduce::min) == 1;
}

std::uint64_t count_edges(const BuildOptions& options, bool symmetric, std::uint64_t kept_input_edges,
                          std::uint64_t arcs, std::uint64_t loops) {
  if (options.multi_edges == MultiEdges::keep) return kept_input_edges;
  return symmetric ? (arcs - loops) / 2 + loops : arcs;
}

/// Undirected edges count both ways, so their arcs need no marks.
ArcLabel label_for(const BuildOptions& options) {
  const bool directions = options.needs.directions && options.directed && options.needs.path == MessagePath::both_ways;
  if (!directions) return ArcLabel::weight;
  return options.needs.weights ? ArcLabel::signed_weight : ArcLabel::direction;
}

/// Whether a few tables of some megabytes are of no concern.
bool has_ample_room() {
  return !core::detail::is_short_of_memory() && core::detail::has_room(std::uint64_t{1} << 30);
}

/// Gives the free part of the heap back. That of a rank with few arcs is not worth the page faults of its next use.
void trim_heap(std::uint64_t arcs) {
  if (arcs > std::uint64_t{1} << (has_ample_room() ? 22U : 17U)) malloc_trim(0);
}

/// Calls visit(edge, weight) for one of `gap` edges on average. Even gaps could fall in step with rows that a table has in
/// turns, such as an edge and its reverse. Local.
template <class Visit>
void visit_sample(const EdgeBlocks& edges, std::uint64_t gap, const Visit& visit) {
  core::CounterRandom random(0);
  for (EdgeBlocks::Position at; edges.visit_some(at, 1, visit);)
    edges.visit_some(at, random.below(2 * gap - 1), [](Edge, double) {});
}

/// Whether ids can be sorted as they are: tables by id, of 16 bytes an id together, are small beside the `arcs` of a
/// rank, and no narrow range of ids has many of them, which the sort would hold three times. On one rank the tables are also
/// small if all ids are vertices, as those of names are. Collective.
bool are_ids_dense(const DistributedGraph& graph, const GraphInput& input, std::uint64_t arcs) {
  constexpr std::uint64_t kRanges = 256, kFullestRange = 8, kSamples = 4096, kFewIds = std::uint64_t{1} << 22;
  const EdgeBlocks& edges = input.edges;
  const bool has_small_tables =
      graph.comm->size() == 1 && (input.names || graph.largest_id < kFewIds) && has_ample_room();
  if (graph.largest_id >= std::min(has_small_tables ? arcs : arcs / kArcsOfADenseId, kCompactIds / 2)) return false;
  std::array<std::uint64_t, kRanges> ends{};
  const auto count = [&](Edge edge, double) {
    for (const GlobalId id : {edge.source, edge.target}) ++ends[number(id) * kRanges / (graph.largest_id + 1)];
  };
  visit_sample(edges, edges.size() / kSamples + 1, count);
  core::all_reduce(*graph.comm, std::span<std::uint64_t>(ends), core::Reduce::sum);
  return std::ranges::max(ends) * kFullestRange <= std::accumulate(ends.begin(), ends.end(), std::uint64_t{0});
}

/// About the share of all arcs that lead to the largest hub. Collective.
double share_of_largest_hub(const core::Communicator& comm, const EdgeBlocks& edges, bool symmetric) {
  constexpr std::uint64_t kClasses = 256, kSamples = 16384;
  std::array<std::uint64_t, kClasses> targets{}; // by their hashes
  const std::uint64_t gap = edges.size() / kSamples + 1;
  const auto count = [&](Edge edge, double) {
    targets[core::mix64(number(edge.target)) % kClasses] += gap;
    targets[core::mix64(number(edge.source)) % kClasses] += symmetric ? gap : 0;
  };
  visit_sample(edges, gap, count);
  core::all_reduce(comm, std::span<std::uint64_t>(targets), core::Reduce::sum);
  return static_cast<double>(std::ranges::max(targets)) / std::accumulate(targets.begin(), targets.end(), 1.0);
}

/// Steps 1 to 3: consumes the input, and fills graph.index and the ids and uses of `ordinals`. Members are collective.
template <class Routed>
struct ArcGathering {
  GraphInput& input;
  ArcRules rules;
  MultiEdges repeats;
  std::uint64_t expected_arcs;
  DistributedGraph& graph;
  core::ThreadTeam& team;
  Ordinals ordinals{};
  std::uint64_t dropped_loops = 0; ///< of all ranks

  [[nodiscard]] SortedArcs sorted_arcs() {
    if constexpr (Compact<Routed>) {
      using Short = PieceSorter<Routed, ShortFormOf<Routed>>;
      if (are_ids_dense(graph, input, expected_arcs)) {
        const bool is_short = Short::holds(2 * rules.packing.bits);
        if (needs_disk(is_short ? sizeof(ShortFormOf<Routed>) : sizeof(Routed))) return sort_on_disk();
        return is_short ? sort_then_index<Short>() : sort_then_index<PieceSorter<Routed>>();
      }
    }
    return needs_disk(sizeof(Routed)) ? sort_on_disk() : index_then_sort();
  }

  /// Whether some rank lacks the room to sort arcs of so many bytes, and all can use the disk. Edges are freed as the arcs
  /// arrive. A rank may get more than its share of these, and no more vertices than there are ids. The arcs of a hub lie on
  /// one rank, whose sort holds them three times.
  [[nodiscard]] bool needs_disk(std::size_t arc_bytes) const {
    constexpr std::uint64_t kBytesOfAVertex = 21;
    const auto lacks_room = [&](double share_of_hub) {
      const auto of_hub =
          static_cast<std::uint64_t>(share_of_hub * static_cast<double>(expected_arcs) * graph.comm->size());
      const std::uint64_t arcs = std::max(expected_arcs + (graph.comm->size() == 1 ? 0 : expected_arcs / 4), of_hub);
      const std::uint64_t bytes =
          (arcs + 2 * of_hub) * arc_bytes + std::min(graph.largest_id, arcs / 2) * kBytesOfAVertex;
      const std::uint64_t freed = core::detail::is_short_of_memory() ? 0 : input.edges.size() * sizeof(PlainArc);
      const bool lacks =
          !core::detail::has_room(bytes - std::min(bytes, freed)) && bytes >= core::detail::bytes_for_a_part();
      return core::all_reduce_value(*graph.comm, lacks ? 1 : 0, core::Reduce::max) != 0;
    };
    if (!lacks_room(1) || !lacks_room(share_of_largest_hub(*graph.comm, input.edges, rules.symmetric))) return false;
    const bool can = core::agree(*graph.comm, [] { return core::detail::use_disk(); });
    return core::all_reduce_value(*graph.comm, can ? 1 : 0, core::Reduce::min) == 1;
  }

  /// In a symmetric graph each target is a source somewhere, and each source a target on its own rank.
  [[nodiscard]] bool indexes_targets() const { return !rules.symmetric || graph.comm->size() > 1; }

  [[nodiscard]] SortedArcs sort_on_disk() {
    SpilledArcs<Routed> spilled(rules, graph.index, indexes_targets(), team);
    route([&](int thread, std::span<const Routed> arcs) { spilled.add(thread, arcs); });
    core::agree(*graph.comm, [&] { spilled.finish(); });
    if (!rules.symmetric) announce_sources(graph);
    finish_index();
    const std::uint64_t tables = ordinals.ids.size() * kLeastBytesOfASlot;
    core::detail::require_room(*graph.comm, tables, tables, "building the graph");
    return core::agree(*graph.comm, [&] {
      SortedArcs sorted = spilled.sort(repeats, ordinals.ids);
      ordinals.uses = count_uses(sorted, ordinals.ids.size(), ordinals.ids, team);
      return sorted;
    });
  }

  [[nodiscard]] SortedArcs index_then_sort() {
    std::vector<core::UntouchedVector<Routed>> by_thread(static_cast<std::size_t>(team.size()));
    const std::size_t room = PieceSorter<SortableArc<Routed>>::room();
    for (const core::detail::OnlyReserving reserving; auto& routed : by_thread)
      routed.reserve(expected_arcs / by_thread.size() + room);
    const bool with_targets = indexes_targets();
    const bool indexes_at_once = team.size() == 1 && graph.index.is_shareable(); // while the arcs are in the cache
    route([&](int thread, std::span<const Routed> arcs) {
      core::UntouchedVector<Routed>& routed = by_thread[static_cast<std::size_t>(thread)];
      if (const std::size_t needed = routed.size() + arcs.size() + room; needed > routed.capacity())
        routed.reserve(2 * needed);
      routed.insert(routed.end(), arcs.begin(), arcs.end());
      if (indexes_at_once) index_ends(arcs, rules.packing, with_targets, graph.index);
    });
    if (!indexes_at_once) index_ends(by_thread, rules.packing, with_targets, team, graph.index);
    if (!rules.symmetric) announce_sources(graph);
    finish_index();
    SortedArcs sorted = sort_by_ordinals(std::move(by_thread), rules, repeats, graph.index, ordinals.ids, team);
    ordinals.uses =
        core::agree(*graph.comm, [&] { return count_uses(sorted, ordinals.ids.size(), ordinals.ids, team); });
    return sorted;
  }

  template <class Sorter>
  [[nodiscard]] SortedArcs sort_then_index() {
    std::vector<Sorter> sorters;
    for (const core::detail::OnlyReserving reserving; std::ssize(sorters) < team.size();)
      sorters.emplace_back(expected_arcs, 2 * rules.packing.bits, static_cast<std::size_t>(team.size()));
    route([&](int thread, std::span<const Routed> arcs) { sorters[static_cast<std::size_t>(thread)].add(arcs); });
    SortedArcs sorted = sort_by_ids(std::move(sorters), rules, repeats, graph.largest_id, team);
    const bool is_alone = core::all_reduce_value(*graph.comm, team.size(), core::Reduce::max) == 1;
    if (rules.symmetric && graph.comm->size() == 1)
      ordinals.uses = lengths_of_rows(sorted.rows, team);
    else if (rules.symmetric && is_alone && is_hashed(graph.partitioner.kind()))
      ordinals.uses = uses_from_owners(*graph.comm, graph.partitioner, sorted.rows);
    else
      ordinals.uses = core::agree(*graph.comm, [&] { return count_uses(sorted, graph.largest_id + 1, {}, team); });
    index_rows(sorted.rows, ordinals.uses, team, graph.index);
    if (!rules.symmetric) announce_sources(graph); // else each has a row
    finish_index();
    sorted.entries_are_ids = ordinals.ids.size() != ordinals.uses.size(); // else each id is its ordinal
    if (sorted.entries_are_ids) keep_rows_of(ordinals.ids, sorted.rows, ordinals.uses);
    return sorted;
  }

  void route(const TakeArcs<Routed>& take) {
    const core::detail::InPhase phase(core::detail::Phase::routing);
    core::detail::expect_work(input.edges.size());
    const std::size_t listed = input.vertices.size();
    // With ranges, most arcs of a sorted file stay where they were read.
    const bool shortens_keys =
        graph.network && graph.network->compress != Use::off && graph.partitioner.kind() != PartitionKind::range;
    ArcRouter<Routed>(*graph.comm, input, graph.partitioner, rules, team, take).run(shortens_keys);
    dropped_loops =
        core::all_reduce_value(*graph.comm, std::uint64_t{input.vertices.size() - listed}, core::Reduce::sum);
  }

  /// Adds the vertices that the input lists.
  void finish_index() {
    route_vertices(*graph.comm, input, graph.partitioner, graph.index);
    std::vector<GlobalId>().swap(input.vertices);
    ordinals.ids = core::agree(*graph.comm, [&] { return graph.index.finish(team); });
  }
};

/// Steps 4 to 6. Collective.
void lay_out(SortedArcs&& sorted, Ordinals ordinals, const BuildOptions& options, core::ThreadTeam& team,
             DistributedGraph& graph) {
  const core::Communicator& comm = *graph.comm;
  for (const Slot ordinal : graph.cut.arcs.entries) ++ordinals.uses[index(ordinal)];
  sorted.rows.finish();
  core::detail::make_room(sorted.rows.bytes() + ordinals.size() * sizeof(std::uint64_t) * 2); // the rows are copied
  assign_slots(sorted, options, team, ordinals, graph);
  std::vector<std::uint32_t> slot_of_id = slots_by_id(sorted, std::exchange(ordinals.ids, {}), graph);
  trim_heap(sorted.rows.entries.size()); // the next step takes most memory
  const ThreadRanges ranges = fill_in_arcs(std::move(sorted), std::move(slot_of_id), ordinals, team, graph);
  agree_on_mirrors(comm, ordinals, ranges, team, graph);
  if (comm.size() > 1 || !is_compact(options.needs)) fill_mirrors_of(graph.plan, graph.local_count);
  for (Slot& sender : graph.cut.arcs.entries) { // pieces count for degrees, and are not among the arcs for PUSH
    --ordinals.uses[index(sender)];
    sender = Slot{graph.slot_of_ordinal[index(sender)]};
  }
  if (!options.needs.has_push_arcs(graph.directed)) return;
  std::vector<std::uint32_t>& uses = ordinals.ordinal_of_slot;
  on_shares(team, uses.size(), [&](std::size_t begin, std::size_t end) {
    for (std::size_t slot = begin; slot < end; ++slot) uses[slot] = ordinals.uses[uses[slot]];
  });
  fill_arcs_from_slots(uses, team, graph);
}

/// All that follows the cut, but for out-edges and the number of edges. Collective.
void complete(SortedArcs&& sorted, Ordinals ordinals, const BuildOptions& options, core::ThreadTeam& team,
              DistributedGraph& graph) {
  std::uint64_t fingerprint = sorted.fingerprint;
  lay_out(std::move(sorted), std::move(ordinals), options, team, graph);
  if (options.needs.dense) trim_heap(graph.held_arcs());
  add_segments(options.needs, options.layout, team, graph, options.tile_side);
  on_shares(team, graph.local_count, [&](std::size_t begin, std::size_t end) {
    std::uint64_t sum = 0;
    for (std::size_t v = begin; v < end; ++v) sum += fingerprint_of_vertex(number(graph.slot_ids[v]));
    std::atomic_ref(fingerprint).fetch_add(sum, std::memory_order_relaxed);
  });
  std::array<std::uint64_t, 3> totals{graph.local_count, graph.held_arcs(), fingerprint};
  core::all_reduce(*graph.comm, std::span<std::uint64_t>(totals), core::Reduce::sum);
  graph.vertex_count = totals[0];
  graph.arc_count = totals[1];
  graph.fingerprint = totals[2];
  plan_exchange(graph);
  compact_if_asked(options.needs, team, graph);
}

/// The rows of a graph without a cut, as they were after step 3. Fills the ids and uses of `ordinals`. Local.
SortedArcs sorted_arcs_of(const DistributedGraph& whole, core::ThreadTeam& team, Ordinals& ordinals) {
  const std::span<const std::uint32_t> slots = whole.slot_of_ordinal;
  const std::vector<std::uint32_t> uses_of_slots = count_uses(whole, team);
  core::UntouchedVector<std::uint32_t> ordinal_of_slot(slots.size());
  ordinals.ids.resize(slots.size());
  ordinals.uses.resize(slots.size());
  SortedArcs sorted;
  Rows<std::uint32_t>& rows = sorted.rows;
  rows.offsets.assign(slots.size() + 1, 0);
  on_shares(team, slots.size(), [&](std::size_t begin, std::size_t end) {
    for (std::size_t o = begin; o < end; ++o) {
      ordinal_of_slot[slots[o]] = static_cast<std::uint32_t>(o);
      ordinals.ids[o] = number(whole.id_at(slots[o]));
      ordinals.uses[o] = uses_of_slots[slots[o]];
      if (slots[o] < whole.local_count) rows.offsets[o + 1] = whole.in_arcs.length(slots[o]);
    }
  });
  std::partial_sum(rows.offsets.begin(), rows.offsets.end(), rows.offsets.begin());
  rows.make_room(whole.in_arcs.weights);
  on_shares(team, slots.size(), [&](std::size_t begin, std::size_t end) {
    for (std::size_t o = begin; o < end; ++o) {
      if (rows.length(o) == 0) continue;
      std::ranges::transform(whole.in_arcs.row(slots[o]), &rows.entries[rows.offsets[o]],
                             [&](Slot sender) { return ordinal_of_slot[index(sender)]; });
      rows.weights.copy(rows.offsets[o], whole.in_arcs.weights, whole.in_arcs.start(slots[o]), rows.length(o));
    }
  });
  return sorted;
}

template <class Routed>
DistributedGraph build(const core::Communicator& comm, GraphInput&& input, const BuildOptions& options,
                       core::ThreadTeam& team, const InputSummary& summary) {
  const bool symmetric = !options.directed || options.needs.path == MessagePath::both_ways;
  const ArcLabel label = label_for(options);
  DistributedGraph graph;
  graph.comm = &comm;
  probe_network(graph, options.distribution.exchange, summary.edges);
  graph.partitioner = make_partitioner({comm, input, options, team, graph.spans_hosts, graph.reasons.partition});
  graph.directed = options.directed;
  graph.weighted = options.needs.weights || label == ArcLabel::direction;
  graph.signed_weights = label == ArcLabel::signed_weight;
  graph.largest_id = summary.largest_id;

  const std::uint64_t all_arcs = summary.edges * (symmetric ? 2 : 1);
  const std::uint64_t fair_share = all_arcs / static_cast<std::uint64_t>(comm.size());
  graph.index = IdIndex(graph.largest_id, 2 * fair_share + input.vertices.size() +
                                              input.contiguous_vertices / static_cast<std::uint64_t>(comm.size()));
  const ArcPacking packing{Compact<Routed> ? ordinal_bits(graph.largest_id + 1) : 0};
  ArcGathering<Routed> gathering{input,
                                 {symmetric, label, options.self_loops, packing},
                                 options.multi_edges,
                                 fair_share + fair_share / 16 + 64,
                                 graph,
                                 team};
  SortedArcs sorted = gathering.sorted_arcs();
  const std::uint64_t loops = core::all_reduce_value(comm, sorted.loops, core::Reduce::sum);
  cut_hubs(options, team, sorted, gathering.ordinals, graph);
  complete(std::move(sorted), std::move(gathering.ordinals), options, team, graph);
  if (options.needs.out_edges) fill_out_edges(graph, symmetric, team);
  graph.edge_count = count_edges(options, symmetric, summary.edges - gathering.dropped_loops, graph.arc_count, loops);
  trim_heap(fair_share);
  return graph;
}

} // namespace

DistributedGraph build_graph(const core::Communicator& comm, GraphInput&& input, const BuildOptions& wanted) {
  core::ThreadTeam team(1);
  return build_graph(comm, std::move(input), wanted, team);
}

DistributedGraph build_graph(const core::Communicator& comm, GraphInput&& input, const BuildOptions& wanted,
                             core::ThreadTeam& team) {
  const core::detail::InPhase phase(core::detail::Phase::building);
  const core::detail::FewerThreads fewer(team, kRoomForAThread);
  BuildOptions options = wanted;
  if (options.needs.weights)
    options.needs.weights = core::all_reduce_value(comm, input.edges.weighted() ? 1 : 0, core::Reduce::max) == 1;
  if (is_made_simple(options.needs, options)) {
    options.self_loops = SelfLoops::drop;
    options.multi_edges = MultiEdges::drop;
  }
  const InputSummary summary = summarise(comm, input);
  const bool compact = !detail::reaches(detail::Threshold::wide_arcs, summary.largest_id, kCompactIds);
  if (options.needs.weights || label_for(options) != ArcLabel::weight) {
    if (compact && (!options.needs.weights || all_weights_fit_floats(comm, input.edges)))
      return build<NarrowWeightedArc>(comm, std::move(input), options, team, summary);
    return compact ? build<WeightedArc>(comm, std::move(input), options, team, summary)
                   : build<WideWeightedArc>(comm, std::move(input), options, team, summary);
  }
  return compact ? build<PlainArc>(comm, std::move(input), options, team, summary)
                 : build<WideArc>(comm, std::move(input), options, team, summary);
}

std::optional<DistributedGraph> detail::cut_copy_of(DistributedGraph& whole, const BuildOptions& options,
                                                    core::ThreadTeam& team) {
  constexpr std::uint64_t kCopiesAtOnce = 4; // the sorted rows, the pieces on their way, and the new graph
  const core::Communicator& comm = *whole.comm;
  if (!may_be_cut(options, team, whole)) return std::nullopt;
  const bool fits = !core::detail::is_short_of_memory() && core::detail::has_room(kCopiesAtOnce * whole.bytes());
  if (core::all_reduce_value(comm, fits ? 1 : 0, core::Reduce::min) == 0) {
    whole.reasons.cut = "the memory limit leaves no room for a second copy of the graph";
    return std::nullopt;
  }
  const core::detail::InPhase phase(core::detail::Phase::building);
  DistributedGraph graph;
  graph.comm = &comm;
  graph.partitioner = whole.partitioner;
  graph.edge_count = whole.edge_count;
  graph.largest_id = whole.largest_id;
  graph.directed = whole.directed;
  graph.weighted = whole.weighted;
  graph.signed_weights = whole.signed_weights;
  graph.network = whole.network;
  graph.spans_hosts = whole.spans_hosts;
  graph.reasons = whole.reasons;
  Ordinals ordinals;
  SortedArcs sorted = core::agree(comm, [&] { return sorted_arcs_of(whole, team, ordinals); });
  cut_hubs(options, team, sorted, ordinals, graph);
  if (!graph.cut.any()) {
    whole.reasons.cut = graph.reasons.cut;
    return std::nullopt;
  }
  complete(std::move(sorted), std::move(ordinals), options, team, graph);
  graph.fingerprint = whole.fingerprint;
  return graph;
}

bool can_build_from_rows(const BuildOptions& options) {
  const bool by_id = is_hashed(options.partition) || options.partition == PartitionKind::modulo;
  return (by_id || options.partitioner) && !options.needs.out_edges && !core::detail::is_short_of_memory();
}

DistributedGraph build_from_rows(const core::Communicator& comm, std::span<const InputRows> input,
                                 const BuildOptions& options, core::ThreadTeam& team) {
  DistributedGraph graph;
  graph.comm = &comm;
  std::uint64_t arcs = 0;
  for (const InputRows& rows : input) arcs += rows.sources.size();
  arcs = core::all_reduce_value(comm, arcs, core::Reduce::sum);
  probe_network(graph, options.distribution.exchange, arcs);
  graph.partitioner = make_partitioner(
      {comm, sample_of_arcs(comm, input, arcs), options, team, graph.spans_hosts, graph.reasons.partition});
  graph.weighted = options.needs.weights;
  Ordinals ordinals;
  SortedArcs sorted = route_rows(input, team, ordinals, graph);
  cut_hubs(options, team, sorted, ordinals, graph);
  complete(std::move(sorted), std::move(ordinals), options, team, graph);
  graph.edge_count = graph.arc_count;
  return graph;
}

} // namespace pregel
