#include "stored_layout.hpp"

#include <algorithm>
#include <array>
#include <numeric>
#include <span>

#include <nlohmann/json.hpp>

#include "core/detail/clock.hpp"
#include "core/detail/files/checksum.hpp"
#include "core/detail/threads/huge_vector.hpp"
#include "core/detail/threads/memory_budget.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "exchange/network.hpp"
#include "graph/cells.hpp"
#include "graph/partition/description.hpp"
#include "io/builder/build_steps.hpp"
#include "io/stored/stored_versions.hpp"
#include "prepared_arrays.hpp"
#include "stored_cut.hpp"

namespace pregel {
namespace {

using core::checkpoint::Part;
using core::checkpoint::require_table;
using core::checkpoint::Table;

std::uint64_t layout_checksum(const DistributedGraph& graph) {
  using core::checkpoint::checksum_of;
  const std::vector<GlobalId> ids = graph.first_ids(graph.slot_count());
  return std::uint64_t{checksum_of(std::as_bytes(std::span(ids)))} << 32U |
         checksum_of(std::as_bytes(std::span(graph.plan.send_vertices)));
}

template <class T>
std::vector<T> column_copy(const Part& part, const char* table, const char* column) {
  const std::span<const T> cells = require_table(part, table).column<T>(column);
  return {cells.begin(), cells.end()};
}

/// For ids that are few beside the arcs: one access to a table takes a third of the time of the index.
template <class Id>
void find_senders_by_table(std::span<const Id> sources, core::ThreadTeam& team, DistributedGraph& graph) {
  const std::uint64_t beyond = graph.largest_id + 1;
  const std::uint32_t none = graph.slot_count();
  core::HugeVector<std::uint32_t> slots(beyond + 1, none);
  for (std::uint32_t slot = 0; slot < none; ++slot) slots[std::min(number(graph.slot_ids[slot]), beyond)] = slot;
  slots[beyond] = none;
  team.for_blocks(sources.size(), std::size_t{1} << 16U, [&](int, std::size_t begin, std::size_t end) {
    std::uint32_t largest = 0;
    for (std::size_t a = begin; a < end; ++a) {
      const std::uint32_t slot = slots[std::min<std::uint64_t>(sources[a], beyond)];
      largest = std::max(largest, slot);
      graph.in_arcs.entries[a] = Slot{slot};
    }
    if (largest == none) refuse_arrays("a sender has no slot");
  });
}

template <class Id>
void find_senders(std::span<const Id> sources, core::ThreadTeam& team, DistributedGraph& graph) {
  constexpr std::size_t kAtATime = 2048;
  {
    const core::detail::OnDiskIfShort on_disk;
    graph.in_arcs.entries.resize(sources.size());
  }
  if (graph.largest_id < sources.size() / 4) return find_senders_by_table(sources, team, graph);
  team.for_blocks(sources.size(), kAtATime, [&](int, std::size_t begin, std::size_t end) {
    std::array<std::uint64_t, kAtATime> ids;
    std::array<std::uint32_t, kAtATime> ordinals;
    const std::size_t count = end - begin;
    std::ranges::copy(sources.subspan(begin, count), ids.begin());
    graph.index.find_all(std::span(ids).first(count), graph.slot_count(), ordinals.data());
    if (std::ranges::max(std::span(ordinals).first(count)) == graph.slot_count()) refuse_arrays("a sender has no slot");
    for (std::size_t i = 0; i < count; ++i) graph.in_arcs.entries[begin + i] = Slot{graph.slot_of_ordinal[ordinals[i]]};
  });
}

void restore_arcs(const Table& vertices, core::ThreadTeam& team, DistributedGraph& graph) {
  Rows<Slot>& arcs = graph.in_arcs;
  const std::span<const std::uint64_t> counts = vertices.counts("sources");
  arcs.offsets.assign(counts.size() + 1, 0);
  std::partial_sum(counts.begin(), counts.end(), arcs.offsets.begin() + 1);
  if (vertices.find("sources").type.bytes == sizeof(std::uint32_t))
    find_senders(vertices.column<std::uint32_t>("sources"), team, graph);
  else
    find_senders(vertices.column<std::uint64_t>("sources"), team, graph);
  if (!graph.weighted) return;
  const std::span<const double> weights = vertices.column<double>("weights");
  if (weights.size() != arcs.entries.size()) refuse_arrays("as many weights as arcs");
  const core::detail::OnDiskIfShort on_disk;
  arcs.weights.choose(std::ranges::all_of(weights, ArcWeights::fits_float));
  arcs.weights.resize(weights.size());
  for (std::size_t a = 0; a < weights.size(); ++a) arcs.weights.set(a, weights[a]);
}

/// The members of `graph` that describe the whole are set. Local.
void restore_part(const Part& part, const GraphNeeds& needs, const Placement& placement, core::ThreadTeam& team,
                  DistributedGraph& graph) {
  if (graph.cut.any()) read_cut_tables(part, static_cast<std::size_t>(graph.comm->size()), graph.cut);
  std::vector<std::uint32_t> degrees = column_copy<std::uint32_t>(part, "vertices", "out_degree");
  degrees.resize(degrees.size() - graph.cut.held.size());
  take_slots(
      {column_copy<GlobalId>(part, "slots", "id"), std::move(degrees), column_copy<LocalId>(part, "sent", "vertex"),
       column_copy<std::uint64_t>(part, "peers", "sent"), column_copy<std::uint64_t>(part, "peers", "received")},
      graph);
  restore_arcs(require_table(part, "vertices"), team, graph);
  if (graph.cut.any()) move_pieces_to_cut(graph);
  if (needs.has_push_arcs(graph.directed)) fill_arcs_from_slots(count_uses(graph, team), team, graph);
  add_segments(needs, placement.layout, team, graph);
  if (needs.out_edges) fill_out_edges(graph, true, team);
  compact_if_asked(needs, team, graph);
}

/// Listed vertices belong to the ranks that have them. Collective.
Partitioner stored_partitioner(const core::Communicator& comm, const nlohmann::json& partition, const Part& part,
                               const DistributedGraph* kept) {
  if (std::optional<Partitioner> described = described_partitioner(partition, comm.size())) return *described;
  const std::vector<GlobalId> ids = core::agree(comm, [&] {
    if (kept != nullptr) return kept->first_ids(kept->local_count);
    const std::span<const GlobalId> cells = cells_of<GlobalId>(require_table(part, "vertices"), "id");
    const Table* const held = core::checkpoint::find_table(part, "held");
    const std::size_t pieces = held != nullptr ? std::min<std::size_t>(held->rows(), cells.size()) : 0;
    return std::vector<GlobalId>(cells.begin(), cells.end() - static_cast<std::ptrdiff_t>(pieces));
  });
  return Partitioner::listed(comm, parse_partition_kind(partition.at("kind").get<std::string>()), ids,
                             std::vector<int>(ids.size(), comm.rank()));
}

HubSplit split_in(const nlohmann::json& layout) {
  if (!layout.contains("cut")) return HubSplit::whole;
  return layout.at("cut") == "by_block" ? HubSplit::by_block : HubSplit::by_sender;
}

bool fits_here(int ranks, const nlohmann::json& description, const GraphNeeds& needs, const Placement& placement) {
  const nlohmann::json layout = description.value("layout", nlohmann::json::object());
  const std::uint32_t version = layout.value("version", 0U);
  if (version == 0 || version > kStoredLayout.version || std::ssize(layout.at("checksums")) != ranks) return false;
  if (needs.hubs != HubSplit::whole && placement.distribution.asks_for_cut()) return false;
  if (split_in(layout) != HubSplit::whole &&
      (split_in(layout) != needs.hubs || needs.out_edges || placement.distribution.hub_threshold))
    return false;
  if (needs.out_edges && description.at("directed").get<bool>() && needs.path != MessagePath::both_ways) return false;
  const nlohmann::json& partition = layout.at("partition");
  if (placement.partitioner) return placement.partitioner == described_partitioner(partition, ranks);
  const PartitionKind kind = parse_partition_kind(partition.at("kind").get<std::string>());
  if (partition.contains("lost") || kind == PartitionKind::file) return false;
  return can_result_in(placement.kind, kind);
}

} // namespace

void add_layout(const DistributedGraph& graph, Part& part, nlohmann::json& description) {
  core::agree(*graph.comm, [&] {
    const core::detail::OnDiskIfShort on_disk;
    std::vector<std::uint32_t> degrees = out_degrees_of(graph);
    degrees.resize(degrees.size() + graph.cut.held.size());
    part.front().add<std::uint32_t>("out_degree", degrees);
    add_slot_tables(graph, part);
    if (graph.cut.any()) add_cut_tables(graph.cut, part);
  });
  description["layout"] = {{"version", graph.cut.any() ? kStoredLayout.version : 1U},
                           {"partition", describe_partitioner(graph.partitioner)},
                           {"largest_id", graph.largest_id},
                           {"checksums", core::all_gather(*graph.comm, layout_checksum(graph))}};
  if (graph.cut.any()) description["layout"]["cut"] = graph.cut.split == HubSplit::by_block ? "by_block" : "by_sender";
}

bool layout_fits(const core::Communicator& comm, const nlohmann::json& description, const GraphNeeds& needs,
                 const Placement& placement) {
  bool fits = false;
  try {
    fits = !core::detail::is_short_of_memory() && fits_here(comm.size(), description, needs, placement);
  } catch (const std::exception&) { // the graph does not depend on its layout
    fits = false;
  }
  return core::all_reduce_value(comm, fits ? 1 : 0, core::Reduce::min) == 1;
}

bool is_stored_part(const DistributedGraph& graph, int rank, const nlohmann::json& description) {
  return graph.comm != nullptr && description.at("fingerprint") == graph.fingerprint &&
         graph.cut.split == split_in(description.at("layout")) &&
         description.at("layout").at("checksums").at(static_cast<std::size_t>(rank)) == layout_checksum(graph);
}

LoadedGraph restore_layout(const core::Communicator& comm, const std::vector<Part>& parts,
                           const nlohmann::json& description, const GraphNeeds& needs, const Placement& placement,
                           core::ThreadTeam& team, DistributedGraph* kept) {
  const core::Stopwatch watch;
  const nlohmann::json& layout = description.at("layout");
  core::agree(comm, [&] {
    if (parts.size() != 1) refuse_arrays("a part for each rank");
  });
  LoadedGraph loaded = described_graph(comm, parts, description);
  const Partitioner partitioner = stored_partitioner(comm, layout.at("partition"), parts.front(), kept);
  DistributedGraph& graph = loaded.graph;
  if (kept != nullptr) graph = std::exchange(*kept, {});
  graph.comm = &comm;
  graph.partitioner = partitioner;
  core::agree(comm, [&] {
    if (kept != nullptr) return;
    graph.vertex_count = description.at("vertices").get<std::uint64_t>();
    graph.edge_count = description.at("edges").get<std::uint64_t>();
    graph.arc_count = description.at("arcs").get<std::uint64_t>();
    graph.largest_id = layout.at("largest_id").get<std::uint64_t>();
    graph.fingerprint = description.at("fingerprint").get<std::uint64_t>();
    graph.directed = description.at("directed").get<bool>();
    graph.weighted = description.at("weighted").get<bool>();
    graph.signed_weights = description.at("signed_weights").get<bool>();
    graph.cut.split = split_in(layout);
    graph.reasons.partition = graph.reasons.cut = "as the checkpoint has it";
    restore_part(parts.front(), needs, placement, team, graph);
    if (!is_stored_part(graph, comm.rank(), description)) refuse_arrays("the checksum of the layout");
  });
  agree_on_exchange(graph);
  explore_network(graph, placement.distribution.exchange);
  loaded.seconds = core::all_reduce_value(comm, watch.seconds(), core::Reduce::max);
  return loaded;
}

} // namespace pregel
