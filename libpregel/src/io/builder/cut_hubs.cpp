// Moves arcs from the rows of their targets to pieces on other ranks: all arcs of the vertices beyond the threshold, and
// between hosts those that boundary_cover.hpp chooses.
#include <algorithm>
#include <array>
#include <bit>
#include <functional>
#include <numeric>
#include <utility>

#include "boundary_cover.hpp"
#include "core/detail/threads/batches.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "exchange/network.hpp"
#include "io/builder/build_steps.hpp"
#include "io/builder/graph_plan.hpp"
#include "pregel/detail/graph/vertex_cut.hpp"
#include "pregel/graph/item_exchange.hpp"

namespace pregel {
namespace {

/// Pieces on their way to the rank that will hold them.
struct Pieces {
  struct Head {
    GlobalId hub;
    std::uint32_t number, length;
  };
  core::UntouchedVector<Head> heads;
  core::UntouchedVector<std::uint64_t> senders; ///< ids, piece after piece
  core::UntouchedVector<double> weights;        ///< likewise, if the graph has any
};

/// Pieces of equal length then follow each other, so that the processor predicts where a fold ends.
void order_by_length(Pieces& pieces) {
  constexpr std::uint32_t kLongest = 32; // that is told apart
  struct Place {
    std::size_t head = 0, arc = 0;
  };
  std::array<Place, kLongest + 1> places{};
  for (const Pieces::Head& head : pieces.heads) {
    Place& size = places[std::min(head.length, kLongest)];
    size = {size.head + 1, size.arc + head.length};
  }
  Place end;
  for (Place& place : places) place = std::exchange(end, {end.head + place.head, end.arc + place.arc});

  Pieces ordered;
  ordered.heads.resize(end.head);
  ordered.senders.resize(end.arc);
  ordered.weights.resize(pieces.weights.size());
  std::size_t from = 0;
  for (const Pieces::Head& head : pieces.heads) {
    Place& to = places[std::min(head.length, kLongest)];
    ordered.heads[to.head++] = head;
    std::copy_n(&pieces.senders[from], head.length, &ordered.senders[to.arc]);
    if (!pieces.weights.empty()) std::copy_n(&pieces.weights[from], head.length, &ordered.weights[to.arc]);
    to.arc += head.length;
    from += head.length;
  }
  pieces = std::move(ordered);
}

/// The most arcs of a vertex that is not cut. `arcs` are those of this rank. Collective.
std::uint64_t threshold_of(const BuildOptions& options, const core::Communicator& comm, std::uint64_t arcs) {
  constexpr std::uint64_t kHubsThatFillARank = 32; // a cut costs an exchange in each superstep
  if (const auto given = options.distribution.hub_threshold)
    return options.needs.hubs == HubSplit::by_block ? std::max<std::uint64_t>(*given, kBlockArcs) : *given;
  const std::uint64_t share =
      core::all_reduce_value(comm, arcs, core::Reduce::sum) / static_cast<unsigned>(comm.size());
  return std::max<std::uint64_t>(share / kHubsThatFillARank, kBlockArcs);
}

/// Collective.
template <class Entry>
bool has_longer_row(const core::Communicator& comm, const Rows<Entry>& rows, std::uint64_t threshold) {
  std::uint64_t longest = 0;
  for (std::size_t row = 0; row < rows.row_count(); ++row) longest = std::max(longest, rows.length(row));
  return core::all_reduce_value(comm, longest, core::Reduce::max) > threshold;
}

constexpr std::string_view kNoHubs = "no vertex has enough edges";

/// Takes arcs out of this rank's rows, and divides them into pieces. All members are local.
class RowCutter {
 public:
  RowCutter(Rows<std::uint32_t>& rows, Ordinals& ordinals, std::span<const int> owners, DistributedGraph& graph)
      : rows_(rows),
        ordinals_(ordinals),
        owners_(owners),
        graph_(graph),
        by_holder_(static_cast<std::size_t>(graph.comm->size())),
        last_row_from_(by_holder_.size(), kNoRow),
        next_holder_(static_cast<std::size_t>(graph.comm->rank())) {
    for (int owner = 0; graph.network && owner < graph.comm->size(); ++owner) {
      const Hosts& hosts = graph.network->hosts;
      gateways_.push_back(static_cast<std::size_t>(hosts.gateway(graph.comm->rank(), hosts.host_of(owner))));
    }
  }

