// PULL: each vertex folds over its in-arcs and computes at once. This file decides the engine's speed. What makes it
// fast (measured on Kronecker graphs of scale 20, 2 ranks):
//   - Arcs name slots of one message array, hubs first (distributed_graph.hpp) and on huge pages: most reads hit
//     a cache.
//   - Fold and compute are one loop: the combined message of a vertex never goes through memory. The loop is flattened,
//     so that the program's compute() is part of it, and the running value of a fold is a local variable; through a
//     reference it would be stored once an arc (1.3 x slower).
//     A program with compute_arrays() is the exception: some hundred vertices fold, one after the other, and then
//     compute in vector loops (PageRank of a star: 2.5 ns a vertex instead of 13).
//   - No test an arc. When all slots have published there is nothing to test; else silent slots are first given the
//     program's identity element. With half of the slots published the test would be mispredicted for every fourth arc
//     (a superstep of WCC: 74 ms with the test, 15 ms without).
//   - Messages are asked for before they are needed. Once they outgrow the caches, a fold waits for them, because
//     the processor looks too few arcs ahead. So the message of the arc that is 64 arcs ahead is prefetched
//     (PageRank in doubles, 20 rounds on a busy machine: scale 20 from 1.22 to 0.56 s, scale 22 from 10.3 to 3.2 s).
//   - Where they fit the caches, four folds at a time. One fold is a chain in which every combine() waits for the one
//     before, and the processor idles between them; the chains of different vertices are independent. Neighbours in
//     local order have nearly the same number of arcs, so little is left over. Each vertex still folds in its own
//     order: not a bit changes.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>
#include <span>
#include <type_traits>

#include "pregel/detail/engine/fold.hpp"
#include "pregel/detail/engine/rank_run.hpp"

