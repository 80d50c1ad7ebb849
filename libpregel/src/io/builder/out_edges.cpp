#include <algorithm>
#include <bit>
#include <numeric>
#include <span>

#include "build_steps.hpp"
#include "core/mpi/collectives.hpp"
#include "exchange/row_delivery.hpp"

namespace pregel {
namespace {

/// What leaves a vertex is what enters it.
void copy_in_arcs(DistributedGraph& graph, core::ThreadTeam& team) {
  Rows<GlobalId>& rows = graph.out_edges;
  rows.offsets = graph.in_arcs.offsets;
  const core::detail::OnDiskIfShort on_disk;
  rows.make_room(graph.in_arcs.weights);
  on_shares(team, rows.entries.size(), [&](std::size_t begin, std::size_t end) {
    for (std::size_t a = begin; a < end; ++a) rows.entries[a] = graph.slot_ids[index(graph.in_arcs.entries[a])];
    rows.weights.copy(begin, graph.in_arcs.weights, begin, end - begin);
  });
}

/// Divides the vertices of each rank into `passes` ranges of ids with about as many out-edges, and returns the pass of
/// each slot. Collective.
std::vector<std::uint32_t> passes_of_slots(const DistributedGraph& graph, std::size_t passes) {
  const std::uint64_t arcs_of_a_pass = graph.out_edges.offsets.back() / passes + 1;
  std::vector<std::uint64_t> firsts; // the first id of each pass but the first
  std::uint64_t arcs = 0;
  graph.for_each_ascending([&](LocalId v) {
    arcs += graph.degree(index(v));
    firsts.resize(arcs / arcs_of_a_pass, number(graph.id_of(v)));
  });
  firsts.resize(passes - 1, number(kNoVertex));
  const std::vector<std::uint64_t> all = core::all_gather_varying<std::uint64_t>(*graph.comm, firsts);

  std::vector<std::uint32_t> pass_of_slot(graph.slot_ids.size());
  std::ranges::transform(graph.slot_ids, pass_of_slot.begin(), [&](GlobalId id) {
    const auto of_owner =
        std::span(all).subspan(static_cast<std::size_t>(graph.owner(id)) * firsts.size(), firsts.size());
    return static_cast<std::uint32_t>(std::ranges::upper_bound(of_owner, number(id)) - of_owner.begin());
  });
  return pass_of_slot;
}

/// Each arc goes to the owner of its source, in as many passes as the memory limit requires. Repeats of an edge come from
/// one row, and keep their order by weight.
void transpose_in_arcs(DistributedGraph& graph, core::ThreadTeam& team) {
  constexpr std::size_t kArcsOfAPiece = 1024;
  const Rows<Slot>& arcs = graph.in_arcs;
  Rows<GlobalId>& rows = graph.out_edges;
  rows.offsets.assign(graph.local_count + std::size_t{1}, 0);
  for (std::size_t v = 0; v < graph.local_count; ++v) rows.offsets[v + 1] = rows.offsets[v] + graph.degree(v);
  // An arc is held in its row, in a bucket, and on several ranks also as it has arrived.
  const std::uint64_t bytes =
      rows.offsets.back() * ((graph.weighted ? 16U : 8U) + (graph.comm->size() > 1 ? 44U : 20U));
  core::detail::make_room(bytes);
  {
    const core::detail::OnDiskIfShort on_disk;
    rows.entries.resize(rows.offsets.back());
    if (graph.weighted) rows.weights.resize(rows.offsets.back());
  }
  const std::size_t passes = core::all_reduce_value<std::uint64_t>(
      *graph.comm, 1 + bytes / core::detail::bytes_for_a_part(), core::Reduce::max);
  const auto pass_of_slot = passes > 1 ? passes_of_slots(graph, passes) : std::vector<std::uint32_t>();
  std::uint32_t pass = 0;

  const auto make = [&](std::size_t piece, std::vector<AddressedRow>& made) {
    const std::size_t begin = piece * kArcsOfAPiece, end = std::min(begin + kArcsOfAPiece, arcs.entries.size());
    const std::size_t before = made.size();
    made.resize(before + end - begin);
    AddressedRow* const first = made.data() + before;
    for (std::size_t a = begin; a < end; ++a) first[a - begin].vertex = graph.slot_ids[index(arcs.entries[a])];
    auto v = static_cast<std::size_t>(std::ranges::upper_bound(arcs.offsets, begin) - arcs.offsets.begin()) - 1;
    for (std::size_t a = begin; a < end; ++v) {
      for (const std::size_t last = std::min<std::size_t>(arcs.offsets[v + 1], end); a < last; ++a)
        first[a - begin].neighbor = graph.slot_ids[v];
    }
    for (std::size_t a = begin; graph.weighted && a < end; ++a)
      first[a - begin].cells = std::bit_cast<std::uint64_t>(arcs.weights[a]);
    if (passes == 1) return;
    std::size_t kept = 0;
    for (std::size_t a = begin; a < end; ++a)
      if (pass_of_slot[index(arcs.entries[a])] == pass) first[kept++] = first[a - begin];
    made.resize(before + kept);
  };
  const auto take = [&](int, LocalId v, std::span<const SortItem> edges) {
    for (std::uint64_t e = rows.offsets[index(v)]; const SortItem& edge : edges) {
      if (graph.weighted) rows.weights.set(e, std::bit_cast<double>(edge.payload));
      rows.entries[e++] = GlobalId{edge.word};
    }
  };
  const std::size_t pieces = (arcs.entries.size() + kArcsOfAPiece - 1) / kArcsOfAPiece;
  for (; pass < passes; ++pass) deliver_rows(graph, pieces, RowCells(graph.weighted ? 1 : 0), make, take, team);
}

} // namespace

void fill_out_edges(DistributedGraph& graph, bool symmetric, core::ThreadTeam& team) {
  if (symmetric)
    copy_in_arcs(graph, team);
  else
    transpose_in_arcs(graph, team);
  graph.out_edges.finish();
}

} // namespace pregel
