#include <algorithm>
#include <bit>
#include <limits>
#include <numeric>
#include <span>
#include <type_traits>
#include <utility>

#include "build_steps.hpp"
#include "core/detail/threads/batches.hpp"
#include "core/threads/interruption.hpp"
#include "io/builder/graph_plan.hpp"
#include "pregel/detail/graph/arc_segments.hpp"
#include "sender_numbers.hpp"

namespace pregel {
namespace {

constexpr std::uint32_t kWordBits = SenderNumbers::kWordBits;

/// The order in which senders are dealt to tiles. A sender has a bit in a bitmap, whose words are taken in this order.
struct SenderOrder {
  std::vector<std::uint32_t> words;
  std::span<const std::uint32_t> slot_of_bit = {}; ///< empty where a sender's bit is its slot
  std::vector<std::uint32_t> bit_of_slot = {};     ///< likewise
};

std::uint32_t words_before(std::size_t bit) {
  return static_cast<std::uint32_t>((bit + kWordBits - 1) / kWordBits);
}

SenderOrder order_by_id(const DistributedGraph& graph) {
  std::vector<std::uint32_t> words(words_before(graph.slot_count()));
  std::iota(words.begin(), words.end(), 0U);
  std::vector<std::uint32_t> ordinals = core::lookup_table<std::uint32_t>(graph.slot_count());
  for (std::uint32_t o = 0; o < ordinals.size(); ++o) ordinals[graph.slot_of_ordinal[o]] = o;
  return {std::move(words), graph.slot_of_ordinal, std::move(ordinals)};
}

/// The slots of each owner have hubs first: the first word of all owners, then the second, and so on. So have
/// lost vertices, which are fewer, and take their turn as much less often.
SenderOrder order_hubs_first(const DistributedGraph& graph) {
  struct Words {
    std::uint32_t next, end, period = 1;
  };
  std::vector<Words> owners{{0, words_before(graph.local_count - graph.lost_count)}};
  for (const std::size_t mirrors : graph.plan.receive_offsets)
    owners.push_back({owners.back().end, words_before(graph.local_count + mirrors)});
  if (graph.lost_count != 0) owners[1].period = graph.local_count / graph.lost_count;
  SenderOrder order;
  for (std::uint64_t turn = 0; order.words.size() < words_before(graph.slot_count()); ++turn) {
    std::erase_if(owners, [](const Words& owner) { return owner.next == owner.end; });
    for (Words& owner : owners)
      if (turn % owner.period == 0) order.words.push_back(owner.next++);
  }
  return order;
}

/// Makes one segment after the other: scan(), append_tiles(), write(). Together they are a counting sort of the arcs by
/// tile and length of their run, which keeps the order within a run.
class SegmentWriter {
 public:
  SegmentWriter(const DistributedGraph& graph, const SenderOrder& order, std::uint32_t tile_side)
      : in_(graph.in_arcs), order_(order), shift_(static_cast<unsigned>(std::countr_zero(tile_side))) {}

  /// Finds the senders and the runs of the arcs to vertices begin .. end-1.
  void scan(std::uint32_t begin, std::uint32_t end) {
    begin_ = begin;
    end_ = end;
    const std::span<const SenderBit> bits = bits_of_arcs();
    senders_ = numbering_.assign(bits, order_.words);
    tiles_ = (senders_.size() + side() - 1) / side();
    groups_.assign(tiles_ * kLengths, {});
    by_tile_.assign(tiles_, 0);
    runs_.clear();
    make_room(numbers_, bits.size());
    std::uint32_t* numbers = numbers_.data();
    std::vector<std::uint32_t> reached(tiles_ + 1); // the tiles of one row
    for (std::uint32_t v = begin; v < end; ++v) {
      const auto row = bits.subspan(in_.offsets[v] - in_.offsets[begin], in_.length(v));
      numbering_.look_up(row, numbers);
      for (const std::uint32_t tile : count_by_tile({numbers, row.size()}, reached))
        count_run({tile, static_cast<std::uint32_t>(std::exchange(by_tile_[tile], 0))});
      numbers += row.size();
    }
  }