  /// Empties the rows that are longer than `threshold`, and takes the arcs of the `moving` senders from the others.
  /// Returns the pieces for each rank. Adds to cut.hub_count and cut.sending_ranks.
  [[nodiscard]] std::vector<Pieces> cut(std::uint64_t threshold, std::span<const std::uint8_t> moving) && {
    std::uint64_t begin = 0;
    for (row_ = 0; row_ < rows_.row_count(); ++row_) {
      const std::uint64_t end = rows_.offsets[row_ + 1];
      pieces_of_row_ = 0;
      ranks_of_row_ = 0;
      if (end - begin > threshold)
        take_all(begin, end);
      else if (end != begin)
        take_some(begin, end, moving);
      rows_.offsets[row_ + 1] = kept_;
      if (pieces_of_row_ != 0) count_hub();
      begin = end;
    }
    rows_.entries.resize(kept_);
    if (graph_.weighted) rows_.weights.resize(kept_);
    name_senders();
    if (!moving.empty()) std::ranges::for_each(by_holder_, order_by_length);
    return std::move(by_holder_);
  }

 private:
  static constexpr std::size_t kNoRow = ~std::size_t{0};

  [[nodiscard]] std::size_t owner_of(std::uint32_t sender) const { return static_cast<std::size_t>(owners_[sender]); }

  /// Adds arcs of the row at hand to the pieces of one rank.
  void add_piece(std::size_t holder, std::span<const std::uint64_t> arcs) {
    Pieces& pieces = by_holder_[holder];
    pieces.heads.push_back({GlobalId{ordinals_.ids[row_]}, pieces_of_row_++, static_cast<std::uint32_t>(arcs.size())});
    for (const std::uint64_t a : arcs) pieces.senders.push_back(rows_.entries[a]);
    if (!graph_.weighted) return;
    for (const std::uint64_t a : arcs) pieces.weights.push_back(rows_.weights[a]);
  }

  /// Fills owners_of_taken_, and counts the different ones.
  void find_owners_of_taken() {
    owners_of_taken_.resize(taken_.size());
    std::ranges::transform(taken_, owners_of_taken_.begin(),
                           [&](std::uint64_t a) { return owner_of(rows_.entries[a]); });
    for (const std::size_t owner : owners_of_taken_)
      ranks_of_row_ += std::exchange(last_row_from_[owner], row_) != row_ ? 1U : 0U;
  }

  /// Makes pieces of taken_ where the order does not matter: a counting sort by holder_of(owner of the sender).
  template <class HolderOf>
  void deal_taken(HolderOf holder_of) {
    holders_.clear();
    for (const std::size_t owner : owners_of_taken_)
      if (places_[holder_of(owner)]++ == 0) holders_.push_back(holder_of(owner));
    std::size_t next = 0;
    for (const std::size_t holder : holders_) next += std::exchange(places_[holder], std::size_t{next});
    dealt_.resize(taken_.size());
    core::in_batches(
        0, taken_.size(), [&](std::size_t i) { return holder_of(owners_of_taken_[i]); },
        [&](std::size_t holder) { return places_[holder]++; },
        [&](std::size_t i, std::size_t place) { dealt_[place] = taken_[i]; });
    next = 0;
    for (const std::size_t holder : holders_) {
      for (const std::size_t end = std::exchange(places_[holder], 0); next < end;
           next = std::min(end, next + kBlockArcs))
        add_piece(holder, std::span(dealt_).subspan(next, std::min(kBlockArcs, end - next)));
    }
  }

