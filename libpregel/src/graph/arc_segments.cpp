#include "pregel/graph/arc_segments.hpp"

#include <algorithm>
#include <bit>
#include <limits>
#include <numeric>
#include <span>
#include <utility>

#include "build_steps.hpp"
#include "core/threads/batches.hpp"
#include "radix_sort.hpp"

namespace pregel {
namespace {

/// The order in which senders are dealt to tiles.
struct SenderOrder {
  std::vector<std::uint32_t> slots;  ///< in this order
  std::vector<std::uint32_t> places; ///< by slot
  bool is_by_id;                     ///< as rows are, which then fall into runs as they are
};

SenderOrder order_by_id(const DistributedGraph& graph) {
  return {graph.slot_of_ordinal, inverse_of(graph.slot_of_ordinal), true};
}

/// The slots of each owner have hubs first: the first of all owners, then the second, and so on.
SenderOrder order_hubs_first(const DistributedGraph& graph) {
  std::vector<PlainArc> keys;
  keys.reserve(graph.slot_count());
  const auto add_slots = [&](std::uint64_t count) {
    for (std::uint64_t i = 0; i < count; ++i) keys.push_back({i << 32 | keys.size()});
  };
  add_slots(graph.local_count);
  const std::vector<std::size_t>& mirrors = graph.plan.receive_offsets;
  for (std::size_t peer = 0; peer + 1 < mirrors.size(); ++peer) add_slots(mirrors[peer + 1] - mirrors[peer]);
  radix_sort(keys, 64, 32);
  std::vector<std::uint32_t> slots(keys.size());
  std::ranges::transform(keys, slots.begin(), [](PlainArc key) { return static_cast<std::uint32_t>(key.key); });
  std::vector<std::uint32_t> places = inverse_of(slots);
  return {std::move(slots), std::move(places), false};
}

/// Makes one segment after the other: scan(), append_tiles(), write().
class SegmentWriter {
 public:
  SegmentWriter(const DistributedGraph& graph, const SenderOrder& order, std::uint32_t tile_side)
      : graph_(graph), order_(order), shift_(static_cast<unsigned>(std::countr_zero(tile_side))) {}

  /// Finds the senders and the runs of the arcs to vertices begin .. end-1.
  void scan(std::uint32_t begin, std::uint32_t end) {
    const Rows<Slot>& in = graph_.in_arcs;
    first_arc_ = in.offsets[begin];
    number_senders(std::span(in.entries).subspan(first_arc_, in.offsets[end] - first_arc_));
    tiles_ = (senders_.size() + side() - 1) / side();
    groups_.assign(tiles_ * kLengths, {});
    runs_.clear();
    for (std::size_t v = begin; v < end; ++v) {
      if (!order_.is_by_id) group_by_tile(std::span(numbers_).subspan(in.offsets[v] - first_arc_, in.length(v)));
      const std::uint32_t* const row_end = numbers_.data() + (in.offsets[v + 1] - first_arc_);
      for (const std::uint32_t* arc = row_end - in.length(v); arc != row_end;) {
        const auto in_other_tile = [&](std::uint32_t sender) { return (sender ^ *arc) >= side(); };
        const auto length = static_cast<std::uint16_t>(
            std::find_if(arc, arc + std::min(row_end - arc, kLongestRun), in_other_tile) - arc);
        runs_.push_back({static_cast<std::uint16_t>(v - begin), length});
        group_of(*arc, length).add(length);
        arc += length;
      }
    }
  }

  /// Makes room for the scanned segment at the end of `segments`. One writer at a time.
  void append_tiles(ArcSegments& segments) {
    first_sender_ = segments.senders.offsets.back();
    Group next{segments.runs.offsets.back(), first_arc_};
    for (std::size_t tile = 0; tile < tiles_; ++tile) {
      for (Group& group : std::span(groups_).subspan(tile * kLengths, kLengths))
        group = std::exchange(next, {next.runs + group.runs, next.arcs + group.arcs});
      segments.senders.offsets.push_back(first_sender_ + std::min(senders_.size(), (tile + 1) * side()));
      segments.runs.offsets.push_back(next.runs);
      segments.arcs.offsets.push_back(next.arcs);
    }
    segments.first_tile.push_back(segments.first_tile.back() + tiles_);
    segments.senders.make_room({});
    segments.runs.make_room({});
  }