  /// Makes room for the scanned segment at the end of `segments`. One writer at a time.
  void append_tiles(ArcSegments& segments) {
    first_sender_ = segments.senders.offsets.back();
    Group next{segments.runs.offsets.back(), in_.offsets[begin_]};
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
    std::ranges::transform(senders_, segments.senders.entries.data() + first_sender_, [this](SenderBit bit) {
      return order_.slot_of_bit.empty() ? bit : Slot{order_.slot_of_bit[index(bit)]};
    });
    const WholeRun* run = runs_.data();
    const std::uint32_t* numbers = numbers_.data();
    for (std::uint32_t v = begin_; v < end_; ++v) {
      for (std::uint64_t left = in_.length(v); left != 0; left -= run++->length) write_run(v, *run, segments);
      in_.weights.visit([&](auto weights) { write_arcs(v, {numbers, in_.length(v)}, weights, segments.arcs); });
      numbers += in_.length(v);
    }
  }

 private:
  static constexpr std::size_t kLengths = 64; // that are told apart; longer runs keep their order
  static constexpr std::uint64_t kLongestRun = std::numeric_limits<std::uint16_t>::max();

  /// All arcs of a tile to one vertex.
  struct WholeRun {
    std::uint32_t tile, length;
  };
  /// The runs of one length in one tile: how much they hold, and after append_tiles() where the next one goes.
  struct Group {
    std::uint64_t runs = 0, arcs = 0;
  };

  [[nodiscard]] std::uint32_t side() const noexcept { return std::uint32_t{1} << shift_; }
  /// Long runs come first.
  [[nodiscard]] Group& group_of(WholeRun run) {
    return groups_[run.tile * kLengths + kLengths - std::min<std::size_t>(run.length, kLengths)];
  }
  template <class T>
  static void make_room(core::UntouchedVector<T>& numbers, std::size_t count) {
    numbers.clear(); // nothing is copied when it grows
    numbers.resize(count);
  }

  /// The bit of the sender of each arc of the segment.
  [[nodiscard]] std::span<const SenderBit> bits_of_arcs() {
    const auto arcs = std::span(in_.entries).subspan(in_.offsets[begin_], in_.offsets[end_] - in_.offsets[begin_]);
    if (order_.bit_of_slot.empty()) return arcs;
    make_room(bits_, arcs.size());
    const std::uint32_t* const bit_of = order_.bit_of_slot.data();
    for (std::size_t a = 0; a < arcs.size(); ++a) {
      __builtin_prefetch(bit_of + index(arcs[std::min(a + core::kPrefetchDistance, arcs.size() - 1)]));
      bits_[a] = SenderBit{bit_of[index(arcs[a])]};
    }
    return {bits_.data(), arcs.size()};
  }

  void count_run(WholeRun run) {
    runs_.push_back(run);
    Group& group = group_of(run);
    group.runs += run.length <= kLongestRun ? 1 : (run.length + kLongestRun - 1) / kLongestRun;
    group.arcs += run.length;
  }

  /// Counts the arcs of a row in by_tile_. Returns the tiles that have some, in `reached`.
  [[nodiscard]] std::span<const std::uint32_t> count_by_tile(std::span<const std::uint32_t> row,
                                                             std::span<std::uint32_t> reached) {
    std::uint64_t* const counts = by_tile_.data();
    const auto tile_of = [row, shift = shift_](std::size_t a) { return row[a] >> shift; };
    std::size_t found = 0;
    if (row.size() > tiles_) {
      core::in_batches(0, row.size(), tile_of, [=](std::size_t, std::uint32_t tile) { ++counts[tile]; });
      for (std::uint32_t tile = 0; tile < tiles_; found += counts[tile++] != 0 ? 1U : 0U) reached[found] = tile;
    } else {
      for (std::size_t a = 0; a < row.size(); ++a) {
        const std::uint32_t tile = reached[found] = tile_of(a);
        found += counts[tile]++ == 0 ? 1U : 0U;
      }
    }
    return reached.first(found);
  }