  void take_all(std::uint64_t begin, std::uint64_t end) {
    const auto take = [&](std::uint64_t first, std::uint64_t last) {
      taken_.resize(last - first);
      std::iota(taken_.begin(), taken_.end(), first);
      find_owners_of_taken();
    };
    if (graph_.cut.split == HubSplit::by_sender) {
      const std::uint64_t at_a_time = 16 * kBlockArcs * by_holder_.size(); // bounds the buffers
      for (std::uint64_t first = begin; first < end; first += at_a_time) {
        take(first, std::min(end, first + at_a_time));
        deal_taken(std::identity());
      }
      return;
    }
    const std::vector<std::size_t> starts =
        block_starts(std::span<const std::uint32_t>(rows_.entries).first(end).subspan(begin));
    for (std::size_t block = 0; block + 1 < starts.size(); ++block) {
      next_holder_ = (next_holder_ + 1) % by_holder_.size();
      take(begin + starts[block], begin + starts[block + 1]);
      add_piece(next_holder_, taken_);
    }
  }

  /// One rank of the sender's host holds the piece, so that a partial result crosses once for each host.
  void take_some(std::uint64_t begin, std::uint64_t end, std::span<const std::uint8_t> moving) {
    std::uint32_t* const entries = rows_.entries.data();
    taken_.clear();
    staying_.clear();
    for (std::uint64_t first = begin; first < end; first += 64) { // without a branch, which could not be predicted
      const std::uint64_t count = std::min<std::uint64_t>(64, end - first);
      std::uint64_t bits = 0;
      for (std::uint64_t i = count; !moving.empty() && i-- > 0;) bits = 2 * bits + moving[entries[first + i]];
      staying_.push_back(~bits & ~std::uint64_t{0} >> (64 - count));
      for (; bits != 0; bits &= bits - 1) taken_.push_back(first + static_cast<unsigned>(std::countr_zero(bits)));
    }
    if (!taken_.empty()) {
      find_owners_of_taken();
      deal_taken([gateways = gateways_.data()](std::size_t owner) { return gateways[owner]; });
    }
    const bool weighted = graph_.weighted;
    std::uint64_t kept = kept_;
    for (std::size_t w = 0; w < staying_.size(); ++w) {
      for (std::uint64_t bits = staying_[w]; bits != 0; bits &= bits - 1, ++kept) {
        const std::uint64_t a = begin + 64 * w + static_cast<unsigned>(std::countr_zero(bits));
        entries[kept] = entries[a];
        if (weighted) rows_.weights.set(kept, rows_.weights[a]);
      }
    }
    kept_ = kept;
  }

  /// Until now the senders of the pieces are ordinals. A loop for each table lets its cache misses overlap.
  void name_senders() {
    for (Pieces& pieces : by_holder_) {
      core::in_batches(
          0, pieces.senders.size(), [&](std::size_t a) { return pieces.senders[a]; },
          [uses = ordinals_.uses.data()](std::size_t, std::uint64_t sender) { --uses[sender]; });
      for (std::uint64_t& sender : pieces.senders) sender = ordinals_.ids[sender];
    }
  }

  void count_hub() {
    constexpr std::size_t kAtATime = 32;
    const std::span<const std::uint32_t> row = rows_.row(row_);
    for (std::size_t first = 0; first < row.size() && ranks_of_row_ != 0; first += kAtATime) {
      core::in_batches(
          first, std::min(row.size(), first + kAtATime), [&](std::size_t a) { return owner_of(row[a]); },
          [&](std::size_t, std::size_t owner) {
            ranks_of_row_ -= std::exchange(last_row_from_[owner], kNoRow) == row_ ? 1U : 0U;
          });
    }
    graph_.cut.sending_ranks += ranks_of_row_;
    ++graph_.cut.hub_count;
  }

  Rows<std::uint32_t>& rows_;
  Ordinals& ordinals_;
  std::span<const int> owners_; // by ordinal
  DistributedGraph& graph_;
  std::vector<Pieces> by_holder_;
  std::vector<std::size_t> gateways_;      // by rank: this rank's gateway on its host
  std::vector<std::size_t> last_row_from_; // by rank: the last row that has lost an arc from it
  std::size_t next_holder_;                // of a block
  std::uint64_t kept_ = 0;                 // arcs that have stayed so far

