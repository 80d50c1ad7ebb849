#include "pregel/graph/vertex_cut.hpp"

#include <algorithm>
#include <utility>

#include "build_steps.hpp"
#include "collectives/routed_exchange.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"

namespace pregel {
namespace {

struct CutArc {
  VertexCut::Piece piece;
  std::uint64_t sender;
  double weight;
};
using CutArcs = std::vector<core::HugeVector<CutArc>>; // by the owner of the hub

/// Collective.
std::uint64_t threshold_of(const BuildOptions& options, int threads, const core::Communicator& comm,
                           std::uint64_t arcs) {
  constexpr std::uint64_t kHubsThatFillARank = 32; // a cut costs a barrier in each superstep
  if (const auto given = options.distribution.hub_threshold)
    return options.needs.hubs == HubSplit::by_block ? std::max<std::uint64_t>(*given, kBlockArcs) : *given;
  if (comm.size() == 1 && threads == 1) return Distribution::kNoCut;
  const std::uint64_t share =
      core::all_reduce_value(comm, arcs, core::Reduce::sum) / static_cast<unsigned>(comm.size());
  return std::max<std::uint64_t>(share / kHubsThatFillARank, kBlockArcs);
}

/// Divides the rows of this rank's hubs into pieces, and chooses their ranks.
class HubDealer {
 public:
  HubDealer(const Rows<std::uint32_t>& sorted, std::span<const std::uint64_t> ids, DistributedGraph& graph)
      : sorted_(sorted),
        ids_(ids),
        graph_(graph),
        dealt_(static_cast<std::size_t>(graph.comm->size())),
        next_holder_(static_cast<std::size_t>(graph.comm->rank())) {}

  /// Returns the arcs for this rank, and fills cut.awaited and cut.sending_ranks. Collective.
  [[nodiscard]] CutArcs deal(std::span<const std::uint32_t> hubs) {
    CutArcs received(dealt_.size());
    const auto produce = [&](auto&& push) {
      if (hubs.empty()) return false;
      deal_hub(hubs.front(), push);
      hubs = hubs.subspan(1);
      return true;
    };
    collectives::routed_exchange<CutArc>(*graph_.comm, produce, [&](int owner, std::span<const CutArc> arcs) {
      auto& list = received[static_cast<std::size_t>(owner)];
      list.insert(list.end(), arcs.begin(), arcs.end());
    });
    for (const auto& pieces : dealt_) graph_.cut.awaited.insert(graph_.cut.awaited.end(), pieces.begin(), pieces.end());
    return received;
  }

 private:
  template <class Push>
  void deal_hub(std::uint32_t hub, Push& push) {
    const std::span<const std::uint32_t> row = sorted_.row(hub);
    const std::vector<std::size_t> starts = block_starts(row);
    const bool by_sender = graph_.cut.split == HubSplit::by_sender;
    std::vector<std::size_t> arcs_from(dealt_.size());
    std::uint64_t pieces = 0;
    for (std::size_t a = 0; a < row.size(); ++a) {
      const auto owner = static_cast<std::size_t>(graph_.owner(GlobalId{ids_[row[a]]}));
      const bool begins_piece = by_sender ? arcs_from[owner] % kBlockArcs == 0 : a == starts[pieces];
      if (arcs_from[owner]++ == 0) ++graph_.cut.sending_ranks;
      if (begins_piece) next_holder_ = (next_holder_ + 1) % dealt_.size();
      const std::size_t holder = by_sender ? owner : next_holder_;
      if (begins_piece) dealt_[holder].push_back({GlobalId{ids_[hub]}, pieces++});
      push(static_cast<int>(holder),
           CutArc{dealt_[holder].back(), ids_[row[a]], sorted_.weights[sorted_.offsets[hub] + a]});
    }
  }