  /// Notes in by_tile_ where its arcs go.
  void write_run(std::uint32_t v, WholeRun run, ArcSegments& segments) {
    Group& place = group_of(run);
    by_tile_[run.tile] = std::exchange(place.arcs, place.arcs + run.length);
    const auto append = [&](std::uint64_t length) {
      segments.runs.entries[place.runs++] = {static_cast<std::uint16_t>(v - begin_),
                                             static_cast<std::uint16_t>(length)};
    };
    std::uint64_t left = run.length;
    for (; left > kLongestRun; left -= kLongestRun) [[unlikely]] append(kLongestRun);
    append(left);
  }
  /// `weights` are those of the rows, as ArcWeights::visit() gives them.
  template <class Weights>
  void write_arcs([[maybe_unused]] std::uint32_t v, std::span<const std::uint32_t> row,
                  [[maybe_unused]] Weights weights, Rows<ArcSegments::Arc>& arcs) {
    core::in_batches(
        0, row.size(), [row, shift = shift_](std::size_t i) { return row[i] >> shift; },
        [next = by_tile_.data()](std::size_t tile) { return next[tile]++; },
        [&, row, entries = arcs.entries.data(), mask = side() - 1](std::size_t i, std::uint64_t place) {
          entries[place] = static_cast<ArcSegments::Arc>(row[i] & mask);
          if constexpr (std::is_pointer_v<Weights>) arcs.weights.set(place, weights[in_.offsets[v] + i]);
        });
  }