  /// Fills that room.
  void write(ArcSegments& segments) {
    std::ranges::transform(senders_, segments.senders.entries.data() + first_sender_,
                           [&](std::uint64_t place) { return Slot{order_.slots[place]}; });
    const auto in_tile = [mask = side() - 1](std::uint32_t sender) {
      return static_cast<ArcSegments::Arc>(sender & mask);
    };
    std::size_t a = 0;
    for (const ArcSegments::Run run : runs_) {
      Group& place = group_of(numbers_[a], run.length);
      segments.runs.entries[place.runs] = run;
      std::transform(&numbers_[a], &numbers_[a] + run.length, &segments.arcs.entries[place.arcs], in_tile);
      segments.arcs.weights.copy(place.arcs, graph_.in_arcs.weights, first_arc_ + a, run.length);
      place.add(run.length);
      a += run.length;
    }
  }

 private:
  static constexpr std::size_t kLengths = 64; // that are told apart; longer runs keep their order
  static constexpr std::ptrdiff_t kLongestRun = std::numeric_limits<std::uint16_t>::max();

  /// The runs of one length in one tile: how much they hold, and after append_tiles() where the next one goes.
  struct Group {
    std::uint64_t runs = 0, arcs = 0;
    void add(std::size_t length) {
      ++runs;
      arcs += length;
    }
  };

  [[nodiscard]] std::uint32_t side() const noexcept { return std::uint32_t{1} << shift_; }
  /// Long runs come first, so that the rest of a run that was too long follows its beginning.
  [[nodiscard]] Group& group_of(std::uint32_t sender, std::size_t length) {
    return groups_[(sender >> shift_) * kLengths + kLengths - std::min(length, kLengths)];
  }

  /// Fills senders_ and numbers_.
  void number_senders(std::span<const Slot> arcs) {
    numbers_.clear(); // nothing is copied when it grows
    numbers_.resize(arcs.size());
    for (std::size_t a = 0; a < arcs.size(); ++a) {
      __builtin_prefetch(&order_.places[index(arcs[std::min(a + core::kPrefetchDistance, arcs.size() - 1)])]);
      numbers_[a] = order_.places[index(arcs[a])];
    }
    IdIndex senders(graph_.slot_count(), 8 * arcs.size()); // a bitmap, unless it would be nearly empty
    senders.insert_each(numbers_.size(), [all = numbers_.data()](std::size_t a) { return all[a]; });
    senders_ = senders.finish();
    for (std::uint32_t& sender : numbers_) sender = senders.ordinal(sender);
  }

  /// A counting sort of one row of numbers_.
  void group_by_tile(std::span<std::uint32_t> row) {
    if (row.size() < 2 || tiles_ < 2) return;
    if (8 * row.size() < tiles_) return std::sort(row.begin(), row.end());
    next_of_tile_.assign(tiles_, 0);
    row_.assign(row.begin(), row.end());
    for (const std::uint32_t sender : row_) ++next_of_tile_[sender >> shift_];
    std::exclusive_scan(next_of_tile_.begin(), next_of_tile_.end(), next_of_tile_.begin(), std::size_t{0});
    for (const std::uint32_t sender : row_) row[next_of_tile_[sender >> shift_]++] = sender;
  }

