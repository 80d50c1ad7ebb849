// PULL over arcs in segments; graph/arc_segments.hpp explains why that is fast. A thread takes a segment at a time. For
// each tile it copies the senders' messages into its window, and folds each run into the running value of its target.
// After the last tile, the segment's vertices compute.
#pragma once

#include <algorithm>
#include <array>
#include <concepts>
#include <cstdint>
#include <span>
#include <vector>

#include "pregel/detail/engine/pull.hpp"
#include "pregel/detail/engine/rank_run.hpp"

namespace pregel {
/// \cond INTERNAL

/// Programs that read every arc of a row; others are faster with rows.
template <class P>
concept GainsBySegments = RankRun<P>::kHasContent && !ExitsEarly<P> && !SettlesVertices<P>;

namespace detail {

/// One thread's work on one segment.
template <class P>
class SegmentFolder {
 public:
  using Received = ReceivedOf<P>;

  SegmentFolder(RankRun<P>& run, WorkerState<P>& worker) : run_(run), worker_(worker), segments_(run.graph.segments) {
    const std::size_t side = std::min(run.graph.slot_count(), ArcSegments::kTileSide);
    if (worker.tile_values.empty()) {
      const bool large = side == ArcSegments::kTileSide; // then both halves lie on one huge page
      worker.tile_values.resize(std::max(2 * side, large ? core::kHugePage / sizeof(Received) + 1 : 0));
      if constexpr (HasEdgeFunction<P>) worker.sent_window.resize(side);
    }
    running_ = worker.tile_values.data() + side;
  }

  /// Folds the arcs of segment `s`, and computes its vertices.
  void fold_and_compute(std::size_t s) {
    const std::uint32_t first = segments_.bounds[s], count = segments_.bounds[s + 1] - first;
    if constexpr (HasIdentityElement<P>)
      std::fill_n(running_, count, P::neutral());
    else
      std::fill_n(has_value_.begin(), count, false);
    first_ = first;
    worker_.cursors.clear();
    hubs_end_ = run_.hubs.end_before(first + count);
    for (std::uint32_t v = first; OrderDependent<P> && v < hubs_end_; ++v)
      worker_.cursors.push_back({run_.hubs.first(v), run_.graph.in_arcs.start(v)});
    for (std::size_t tile = segments_.first_tile[s]; tile < segments_.first_tile[s + 1]; ++tile) {
      if constexpr (kIsTuned || !HasEdgeFunction<P>)
        run_.with_weights(segments_.arcs, [&](auto weights) { fold_tile(tile, weights); });
      else
        fold_tile<const ArcWeights&>(tile, segments_.arcs.weights);
      run_.let_messages_travel(worker_);
    }
    for (std::uint32_t v = first; !OrderDependent<P> && v < hubs_end_; ++v) { // what a cut has left in the rows of hubs
      if (run_.hubs.contains(v) && has_received(v - first))
        run_.partials[run_.hubs.first(v + 1) - 1] = {running_[v - first], true};
    }
    run_.skipped.for_others({first, first + count}, [this](std::uint32_t begin, std::uint32_t end) {
      if constexpr (ComputesArrays<P>)
        compute_all_folded(run_, worker_, begin, {running_ + (begin - first_), end - begin});
      else
        compute(begin, end);
    });
  }

 private:
  /// The others meet segments only where the user asks for them, or need not be fast.
  static constexpr bool kIsTuned = GainsBySegments<P> && !Untuned<P>;

  template <class Weights>
  [[gnu::flatten, gnu::noinline]] void fold_tile(std::size_t tile, Weights weights) {
    const ArcSegments::Arc* const arcs = segments_.arcs.entries.data();
    if constexpr (std::same_as<Weights, UnitWeights>) { // the edge function once a sender
      Received* const window = worker_.tile_values.data();
      fetch(tile, [&](std::size_t i, Slot sender) { window[i] = run_.message_along(weights, 0, sender); });
      fold_runs(tile, [=](std::uint64_t a) -> const Received& { return window[arcs[a]]; });
    } else {
      typename P::Message* const window = worker_.sent_window.data();
      fetch(tile, [&](std::size_t i, Slot sender) {
        if (RankRun<P>::kHasContent) window[i] = run_.incoming.messages[index(sender)];
      });
      fold_runs(tile, [window, arcs, &weights, &run = run_](std::uint64_t a) {
        return run.along(window[arcs[a]], weights, a);
      });
    }
  }