  // Of the row at hand.
  std::size_t row_ = 0;
  std::uint32_t pieces_of_row_ = 0, ranks_of_row_ = 0;
  core::UntouchedVector<std::uint64_t> taken_, dealt_; // arcs; the same by holder
  core::UntouchedVector<std::uint64_t> staying_;       // a bit for each arc
  core::UntouchedVector<std::size_t> owners_of_taken_, holders_;
  std::vector<std::size_t> places_ = std::vector<std::size_t>(by_holder_.size()); // by holder, in dealt_; else 0
};

/// Sends and frees one member of each holder's pieces. Collective.
template <class T>
core::UntouchedVector<T> send_member(const DistributedGraph& graph, std::vector<Pieces>& by_holder,
                                     core::UntouchedVector<T> Pieces::*member, core::ExchangeCounts& counts) {
  std::vector<std::size_t> lengths(by_holder.size());
  std::ranges::transform(by_holder, lengths.begin(), [&](const Pieces& pieces) { return (pieces.*member).size(); });
  counts.set_blocks(lengths);
  core::UntouchedVector<T> all(counts.send_total);
  for (std::size_t holder = 0; holder < by_holder.size(); ++holder) {
    const core::UntouchedVector<T> some = std::move(by_holder[holder].*member);
    std::ranges::copy(some, all.data() + counts.send_offsets[holder]);
  }
  return ItemExchange(graph).exchange<T>(all, counts);
}

/// Returns the pieces for this rank, and fills cut.awaited and the offsets. Collective.
Pieces send_pieces(std::vector<Pieces> by_holder, DistributedGraph& graph) {
  VertexCut& cut = graph.cut;
  cut.awaited_offsets = {0};
  for (const Pieces& pieces : by_holder)
    cut.awaited_offsets.push_back(cut.awaited_offsets.back() + pieces.heads.size());
  cut.awaited.reserve(cut.awaited_offsets.back());
  for (const Pieces& pieces : by_holder)
    for (const Pieces::Head& head : pieces.heads) cut.awaited.push_back({head.hub, head.number});
  core::ExchangeCounts counts;
  Pieces held;
  held.heads = send_member(graph, by_holder, &Pieces::heads, counts);
  cut.held_offsets = counts.receive_offsets;
  cut.held_offsets.push_back(counts.receive_total);
  held.senders = send_member(graph, by_holder, &Pieces::senders, counts);
  if (graph.weighted) held.weights = send_member(graph, by_holder, &Pieces::weights, counts);
  return held;
}

/// The senders of the pieces get ordinals, and vertices of other ranks that send nothing here any more lose theirs.
void renew_ordinals(const Pieces& held, std::span<const int> owners, Rows<std::uint32_t>& rows, Ordinals& ordinals,
                    core::ThreadTeam& team, DistributedGraph& graph) {
  const Ordinals old = std::exchange(ordinals, {});
  core::UntouchedVector<std::uint32_t> staying(old.size() + 1);
  std::size_t count = 0;
  for (std::uint32_t o = 0; o < old.size(); ++o) {
    staying[count] = o;
    count += (old.uses[o] != 0 ? 1U : 0U) | (owners[o] == graph.comm->rank() ? 1U : 0U);
  }
  staying.resize(count);
  graph.index = IdIndex(graph.largest_id, old.size() + rows.entries.size());
  graph.index.insert_each(count, [&](std::size_t i) { return old.ids[staying[i]]; });
  graph.index.insert_each(held.senders.size(), [&](std::size_t a) { return held.senders[a]; });
  ordinals.ids = graph.index.finish();

  ordinals.uses.resize(ordinals.ids.size());
  core::UntouchedVector<std::uint32_t> renewed(old.size());
  core::UntouchedVector<std::uint64_t> offsets(ordinals.size() + 1, 0);
  for (const std::uint32_t o : staying) {
    renewed[o] = graph.index.ordinal(old.ids[o]);
    ordinals.uses[renewed[o]] = old.uses[o];
    offsets[renewed[o] + std::size_t{1}] = rows.length(o);
  }
  std::partial_sum(offsets.begin(), offsets.end(), offsets.begin());
  rows.offsets = std::move(offsets);
  on_shares(team, rows.entries.size(), [&](std::size_t begin, std::size_t end) {
    for (std::uint32_t& sender : std::span(rows.entries).first(end).subspan(begin)) sender = renewed[sender];
  });
}

void fill_pieces(const Pieces& held, DistributedGraph& graph) {
  VertexCut& cut = graph.cut;
  cut.held.reserve(held.heads.size());
  cut.arcs.offsets.reserve(held.heads.size() + 1);
  cut.arcs.offsets.push_back(0);
  for (const Pieces::Head& head : held.heads) {
    cut.held.push_back({head.hub, head.number});
    cut.arcs.offsets.push_back(cut.arcs.offsets.back() + head.length);
  }
  cut.arcs.entries.resize(held.senders.size());
  std::ranges::transform(held.senders, cut.arcs.entries.begin(),
                         [&](std::uint64_t id) { return Slot{graph.index.ordinal(id)}; });
  cut.arcs.weights.resize(held.weights.size());
  std::ranges::copy(held.weights, cut.arcs.weights.data<double>());
}

core::UntouchedVector<int> owners_of_ids(std::span<const std::uint64_t> ids, const Partitioner& partitioner) {
  core::UntouchedVector<int> owners(ids.size());
  std::array<GlobalId, 1024> some{};
  for (std::size_t first = 0; first < ids.size(); first += some.size()) {
    const std::size_t count = std::min(some.size(), ids.size() - first);
    std::ranges::transform(ids.subspan(first, count), some.begin(), [](std::uint64_t id) { return GlobalId{id}; });
    partitioner.find_owners(std::span(some).first(count), &owners[first]);
  }
  return owners;
}

} // namespace

bool may_be_cut(const BuildOptions& options, core::ThreadTeam& team, DistributedGraph& whole) {
  const detail::CutPlan plan =
      detail::plan_cut(options.needs, options.distribution, detail::site_of(whole, team.size()));
  whole.reasons.cut = plan.cuts_hubs ? kNoHubs : plan.reason;
  if (!plan.cuts_hubs || plan.spares_mirrors) return plan.spares_mirrors;
  return has_longer_row(*whole.comm, whole.in_arcs, threshold_of(options, *whole.comm, whole.held_arcs()));
}

void cut_hubs(const BuildOptions& options, core::ThreadTeam& team, SortedArcs& arcs, Ordinals& ordinals,
              DistributedGraph& graph) {
  const detail::CutPlan plan =
      detail::plan_cut(options.needs, options.distribution, detail::site_of(graph, team.size()));
  graph.reasons.cut = plan.reason;
  if (!plan.cuts_hubs) return;
  const core::Communicator& comm = *graph.comm;
  Rows<std::uint32_t>& rows = arcs.rows;
  const std::uint64_t threshold = threshold_of(options, comm, rows.entries.size());
  const bool has_hubs = has_longer_row(comm, rows, threshold);
  if (!has_hubs && !plan.spares_mirrors) {
    graph.reasons.cut = kNoHubs;
    return;
  }

  if (std::exchange(arcs.entries_are_ids, false)) {
    on_shares(team, rows.entries.size(), [&](std::size_t begin, std::size_t end) {
      for (std::size_t a = begin; a < end; ++a) rows.entries[a] = graph.index.ordinal(rows.entries[a]);
    });
  }
  const core::UntouchedVector<int> owners = owners_of_ids(ordinals.ids, graph.partitioner);
  std::vector<std::uint8_t> moving;
  if (plan.spares_mirrors) moving = senders_without_mirrors(graph, rows, ordinals, owners, threshold, team);
  if (!has_hubs && moving.empty()) {
    graph.reasons.cut = "there are no hubs, and a cut of the boundary would spare few messages";
    return;
  }

  graph.cut.split = options.needs.hubs;
  std::vector<Pieces> by_holder =
      core::agree(comm, [&] { return RowCutter(rows, ordinals, owners, graph).cut(threshold, moving); });
  graph.cut.hub_count = core::all_reduce_value(comm, graph.cut.hub_count, core::Reduce::sum);
  const Pieces held = send_pieces(std::move(by_holder), graph);
  core::agree(comm, [&] {
    renew_ordinals(held, owners, rows, ordinals, team, graph);
    fill_pieces(held, graph);
  });
}

} // namespace pregel