  const Rows<Slot>& in_;
  const SenderOrder& order_;
  unsigned shift_;
  std::uint32_t begin_ = 0, end_ = 0; // the segment's vertices
  std::uint64_t first_sender_ = 0;
  std::size_t tiles_ = 0;
  SenderNumbers numbering_;
  std::span<const SenderBit> senders_;           // their bits, by number
  core::UntouchedVector<SenderBit> bits_;        // by arc, unless they are the slots
  core::UntouchedVector<std::uint32_t> numbers_; // by arc: its sender's number
  core::HugeVector<WholeRun> runs_;              // in the order of the rows
  std::vector<Group> groups_;
  std::vector<std::uint64_t> by_tile_; // for one row: scan() counts its arcs, write() has the place of the next
};

/// Whether the tiles so far, which lead to so many `targets`, are faster than rows. Where the senders far outnumber the targets,
/// rows miss the cache at each arc. A random graph with 1.4 arcs for each sender then takes 0.63 of their time. Such tiles have
/// nearly a sender and a run for each of the graph's `arcs`, and need room for them.
bool have_enough_arcs(const ArcSegments& segments, std::uint64_t targets, std::uint64_t arcs) {
  constexpr double kArcsOfANearSender = 3, kArcsOfAFarSender = 1.2;
  constexpr std::uint64_t kFarSendersOfATarget = 4, kBytesOfAFarArc = 20;
  const std::uint64_t senders = segments.senders.offsets.back();
  const bool are_far = senders >= kFarSendersOfATarget * targets && core::detail::has_room(arcs * kBytesOfAFarArc);
  const double least = are_far ? kArcsOfAFarSender : kArcsOfANearSender;
  return static_cast<double>(segments.arcs.offsets.back()) >= least * static_cast<double>(senders);
}

/// Makes the tiles for segments.bounds, a segment on each thread at a time. Unless the segments are forced, gives up
/// and returns false if the first ones, which have the hubs, have too few arcs for each sender.
bool write_segments(const DistributedGraph& graph, std::uint32_t tile_side, core::ThreadTeam& team,
                    ArcSegments& segments) {
  const SenderOrder order = segments.any_order ? order_hubs_first(graph) : order_by_id(graph);
  std::vector<SegmentWriter> writers(static_cast<std::size_t>(team.size()), {graph, order, tile_side});
  for (std::size_t first = 0; first < segments.count(); first += writers.size()) {
    core::interruption_point();
    const std::size_t count = std::min(writers.size(), segments.count() - first);
    team.run([&](int thread) {
      if (const auto t = static_cast<std::size_t>(thread); t < count)
        writers[t].scan(segments.bounds[first + t], segments.bounds[first + t + 1]);
    });
    for (std::size_t t = 0; t < count; ++t) writers[t].append_tiles(segments);
    if (first == 0 && !segments.forced &&
        !have_enough_arcs(segments, segments.bounds[count], graph.in_arcs.entries.size()))
      return false;
    team.run([&](int thread) {
      if (const auto t = static_cast<std::size_t>(thread); t < count) writers[t].write(segments);
    });
  }
  return true;
}

} // namespace

// A segment is the work of one thread, so it ends when it has half a thread's arcs; one and two threads have the same
// bounds. These are multiples of 64, so that no two threads write the same word of a bitmap.
// Lost vertices begin a segment, and have one for each thread at least.
std::vector<std::uint32_t> segment_bounds(const DistributedGraph& graph, int threads, std::uint32_t tile_side) {
  constexpr std::uint32_t kStep = 64;
  const auto& offsets = graph.in_arcs.offsets;
  std::vector<std::uint32_t> bounds{0};
  const auto divide_up_to = [&](std::uint32_t end, std::uint64_t enough_arcs) {
    for (std::size_t v = std::size_t{bounds.back()} + kStep; v < end; v += kStep) {
      if (v - bounds.back() >= tile_side || offsets[v] - offsets[bounds.back()] > enough_arcs)
        bounds.push_back(static_cast<std::uint32_t>(v));
    }
    bounds.push_back(end);
  };
  const std::uint32_t survivors = (graph.local_count - graph.lost_count) / kStep * kStep;
  const auto shares = static_cast<unsigned>(threads);
  const bool has_both = graph.lost_count != 0 && survivors != 0;
  divide_up_to(has_both ? survivors : graph.local_count, offsets.back() / (2 * std::max(shares, 2U)));
  if (has_both) divide_up_to(graph.local_count, (offsets.back() - offsets[survivors]) / shares);
  return bounds;
}

/// With the automatic layout, returns no segments where they would not pay, or where memory is short.
static ArcSegments divide_arcs(const DistributedGraph& graph, const GraphNeeds& needs, ArcLayout layout,
                               core::ThreadTeam& team, std::uint32_t tile_side) {
  const Rows<Slot>& in = graph.in_arcs;
  tile_side = std::bit_floor(std::clamp(tile_side, 1U, ArcSegments::kTileSide));
  ArcSegments segments;
  segments.forced = layout == ArcLayout::segments;
  const std::uint64_t bytes = in.entries.size() * (bytes_of_an_arc(in.weights) + sizeof(Slot));
  if (!segments.forced && (core::detail::is_short_of_memory() || !core::detail::has_room(bytes))) return {};
  core::detail::make_room(bytes);
  const core::detail::OnlyReserving reserving;
  const core::detail::OnDiskIfShort on_disk;
  segments.any_order = needs.any_order;
  segments.bounds = segment_bounds(graph, team.size(), tile_side);
  segments.first_tile.push_back(0);
  for (auto* const offsets : {&segments.senders.offsets, &segments.runs.offsets, &segments.arcs.offsets})
    offsets->push_back(0);
  segments.arcs.entries.resize(in.entries.size());
  segments.arcs.weights.choose(in.weights.narrow());
  segments.arcs.weights.resize(in.weights.size());
  segments.senders.entries.reserve(in.entries.size()); // pages that stay unused cost nothing
  segments.runs.entries.reserve(in.entries.size());
  if (!write_segments(graph, tile_side, team, segments)) return {};
  const auto shrink_to_fit = [&]<class T>(core::UntouchedVector<T>& entries) {
    core::UntouchedVector<T> fitting(entries.size());
    on_shares(team, entries.size(), [&](std::size_t begin, std::size_t end) {
      std::copy(entries.data() + begin, entries.data() + end, fitting.data() + begin);
    });
    entries = std::move(fitting);
  };
  shrink_to_fit(segments.senders.entries);
  shrink_to_fit(segments.runs.entries);
  return segments;
}

void add_segments(const GraphNeeds& needs, ArcLayout asked, core::ThreadTeam& team, DistributedGraph& graph,
                  std::uint32_t tile_side, const std::function<ArcSegments()>& saved) {
  const std::size_t moved_pieces = graph.cut.split == HubSplit::by_sender ? graph.cut.awaited.size() : 0;
  const detail::LayoutPlan plan = detail::plan_layout(needs, asked, graph.slot_count(), moved_pieces);
  graph.reasons.layout = plan.reason;
  if (plan.layout == ArcLayout::rows) return;
  if (saved) graph.segments = saved();
  if (!graph.segments.built()) graph.segments = divide_arcs(graph, needs, plan.layout, team, tile_side);
  graph.segments.forced = asked == ArcLayout::segments;
  if (!graph.segments.built()) graph.reasons.layout = "segments would have too few edges for each sender, or no room";
}

} // namespace pregel