  const Rows<std::uint32_t>& sorted_;
  std::span<const std::uint64_t> ids_;
  DistributedGraph& graph_;
  std::vector<std::vector<VertexCut::Piece>> dealt_; // by the rank that holds them
  std::size_t next_holder_;
};

/// Empties the rows that are longer than `threshold`.
void remove_hub_arcs(Rows<std::uint32_t>& rows, std::uint64_t threshold) {
  const bool weighted = !rows.weights.empty();
  std::uint64_t kept = 0, begin = 0;
  for (std::size_t r = 1; r < rows.offsets.size(); ++r) {
    const std::uint64_t end = rows.offsets[r];
    for (std::uint64_t a = end - begin > threshold ? end : begin; a < end; ++a, ++kept) {
      rows.entries[kept] = rows.entries[a];
      if (weighted) rows.weights.set(kept, rows.weights[a]);
    }
    begin = std::exchange(rows.offsets[r], kept);
  }
  rows.entries.resize(kept);
  if (weighted) rows.weights.resize(kept);
}

/// The senders of the pieces get ordinals, and vertices of other ranks that send nothing here any more lose theirs.
void renew_ordinals(const CutArcs& received, Rows<std::uint32_t>& rows, std::vector<std::uint64_t>& ids,
                    DistributedGraph& graph) {
  std::vector<std::uint32_t> renewed(ids.size()); // at first: whether it sends
  for (const std::uint32_t sender : rows.entries) renewed[sender] = 1;
  graph.index = IdIndex(graph.largest_id, ids.size() + rows.entries.size());
  for (std::size_t o = 0; o < ids.size(); ++o)
    if (renewed[o] != 0 || graph.owner(GlobalId{ids[o]}) == graph.comm->rank()) graph.index.insert(ids[o]);
  for (const auto& list : received)
    for (const CutArc& arc : list) graph.index.insert(arc.sender);
  const std::vector<std::uint64_t> old_ids = std::exchange(ids, graph.index.finish());

  core::UntouchedVector<std::uint64_t> offsets;
  offsets.assign(ids.size() + 1, 0);
  for (std::size_t o = 0; o < old_ids.size(); ++o) {
    const std::optional<std::uint32_t> ordinal = graph.index.find(old_ids[o]);
    if (!ordinal) continue;
    renewed[o] = *ordinal;
    offsets[*ordinal + std::size_t{1}] = rows.length(o);
  }
  for (std::size_t o = 0; o < ids.size(); ++o) offsets[o + 1] += offsets[o];
  rows.offsets = std::move(offsets);
  for (std::uint32_t& sender : rows.entries) sender = renewed[sender];
}

void fill_pieces(const CutArcs& received, DistributedGraph& graph) {
  VertexCut& cut = graph.cut;
  std::size_t total = 0;
  for (const auto& list : received) total += list.size();
  cut.arcs.entries.reserve(total);
  if (graph.weighted) cut.arcs.weights.resize(total);
  for (const auto& list : received) {
    for (const CutArc& arc : list) {
      if (cut.held.empty() || cut.held.back() != arc.piece) {
        cut.held.push_back(arc.piece);
        cut.arcs.offsets.push_back(cut.arcs.entries.size());
      }
      if (graph.weighted) cut.arcs.weights.set(cut.arcs.entries.size(), arc.weight);
      cut.arcs.entries.push_back(Slot{graph.index.ordinal(arc.sender)});
    }
  }
  cut.arcs.offsets.push_back(total);
}

} // namespace

void cut_hubs(const BuildOptions& options, core::ThreadTeam& team, SortedArcs& arcs, Ordinals& ordinals,
              DistributedGraph& graph) {
  if (options.needs.hubs == HubSplit::whole || options.needs.out_edges) return;
  const core::Communicator& comm = *graph.comm;
  Rows<std::uint32_t>& sorted = arcs.rows;
  std::vector<std::uint64_t>& ids = ordinals.ids;
  const std::uint64_t threshold = threshold_of(options, team.size(), comm, sorted.entries.size());
  std::vector<std::uint32_t> hubs;
  for (std::uint32_t o = 0; o < ids.size(); ++o)
    if (sorted.length(o) > threshold) hubs.push_back(o);
  graph.cut.hub_count = core::all_reduce_value<std::uint64_t>(comm, hubs.size(), core::Reduce::sum);
  if (graph.cut.hub_count == 0) return;
  graph.cut.split = options.needs.hubs;
  if (std::exchange(arcs.entries_are_ids, false))
    for (std::uint32_t& sender : sorted.entries) sender = graph.index.ordinal(sender);
  const CutArcs received = HubDealer(sorted, ids, graph).deal(hubs);
  core::agree(comm, [&] {
    remove_hub_arcs(sorted, threshold);
    renew_ordinals(received, sorted, ids, graph);
    fill_pieces(received, graph);
    ordinals.uses = count_uses(arcs, ids.size(), ids, team);
  });
}

} // namespace pregel