  const DistributedGraph& graph_;
  const SenderOrder& order_;
  unsigned shift_;
  std::uint64_t first_arc_ = 0, first_sender_ = 0;
  std::size_t tiles_ = 0;
  std::vector<std::uint64_t> senders_;           // their places in the order, ascending
  core::UntouchedVector<std::uint32_t> numbers_; // by arc: the place of its sender in senders_
  core::HugeVector<ArcSegments::Run> runs_;      // in the order of the rows
  std::vector<Group> groups_;
  std::vector<std::uint32_t> row_; // for group_by_tile()
  std::vector<std::size_t> next_of_tile_;
};

/// Makes the tiles for segments.bounds, a segment on each thread at a time. Unless the segments are forced, gives up
/// and returns false if the first ones, which have the hubs, have too few arcs for each sender.
bool write_segments(const DistributedGraph& graph, std::uint32_t tile_side, core::ThreadTeam& team,
                    ArcSegments& segments) {
  constexpr std::size_t kArcsThatPayForASender = 3;
  const SenderOrder order = segments.any_order ? order_hubs_first(graph) : order_by_id(graph);
  std::vector<SegmentWriter> writers(static_cast<std::size_t>(team.size()), {graph, order, tile_side});
  for (std::size_t first = 0; first < segments.count(); first += writers.size()) {
    const std::size_t count = std::min(writers.size(), segments.count() - first);
    team.run([&](int thread) {
      if (const auto t = static_cast<std::size_t>(thread); t < count)
        writers[t].scan(segments.bounds[first + t], segments.bounds[first + t + 1]);
    });
    for (std::size_t t = 0; t < count; ++t) writers[t].append_tiles(segments);
    const bool pays = segments.arcs.offsets.back() >= kArcsThatPayForASender * segments.senders.offsets.back();
    if (first == 0 && !pays && !segments.forced) return false;
    team.run([&](int thread) {
      if (const auto t = static_cast<std::size_t>(thread); t < count) writers[t].write(segments);
    });
  }
  return true;
}

} // namespace

bool wants_segments(const GraphNeeds& needs, ArcLayout layout, std::size_t slots) {
  if (!needs.dense || layout == ArcLayout::rows) return false;
  return layout == ArcLayout::segments || slots > ArcSegments::kFewSlots;
}

// A segment is the work of one thread, so it ends when it has half a thread's arcs; one and two threads have the same
// bounds. These are multiples of 64, so that no two threads write the same word of a bitmap.
std::vector<std::uint32_t> segment_bounds(const Rows<Slot>& in_arcs, int threads, std::uint32_t tile_side) {
  constexpr std::size_t kStep = 64;
  const std::size_t vertices = in_arcs.offsets.size() - 1;
  const std::uint64_t enough_arcs = in_arcs.entries.size() / (2 * static_cast<std::uint64_t>(std::max(threads, 2)));
  std::vector<std::uint32_t> bounds{0};
  for (std::size_t v = kStep; v < vertices; v += kStep) {
    if (v - bounds.back() >= tile_side || in_arcs.offsets[v] - in_arcs.offsets[bounds.back()] > enough_arcs)
      bounds.push_back(static_cast<std::uint32_t>(v));
  }
  bounds.push_back(static_cast<std::uint32_t>(vertices));
  return bounds;
}

ArcSegments divide_arcs(const DistributedGraph& graph, const GraphNeeds& needs, ArcLayout layout,
                        core::ThreadTeam& team, std::uint32_t tile_side) {
  const Rows<Slot>& in = graph.in_arcs;
  tile_side = std::bit_floor(std::clamp(tile_side, 1U, ArcSegments::kTileSide));
  ArcSegments segments;
  segments.forced = layout == ArcLayout::segments;
  segments.any_order = needs.any_order && !graph.weighted; // weights would have to be reordered too
  segments.bounds = segment_bounds(in, team.size(), tile_side);
  segments.first_tile.push_back(0);
  for (auto* const offsets : {&segments.senders.offsets, &segments.runs.offsets, &segments.arcs.offsets})
    offsets->push_back(0);
  segments.arcs.entries.resize(in.entries.size());
  segments.arcs.weights.choose(in.weights.narrow());
  segments.arcs.weights.resize(in.weights.size());
  segments.senders.entries.reserve(in.entries.size()); // pages that stay unused cost nothing
  segments.runs.entries.reserve(in.entries.size());
  if (!write_segments(graph, tile_side, team, segments)) return {};
  segments.senders.entries.shrink_to_fit();
  segments.runs.entries.shrink_to_fit();
  return segments;
}

} // namespace pregel
