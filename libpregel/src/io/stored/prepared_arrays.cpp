// A forged file must not cause a crash or a hang: what is read is checked before it is used as an index, and ranks
// agree on what they will send each other. The layouts of the arcs are compared by their counts, not arc by arc.
#include "prepared_arrays.hpp"

#include <algorithm>
#include <cmath>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "exchange/exchange_plan.hpp"
#include "graph/fingerprint.hpp"
#include "io/builder/build_steps.hpp"
#include "pregel/detail/io/stored/stored_graph.hpp"
#include "pregel/error.hpp"

namespace pregel {
namespace {

using core::checkpoint::Part;
using core::checkpoint::StoredPart;
using core::checkpoint::Table;

void require(bool holds, const char* why) {
  if (!holds) refuse_arrays(why);
}

/// Rows as lists.
template <class Entry>
Table table_of(const char* name, const Rows<Entry>& rows, SavedWeights saved) {
  std::vector<std::uint64_t> counts(rows.row_count());
  for (std::size_t r = 0; r < counts.size(); ++r) counts[r] = rows.length(r);
  Table table(name, counts.size());
  table.add_list<Entry>("entry", counts, std::span<const Entry>(rows.entries));
  core::detail::allow_on_disk(table.find("entry").data);
  if (saved == SavedWeights::none) return table;
  const auto add_weights = [&]<class Weight>(Weight) {
    core::UntouchedVector<Weight> weights(rows.weights.size());
    for (std::size_t a = 0; a < weights.size(); ++a) weights[a] = static_cast<Weight>(rows.weights[a]);
    table.add_list<Weight>("weight", std::move(counts), std::span<const Weight>(weights));
  };
  if (saved == SavedWeights::floats)
    add_weights(float{});
  else
    add_weights(double{});
  return table;
}

template <class T>
Table table_of(const char* name, const char* column, std::span<const T> cells) {
  Table table(name, cells.size());
  table.add<T>(column, cells);
  return table;
}

/// One weight an entry, in the type in which they were saved.
void read_weights(const StoredPart& part, const char* name, std::size_t entries, ArcWeights& weights) {
  const bool narrow = part.type(name, "weight") == core::checkpoint::element_type<float>();
  weights.choose(narrow);
  weights.resize(entries);
  const auto read = [&]<class Weight>(Weight) {
    core::UntouchedVector<Weight> cells(part.elements(name, "weight"));
    part.map_or_read(name, "weight", cells);
    require(cells.size() == entries, "as many weights as arcs");
    for (std::size_t a = 0; a < entries; ++a) {
      require(std::isfinite(cells[a]), "a weight is not finite");
      weights.set(a, static_cast<double>(cells[a]));
    }
  };
  if (narrow)
    read(float{});
  else
    read(double{});
}

/// The largest of `entries`, 0 if there are none; on all threads.
template <class T>
std::uint64_t largest_of(core::ThreadTeam& team, std::span<const T> entries) {
  constexpr std::size_t kBlock = 1 << 17;
  std::vector<std::uint64_t> largest(static_cast<std::size_t>(team.size()), 0);
  team.for_blocks(entries.size(), kBlock, [&](int thread, std::size_t begin, std::size_t end) {
    T most{};
    for (const T entry : entries.subspan(begin, end - begin)) most = std::max(most, entry);
    std::uint64_t& of_thread = largest[static_cast<std::size_t>(thread)];
    of_thread = std::max(of_thread, static_cast<std::uint64_t>(most));
  });
  return std::ranges::max(largest);
}

/// The rows of a table, whatever their entries are. `by_owner`: each thread has near what it will read.
template <class Entry>
Rows<Entry> read_rows(const StoredPart& part, const char* name, bool weighted, core::ThreadTeam& team,
                      bool by_owner = false) {
  const std::vector<std::uint64_t> counts = part.counts(name, "entry");
  const std::size_t entries = part.elements(name, "entry");
  Rows<Entry> rows;
  rows.offsets.resize(counts.size() + 1);
  rows.offsets[0] = 0;
  for (std::size_t r = 0; r < counts.size(); ++r) {
    require(counts[r] <= entries - rows.offsets[r], name);
    rows.offsets[r + 1] = rows.offsets[r] + counts[r];
  }
  require(rows.offsets.back() == entries, name);
  const core::detail::OnDiskIfShort on_disk;
  rows.entries.reserve(entries);
  std::vector<std::size_t> bounds = core::even_bounds(entries, team.size());
  if (by_owner) {
    const ThreadRanges ranges(rows.offsets, team.size());
    std::ranges::transform(ranges.bounds(), bounds.begin(), [&](std::uint32_t v) { return rows.offsets[v]; });
  }
  core::first_touch(team, rows.entries.data(), std::span<const std::size_t>(bounds));
  rows.entries.resize(entries);
  part.map_or_read(name, "entry", rows.entries);
  if (weighted) read_weights(part, name, entries, rows.weights);
  rows.finish();
  return rows;
}

/// The same for entries that must be below `limit`.
template <class Entry>
Rows<Entry> rows_from(const StoredPart& part, const char* name, std::size_t limit, bool weighted,
                      core::ThreadTeam& team, bool by_owner = false) {
  Rows<Entry> rows = read_rows<Entry>(part, name, weighted, team, by_owner);
  require(rows.entries.empty() || largest_of(team, std::span<const Entry>(rows.entries)) < limit, name);
  return rows;
}

/// Takes over the ids of the slots, and finds the slot of each id.
void index_slots(std::vector<GlobalId> slot_ids, DistributedGraph& graph) {
  graph.slot_ids = std::move(slot_ids);
  const std::span<const GlobalId> ids = graph.slot_ids;
  require(ids.empty() || number(std::ranges::max(ids)) <= graph.largest_id, "the largest id");
  graph.index = IdIndex(graph.largest_id, ids.size());
  for (const GlobalId id : ids) graph.index.insert(number(id));
  require(graph.index.finish().size() == ids.size(), "an id has several slots");
  graph.slot_of_ordinal.resize(ids.size());
  for (std::uint32_t s = 0; s < ids.size(); ++s) graph.slot_of_ordinal[graph.index.ordinal(number(ids[s]))] = s;
  for (const std::uint32_t slot : graph.slot_of_ordinal)
    if (slot < graph.local_count) graph.ascending.push_back(LocalId{slot});
}

/// The plan as far as it is this rank's affair.
void fill_plan(SavedSlots& saved, DistributedGraph& graph) {
  const auto offsets_of = [&](std::span<const std::uint64_t> counts, std::size_t total) {
    std::vector<std::size_t> offsets{0};
    for (const std::uint64_t count : counts) {
      require(count <= total - offsets.back(), "what ranks send each other");
      offsets.push_back(offsets.back() + count);
    }
    require(offsets.back() == total && offsets.size() == static_cast<std::size_t>(graph.comm->size()) + 1,
            "what ranks send each other");
    return offsets;
  };
  ExchangePlan& plan = graph.plan;
  plan.send_vertices = std::move(saved.sent_vertices);
  const std::span<const LocalId> sent = plan.send_vertices;
  require(sent.empty() || index(std::ranges::max(sent)) < graph.local_count, "a sent vertex");
  plan.send_offsets = offsets_of(saved.sent, sent.size());
  plan.receive_offsets = offsets_of(saved.received, graph.slot_count() - graph.local_count);
  fill_mirrors_of(plan, graph.local_count);
}

/// Every slot lies with the rank that owns its vertex.
void require_owners(const DistributedGraph& graph) {
  const auto belongs = [&](std::size_t slot, int rank) { return graph.owner(graph.slot_ids[slot]) == rank; };
  for (std::uint32_t v = 0; v < graph.local_count; ++v) require(belongs(v, graph.comm->rank()), "an owner");
  const std::vector<std::size_t>& offsets = graph.plan.receive_offsets;
  for (std::size_t p = 0; p + 1 < offsets.size(); ++p)
    for (std::size_t m = offsets[p]; m < offsets[p + 1]; ++m)
      require(belongs(graph.local_count + m, static_cast<int>(p)), "the owner of a mirror");
}

/// The runs of a tile cover its arcs, and these lead from its senders to the `targets` of its segment.
void require_tile(const ArcSegments& segments, std::size_t tile, std::uint32_t targets, core::ThreadTeam& team) {
  std::uint64_t arcs = 0, misfits = 0;
  for (const ArcSegments::Run run : segments.runs.row(tile)) {
    arcs += run.length;
    misfits += run.length == 0 || run.target >= targets ? 1 : 0;
  }
  require(misfits == 0 && arcs == segments.arcs.length(tile), "the runs of a tile");
  require(largest_of(team, segments.arcs.row(tile)) < segments.senders.length(tile), "the arcs of a tile");
}

/// The saved segments; none for a graph that was saved without, or for other threads or combiners.
ArcSegments segments_from(const StoredPart& part, const DistributedGraph& graph, const GraphNeeds& needs,
                          core::ThreadTeam& team) {
  ArcSegments segments;
  segments.bounds = segment_bounds(graph, team.size());
  segments.any_order = part.has("segments_in_any_order");
  if (!part.has("segment_bounds") || part.read<std::uint32_t>("segment_bounds", "vertex") != segments.bounds ||
      (segments.any_order && !needs.any_order))
    return {};
  segments.first_tile = part.read<std::uint64_t>("segment_tiles", "first");
  segments.senders = rows_from<Slot>(part, "segment_senders", graph.slot_count(), false, team);
  segments.runs = read_rows<ArcSegments::Run>(part, "segment_runs", false, team);
  segments.arcs = read_rows<ArcSegments::Arc>(part, "segment_arcs", graph.weighted, team);
  const std::vector<std::uint64_t>& first = segments.first_tile;
  require(first.size() == segments.bounds.size() && std::ranges::is_sorted(first), "the segments");
  for (const auto* const offsets : {&segments.senders.offsets, &segments.runs.offsets, &segments.arcs.offsets})
    require(offsets->size() - 1 == first.back(), "a row for each tile");
  for (std::size_t s = 0; s < first.size(); ++s)
    require(segments.arcs.offsets[first[s]] == graph.in_arcs.offsets[segments.bounds[s]], "the arcs of a segment");
  for (std::size_t s = 0; s < segments.count(); ++s) {
    for (std::size_t tile = first[s]; tile < first[s + 1]; ++tile) {
      require(segments.senders.length(tile) <= std::min(graph.slot_count(), ArcSegments::kTileSide),
              "the senders of a tile");
      require_tile(segments, tile, segments.bounds[s + 1] - segments.bounds[s], team);
    }
  }
  return segments;
}

} // namespace

void refuse_arrays(const std::string& why) {
  throw GraphError("the arrays of the prepared graph contradict each other: " + why);
}

std::vector<std::uint32_t> out_degrees_of(const DistributedGraph& graph) {
  std::vector<std::uint32_t> degrees(graph.local_count);
  for (std::size_t v = 0; v < degrees.size(); ++v) degrees[v] = graph.degree(v);
  return degrees;
}

void add_slot_tables(const DistributedGraph& graph, Part& part) {
  part.push_back(table_of<GlobalId>("slots", "id", graph.first_ids(graph.slot_count())));
  const ExchangePlan& plan = graph.plan;
  part.push_back(table_of("sent", "vertex", std::span<const LocalId>(plan.send_vertices)));
  std::vector<std::uint64_t> sent, received;
  for (std::size_t p = 0; p + 1 < plan.send_offsets.size(); ++p) {
    sent.push_back(plan.send_offsets[p + 1] - plan.send_offsets[p]);
    received.push_back(plan.receive_offsets[p + 1] - plan.receive_offsets[p]);
  }
  Table peers("peers", sent.size());
  peers.add<std::uint64_t>("sent", sent);
  peers.add<std::uint64_t>("received", received);
  part.push_back(std::move(peers));
}

Part arrays_of(const DistributedGraph& graph, const NameDirectory* names, SavedWeights weights) {
  const core::detail::OnDiskIfShort on_disk;
  Part part;
  add_slot_tables(graph, part);
  part.push_back(table_of<std::uint32_t>("vertices", "out_degree", out_degrees_of(graph)));
  part.push_back(table_of("in_arcs", graph.in_arcs, weights));
  part.push_back(table_of("arcs_from_slot", graph.arcs_from_slot, weights));
  if (graph.segments.built()) {
    part.push_back(table_of("segment_bounds", "vertex", std::span<const std::uint32_t>(graph.segments.bounds)));
    part.push_back(table_of("segment_tiles", "first", std::span<const std::uint64_t>(graph.segments.first_tile)));
    part.push_back(table_of("segment_runs", graph.segments.runs, SavedWeights::none));
    part.push_back(table_of("segment_senders", graph.segments.senders, SavedWeights::none));
    part.push_back(table_of("segment_arcs", graph.segments.arcs, weights));
    if (graph.segments.any_order) part.emplace_back("segments_in_any_order", 0).add<std::uint8_t>("none", {});
  }
  if (names != nullptr) part.push_back(save_names(*names));
  return part;
}

bool has_loops_or_repeats(const DistributedGraph& graph) {
  for (std::uint32_t v = 0; v < graph.local_count; ++v) {
    const std::span<const Slot> senders = graph.in_arcs.row(v);
    if (std::ranges::adjacent_find(senders) != senders.end() || std::ranges::find(senders, Slot{v}) != senders.end())
      return true;
  }
  return false;
}

std::uint64_t fingerprint_without_weights(const DistributedGraph& graph) {
  std::uint64_t sum = 0;
  for (std::uint32_t v = 0; v < graph.local_count; ++v) {
    const std::uint64_t target = fingerprint_of_vertex(number(graph.id_at(v)));
    sum += target;
    for (const Slot sender : graph.in_arcs.row(v))
      sum += fingerprint_of_arc(target, number(graph.id_at(index(sender))));
  }
  return sum;
}

void take_slots(SavedSlots saved, DistributedGraph& graph) {
  require(saved.out_degrees.size() <= saved.ids.size(), "more vertices than slots");
  graph.local_count = static_cast<std::uint32_t>(saved.out_degrees.size());
  graph.out_degrees.assign(saved.out_degrees.begin(), saved.out_degrees.end());
  index_slots(std::move(saved.ids), graph);
  fill_plan(saved, graph);
  require_owners(graph);
}

void read_arrays(const StoredPart& part, const GraphNeeds& needs, ArcLayout layout, core::ThreadTeam& team,
                 DistributedGraph& graph) {
  take_slots({part.read<GlobalId>("slots", "id"), part.read<std::uint32_t>("vertices", "out_degree"),
              part.read<LocalId>("sent", "vertex"), part.read<std::uint64_t>("peers", "sent"),
              part.read<std::uint64_t>("peers", "received")},
             graph);
  graph.in_arcs = rows_from<Slot>(part, "in_arcs", graph.slot_count(), needs.weights, team, true);
  require(graph.in_arcs.offsets.size() == graph.local_count + std::size_t{1}, "a row for each vertex");
  if (needs.has_push_arcs(graph.directed)) {
    graph.arcs_from_slot = rows_from<LocalId>(part, "arcs_from_slot", graph.local_count, needs.weights, team);
    require(graph.arcs_from_slot.offsets.size() == graph.slot_count() + std::size_t{1}, "a row for each slot");
  }
  add_segments(needs, layout, team, graph, ArcSegments::kTileSide,
               [&] { return segments_from(part, graph, needs, team); });
  if (needs.out_edges) fill_out_edges(graph, true, team);
  compact_if_asked(needs, team, graph);
}

std::vector<GlobalId> owned_vertices(const StoredPart& part) {
  std::vector<GlobalId> ids = part.read<GlobalId>("slots", "id");
  ids.resize(std::min<std::size_t>(ids.size(), part.elements("vertices", "out_degree")));
  return ids;
}

void agree_on_exchange(DistributedGraph& graph) {
  const core::Communicator& comm = *graph.comm;
  std::vector<std::size_t> counts;
  const std::vector<std::size_t>&sent = graph.plan.send_offsets, &received = graph.plan.receive_offsets;
  for (std::size_t p = 0; p + 1 < sent.size(); ++p) counts.push_back(received[p + 1] - received[p]);
  core::ExchangeCounts exchange; // as when the plan was made: each rank asks for the messages of its mirrors
  exchange.update(comm, counts);
  core::agree(comm, [&] {
    for (std::size_t p = 0; p + 1 < sent.size(); ++p)
      require(exchange.receive_counts[p] == sent[p + 1] - sent[p], "what ranks send each other");
  });
  graph.plan.fits_int = exchange.fits_int;
  graph.plan.mirrors_everywhere = exchange.grand_total;
}

void append_edges(const StoredPart& part, GraphInput& input) {
  core::ThreadTeam alone(1);
  const bool weighted = input.edges.weighted();
  const std::vector<GlobalId> ids = part.read<GlobalId>("slots", "id");
  const Rows<Slot> arcs = rows_from<Slot>(part, "in_arcs", ids.size(), weighted, alone);
  require(arcs.offsets.size() <= ids.size() + 1, "more vertices than slots");
  for (std::size_t v = 0; v + 1 < arcs.offsets.size(); ++v) {
    input.vertices.push_back(ids[v]);
    for (std::uint64_t a = arcs.offsets[v]; a < arcs.offsets[v + 1]; ++a) {
      const GlobalId source = ids[index(arcs.entries[a])];
      if (!*input.directed && source > ids[v]) continue; // the other end has it, too
      input.edges.append({source, ids[v]}, weighted ? arcs.weights[a] : 1.0);
    }
  }
}

} // namespace pregel