namespace pregel {
/// \cond INTERNAL
namespace detail {

/// What PULL knows about the senders of a vertex.
enum class Senders {
  all,    ///< every slot has published
  some,   ///< look at the set
  filled, ///< silent slots hold the identity element
};

/// Vertices that are folded side by side.
inline constexpr std::uint32_t kLanes = 4;
/// Integers need no lanes: the compiler may reorder their folds and does, with vector gathers (WCC: 15 ms a superstep,
/// 22 with lanes).
template <class P>
inline constexpr bool kFoldLanes = std::is_floating_point_v<ReceivedOf<P>> && !SettlesVertices<P> && !ExitsEarly<P>;

/// Messages of so many bytes mostly stay in the second-level cache: then four folds at a time are faster than
/// prefetching. (With 1.4 MB, on Ice Lake, prefetching takes 0.8 of their time.)
inline constexpr std::size_t kCachedBytes = std::size_t{1} << 20;
/// Vertices of one call of compute_arrays(): their arrays stay in the first-level cache.
inline constexpr std::uint32_t kArrayVertices = 512;
/// Asks for the message of the arc that is kArcsAhead behind arc `a` in the list `senders`, whose last entry is `last`.
template <class P>
void prefetch_ahead(const RankRun<P>& run, const Slot* senders, std::uint64_t a, std::uint64_t last) {
  if constexpr (RankRun<P>::kHasContent)
    __builtin_prefetch(&run.incoming.messages[index(senders[std::min(a + kArcsAhead, last)])], 0, 2);
}

/// Returns `a`, and keeps the compiler from vectorising the loop over it, which is too short for that.
[[nodiscard]] inline std::uint64_t opaque(std::uint64_t a) noexcept {
  asm("" : "+r"(a));
  return a;
}

/// Gives every slot that did not publish the message that changes nothing.
template <HasIdentityElement P>
void fill_silent_slots(RankRun<P>& run) {
  const std::span<const std::uint64_t> words = run.incoming.set.words();
  for (std::uint32_t slot = 0; slot < run.graph.slot_count(); ++slot) {
    if ((words[slot / 64] >> (slot % 64) & 1) == 0)
      run.incoming.messages[slot] = static_cast<typename P::Message>(P::neutral());
  }
}

/// Folds arcs a .. end-1 into `folded`; false if no sender published. `kFar`: messages outgrow the cache.
template <Senders kSenders, bool kFar, class P, class Weights>
[[nodiscard]] bool fold(const RankRun<P>& run, const Rows<Slot>& arcs, std::uint64_t a, std::uint64_t end,
                        const Weights& weights, ReceivedOf<P>& folded) {
  const Slot* senders = arcs.entries.data();
  if constexpr (kSenders == Senders::some) {
    while (a < end && !run.incoming.set.contains(index(senders[a]))) ++a;
  }
  if (a == end) return false;
  ReceivedOf<P> running = run.message_along(weights, a, senders[a]);
  if constexpr (!ExitsEarly<P>) {
    if constexpr (kFar) prefetch_ahead(run, senders, a, arcs.entries.size() - 1);
    constexpr bool kPrefetch = kFar && RankRun<P>::kHasContent, kAllSent = kSenders != Senders::some;
    fold_in_order<kPrefetch, kAllSent>(arcs, a + 1, end, run.incoming.messages.data(), [&](std::uint64_t b, Slot from) {
      if (kAllSent || run.incoming.set.contains(index(from)))
        running = run.program.combine(running, run.message_along(weights, b, from));
    });
  }
  folded = running;
  if constexpr (kSenders == Senders::filled)
    return running != P::neutral();
  else
    return true;
}
/// The same for the in-arcs of `v`.
template <Senders kSenders, bool kFar, class P, class Weights>
[[nodiscard]] bool fold(const RankRun<P>& run, std::uint32_t v, const Weights& weights, ReceivedOf<P>& folded) {
  const Rows<Slot>& arcs = run.graph.in_arcs;
  return fold<kSenders, kFar>(run, arcs, arcs.start(v), arcs.start(v + std::size_t{1}), weights, folded);
}

/// Folds v .. v+kLanes-1 side by side; reports for each whether a sender published.
template <Senders kSenders, class P, class Weights>
[[nodiscard]] std::array<bool, kLanes> fold_lanes(const RankRun<P>& run, std::uint32_t v, const Weights& weights,
                                                  std::array<ReceivedOf<P>, kLanes>& folded) {
  const Rows<Slot>& arcs = run.graph.in_arcs;
  const Slot* senders = arcs.entries.data();
  std::array<std::uint64_t, kLanes> begin;
  std::array<ReceivedOf<P>, kLanes> running;
  std::array<bool, kLanes> any;
  std::uint64_t common = std::numeric_limits<std::uint64_t>::max();
  for (std::uint32_t k = 0; k < kLanes; ++k) {
    begin[k] = arcs.start(v + k);
    common = std::min(common, arcs.start(v + k + std::size_t{1}) - begin[k]);
  }
  if (common == 0) {
#pragma GCC unroll 1
    for (std::uint32_t k = 0; k < kLanes; ++k) any[k] = fold<kSenders, false>(run, v + k, weights, folded[k]);
    return any;
  }
  for (std::uint32_t k = 0; k < kLanes; ++k) running[k] = run.message_along(weights, begin[k], senders[begin[k]]);
  for (std::uint64_t j = 1; j < common; ++j) {
    for (std::uint32_t k = 0; k < kLanes; ++k) {
      running[k] = run.program.combine(running[k], run.message_along(weights, begin[k] + j, senders[begin[k] + j]));
    }
  }
  for (std::uint32_t k = 0; k < kLanes; ++k) {
    for (std::uint64_t a = begin[k] + common; a < arcs.start(v + k + std::size_t{1}); ++a) {
      running[k] = run.program.combine(running[k], run.message_along(weights, a, senders[a]));
    }
    folded[k] = running[k];
    if constexpr (kSenders == Senders::filled)
      any[k] = running[k] != P::neutral();
    else
      any[k] = true;
  }
  return any;
}

/// `kIsHot`: the caller gets its own copy of compute().
template <bool kIsHot = true, class P>
void compute_folded(RankRun<P>& run, WorkerState<P>& worker, std::uint32_t v, const ReceivedOf<P>& folded, bool any) {
  any = any && run.takes(v, folded);
  if (!any && !run.is_active(v)) return;
  const std::span<const ReceivedOf<P>> messages(&folded, any ? 1 : 0);
  if constexpr (kIsHot)
    run.compute_unskipped(worker, v, messages);
  else
    run.compute_out_of_line(worker, v, messages);
}

/// Computes as many vertices from `first` on as have `folded` messages, as arrays where the program can.
template <ComputesArrays P>
[[gnu::flatten, gnu::noinline]] void compute_all_folded(RankRun<P>& run, WorkerState<P>& worker, std::uint32_t first,
                                                        std::span<const ReceivedOf<P>> folded) {
  constexpr std::size_t kWorthArrays = 16;
  for (std::size_t count = 0; !folded.empty(); folded = folded.subspan(count)) {
    count = std::min<std::size_t>(folded.size(), kArrayVertices);
    const bool done = count >= kWorthArrays && run.compute_arrays(worker, first, folded.first(count));
    for (std::uint32_t i = 0; !done && i < count; ++i)
      compute_folded(run, worker, first + i, folded[i], folded[i] != P::neutral());
    first += static_cast<std::uint32_t>(count);
  }
}

/// What is known of the senders when no arc needs a test.
template <class P>
inline constexpr Senders kUntestedSenders = HasIdentityElement<P> ? Senders::filled : Senders::all;

/// Folds and computes begin .. end-1, some hundred vertices at a time.
template <bool kFar, ComputesArrays P, class Weights>
[[gnu::flatten, gnu::noinline]] void pull_arrays(RankRun<P>& run, WorkerState<P>& worker, Weights weights,
                                                 std::uint32_t begin, std::uint32_t end) {
  constexpr std::uint64_t kShortRow = 8; // for which the start of an unrolled loop costs more than it saves
  const Rows<Slot>& arcs = run.graph.in_arcs;
  const Slot* const senders = arcs.entries.data();
  std::array<ReceivedOf<P>, kArrayVertices> folded;
  for (std::uint32_t v = begin; v < end;) {
    const std::uint32_t first = v, count = std::min(kArrayVertices, end - v);
    const bool has_short_rows = arcs.start(first + count) - arcs.start(first) < kShortRow * count;
    for (std::uint64_t a = arcs.start(v); has_short_rows && v < first + count; ++v) {
      ReceivedOf<P> running = P::neutral();
      for (const std::uint64_t row_end = arcs.start(v + std::size_t{1}); a < row_end; a = opaque(a + 1)) {
        if constexpr (kFar) prefetch_ahead(run, senders, a, arcs.entries.size() - 1);
        running = run.program.combine(running, run.message_along(weights, a, senders[a]));
      }
      folded[v - first] = running;
    }
    for (; v < first + count; ++v) {
      if (!fold<Senders::filled, kFar>(run, v, weights, folded[v - first])) folded[v - first] = P::neutral();
    }
    compute_all_folded(run, worker, first, {folded.data(), count});
  }
}

/// Folds and computes whole groups of kLanes vertices from `v` on, and returns the first vertex that is left.
template <class P, class Weights>
[[gnu::flatten, gnu::noinline]] std::uint32_t pull_lanes(RankRun<P>& run, WorkerState<P>& worker, Weights weights,
                                                         std::uint32_t v, std::uint32_t end) {
  for (; v + kLanes <= end; v += kLanes) {
    std::array<ReceivedOf<P>, kLanes> folded;
    const std::array<bool, kLanes> any = fold_lanes<kUntestedSenders<P>>(run, v, weights, folded);
#pragma GCC unroll 1
    for (std::uint32_t k = 0; k < kLanes; ++k) compute_folded(run, worker, v + k, folded[k], any[k]);
  }
  return v;
}

/// Folds and computes begin .. end-1: the hottest loop. The choice of the fold is the same for every vertex, so the
/// processor predicts it, and all folds share one copy of compute().
template <class P, class Weights>
[[gnu::flatten, gnu::noinline]] void pull_rows(RankRun<P>& run, WorkerState<P>& worker, Weights weights,
                                               std::uint32_t begin, std::uint32_t end, bool far) {
  const bool all = run.incoming.all;
  const auto fold_row = [&](std::uint32_t v, ReceivedOf<P>& folded) {
    if constexpr (!HasIdentityElement<P>) {
      if (!all && far && !ExitsEarly<P>) return fold<Senders::some, true>(run, v, weights, folded);
      if (!all) return fold<Senders::some, false>(run, v, weights, folded);
    }
    if (far && !ExitsEarly<P>) return fold<kUntestedSenders<P>, true>(run, v, weights, folded);
    return fold<kUntestedSenders<P>, false>(run, v, weights, folded);
  };
  for (std::uint32_t v = begin; v < end; ++v) {
    ReceivedOf<P> folded{};
    const bool any = run.needs_messages(v) && fold_row(v, folded);
    compute_folded(run, worker, v, folded, any);
  }
}

template <class P>
void pull_combined(RankRun<P>& run, WorkerState<P>& worker, std::uint32_t begin, std::uint32_t end, bool far) {
  run.with_weights(run.graph.in_arcs, [&](const auto& weights) {
    if constexpr (ComputesArrays<P>) {
      if (far)
        pull_arrays<true>(run, worker, weights, begin, end);
      else
        pull_arrays<false>(run, worker, weights, begin, end);
    } else {
      if constexpr (kFoldLanes<P>) {
        if (!far && (HasIdentityElement<P> || run.incoming.all)) begin = pull_lanes(run, worker, weights, begin, end);
      }
      pull_rows(run, worker, weights, begin, end, far);
    }
  });
}

/// Without a combiner: gathers the messages of a vertex one by one.
template <class P>
void pull_uncombined(RankRun<P>& run, WorkerState<P>& worker, std::uint32_t begin, std::uint32_t end) {
  const Rows<Slot>& arcs = run.graph.in_arcs;
  const bool all = run.incoming.all;
  for (std::uint32_t v = begin; v < end; ++v) {
    const std::uint64_t first = arcs.start(v);
    const std::uint64_t length = run.needs_messages(v) ? arcs.length(v) : 0;
    if (worker.gathered.size() < length) worker.gathered.resize(length); // filling is twice as fast as appending
    ReceivedOf<P>* const gathered = worker.gathered.data();
    std::size_t count = 0;
    for (std::uint64_t a = first; a < first + length; ++a) {
      if constexpr (FlatList<typename P::Message>) { // first the list, and then its elements
        const auto ahead = [&](std::uint64_t by) {
          return &run.incoming.messages[index(arcs.entries[std::min(a + by, arcs.entries.size() - 1)])];
        };
        __builtin_prefetch(ahead(32));
        __builtin_prefetch(ahead(16)->data());
      } else {
        prefetch_ahead(run, arcs.entries.data(), a, arcs.entries.size() - 1);
      }
      const Slot from = arcs.entries[a];
      if (!all && !run.incoming.set.contains(index(from))) continue;
      gathered[count] = run.message_along(arcs.weights, a, from);
      if (run.takes(v, gathered[count])) ++count;
    }
    if (count != 0 || run.is_active(v)) run.compute_out_of_line(worker, v, {gathered, count});
  }
}

} // namespace detail

/// \endcond
} // namespace pregel