  /// Calls copy(place in the window, slot) for the senders of a tile that have a message.
  template <class Copy>
  void fetch(std::size_t tile, Copy copy) {
    const std::span<const Slot> senders = segments_.senders.row(tile);
    const bool ascending = segments_.any_order; // then the processor prefetches (0.72 of the time with prefetch_ahead)
    for (std::size_t i = 0; i < senders.size(); ++i) {
      if (!ascending) prefetch_ahead(run_, senders.data(), i, senders.size() - 1);
      if constexpr (!HasIdentityElement<P>) {
        published_[i] = run_.incoming.all || run_.incoming.set.contains(index(senders[i]));
        if (!published_[i]) continue;
      }
      copy(i, senders[i]);
    }
  }

  /// The hottest loop. message_of(a) is what arc `a` carries.
  template <class MessageOf>
  void fold_runs(std::size_t tile, MessageOf message_of) {
    const P& program = run_.program;
    const ArcSegments::Arc* const arcs = segments_.arcs.entries.data();
    const bool all = HasIdentityElement<P> || run_.incoming.all;
    std::uint64_t a = segments_.arcs.offsets[tile];
    for (const ArcSegments::Run run : segments_.runs.row(tile)) {
      const std::uint64_t end = a + run.length;
      if constexpr (OrderDependent<P>) {
        if (first_ + run.target < hubs_end_ && run_.hubs.contains(first_ + run.target)) {
          fold_into_blocks(worker_.cursors[run.target], std::exchange(a, end), end, message_of);
          continue;
        }
      }
      Received& running = running_[run.target];
      if (!HasIdentityElement<P> && !has_value_[run.target]) {
        while (a < end && !published_[arcs[a]]) ++a;
        if (a == end) continue;
        running = message_of(a++);
        has_value_[run.target] = true;
      }
      Received folded = running;
      const auto fold_next = [&](std::size_t count) {
        for (std::size_t k = 0; k < count; ++k) folded = program.combine(folded, message_of(a + k));
        a = opaque(a + count);
      };
      if (const std::uint64_t length = end - a; kIsTuned && all && length == 1) { // most runs
        fold_next(1);
      } else if (kIsTuned && all) {
        const std::uint64_t last = end - length % 8;
        while (a != last) fold_next(8);
        if ((length & 4) != 0) fold_next(4);
        if ((length & 2) != 0) fold_next(2);
        if ((length & 1) != 0) fold_next(1);
      } else {
        for (; a < end; a = opaque(a + 1)) {
          if (HasIdentityElement<P> || published_[arcs[a]]) folded = program.combine(folded, message_of(a));
        }
      }
      running = folded;
    }
  }

  /// Folds a run of a hub, arcs a .. end-1.
  template <class MessageOf>
  [[gnu::noinline]] void fold_into_blocks(HubCursor& cursor, std::uint64_t a, std::uint64_t end, MessageOf message_of) {
    const ArcSegments::Arc* const arcs = segments_.arcs.entries.data();
    const std::span<const HubBlocks::Block> blocks = run_.hubs.blocks();
    while (a < end && cursor.block < blocks.size()) {
      const std::uint64_t stop = std::min(end, a + (blocks[cursor.block].end - cursor.arc));
      cursor.arc += stop - a;
      Partial<P> partial = run_.partials[cursor.block];
      for (; a < stop; a = opaque(a + 1)) {
        if (HasIdentityElement<P> || published_[arcs[a]]) partial.add(run_.program, message_of(a));
      }
      run_.partials[cursor.block] = partial;
      if (cursor.arc == blocks[cursor.block].end) ++cursor.block;
    }
  }

  [[gnu::flatten, gnu::noinline]] void compute(std::uint32_t begin, std::uint32_t end) {
    for (std::uint32_t v = begin, first = first_; v < end; ++v)
      compute_folded<kIsTuned>(run_, worker_, v, running_[v - first],
                               has_received(v - first) && run_.needs_messages(v));
  }
  [[nodiscard]] bool has_received(std::uint32_t target) const {
    if constexpr (HasIdentityElement<P>)
      return running_[target] != P::neutral();
    else
      return has_value_[target];
  }

  RankRun<P>& run_;
  WorkerState<P>& worker_;
  const ArcSegments& segments_;
  Received* running_ = nullptr; // by target
  std::uint32_t first_ = 0;     // vertex of the segment
  std::uint32_t hubs_end_ = 0;  // the segment has no hubs from this vertex on
  // Only for programs without an identity element:
  std::array<bool, ArcSegments::kTileSide> published_; // by place in the window
  std::array<bool, ArcSegments::kTileSide> has_value_; // by target
};

} // namespace detail

/// \endcond
} // namespace pregel
