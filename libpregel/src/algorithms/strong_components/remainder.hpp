// The vertices of a rank whose strongly connected component is not known yet, which are called live, and the walks
// over them that the steps of scc.cpp share.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <span>
#include <type_traits>
#include <vector>

#include "pregel/detail/engine/push_plan.hpp"
#include "pregel/part/graph_part.hpp"

namespace pregel {

/// The ArcDirection of arcs, as bits. The arcs of an undirected graph have both.
class ArcMarks {
 public:
  static constexpr unsigned kIn = 1, kOut = 2, kBoth = 3;

  /// Local.
  explicit ArcMarks(const ArcWeights& weights) {
    weights.visit([&](auto marks) {
      if constexpr (std::is_same_v<decltype(marks), const float*>) narrow_ = marks;
      if constexpr (std::is_same_v<decltype(marks), const double*>) wide_ = marks;
    });
  }
  [[nodiscard]] unsigned operator[](std::uint64_t a) const noexcept {
    if (narrow_ != nullptr) [[likely]]
      return static_cast<unsigned>(static_cast<int>(narrow_[a]));
    return wide_ != nullptr ? static_cast<unsigned>(wide_[a]) : kBoth;
  }
  void prefetch(std::uint64_t a) const noexcept {
    if (narrow_ != nullptr) __builtin_prefetch(narrow_ + a);
  }

 private:
  const float* narrow_ = nullptr;
  const double* wide_ = nullptr;
};

/// Members are local unless marked.
struct Remainder {
  // Bits of a state. Each pair is ordered as the marks are, so that one `&` tells what passes along an arc.
  static constexpr std::uint8_t kReached = 1, kReaches = 2, kFound = 3, kLive = 12;
  static constexpr std::size_t kBlock = 2048; ///< vertices that a thread takes at a time

  /// What a sweep has done on all ranks.
  struct Swept {
    std::uint64_t changed = 0, arcs_of_changed = 0, arcs_seen = 0;
  };

  /// `known` has the component of each local vertex, or kNoVertex, and must outlive this. Collective.
  Remainder(GraphPart& whole, std::span<GlobalId> known);

  /// Takes the vertices whose state is 0 out of `live`. Those without a component are their own, and keep kNoVertex.
  void drop_decided();
  /// Sets the state of each live vertex that lacks bits of `wanted` to next(state, heard), on all threads. `heard` has
  /// those bits of `wanted` that the arcs bring. Collective.
  template <class Next>
  Swept sweep(std::uint8_t wanted, Next next);
  /// Calls relax(s, v, mark) for each arc from a slot s in `changed` to a live vertex v, if its `mark`, as v sees it,
  /// has a bit of `ways`. If that returns true, by_slot[v] has changed, and the same goes on from v and its mirrors.
  /// Collective.
  template <class Relax>
  void spread(std::vector<std::uint32_t> changed, unsigned ways, auto& by_slot, Relax relax);

  GraphPart& part;
  const DistributedGraph& graph;
  std::span<GlobalId> components;            ///< by local vertex
  core::HugeVector<std::uint8_t> states;     ///< by slot; 0 once the component is known
  core::UntouchedVector<std::uint32_t> live; ///< local vertices, ascending
  VertexSet queued, unsent;                  ///< of spread()
};

/// Adds kReached to the live slots that a live `pivot` reaches, and kReaches to those that reach it (pivot_search.cpp).
/// Collective.
void mark_from_pivot(Remainder& remainder, GlobalId pivot);

/// Finds the components that cannot reach beyond this rank (tarjan.cpp), unless many arcs lead to other ranks. Local.
void take_local_components(Remainder& remainder);

template <class Next>
Remainder::Swept Remainder::sweep(std::uint8_t wanted, Next next) {
  std::atomic<std::uint64_t> changes{0}, arcs_of_changes{0}, arcs{0};
  part.for_blocks(live.size(), kBlock, [&](int, std::size_t begin, std::size_t end) {
    constexpr std::uint64_t kShortRow = 8; // leaving such a row early would cost more than it saves
    const std::uint64_t* const offsets = graph.in_arcs.offsets.data();
    const Slot* const senders = graph.in_arcs.entries.data();
    const auto state_of = [first = states.data()](std::uint32_t slot) { return std::atomic_ref(first[slot]); };
    std::uint64_t changed = 0, arcs_of_changed = 0, seen = 0;
    graph.in_arcs.weights.visit([&](auto marks) {
      for (const std::uint32_t v : std::span(live).subspan(begin, end - begin)) {
        const std::uint8_t state = state_of(v).load(std::memory_order_relaxed);
        const std::uint64_t first = offsets[v], last = offsets[v + std::size_t{1}];
        unsigned heard = state & kFound;
        std::uint64_t a = first;
        for (std::uint64_t stop = first; a < last && (heard & wanted) != wanted;) {
          for (stop = std::min(last, stop + kShortRow); a < stop; ++a) {
            const int mark = std::is_pointer_v<decltype(marks)> ? static_cast<int>(marks[a]) : ArcMarks::kBoth;
            heard |= state_of(index(senders[a])).load(std::memory_order_relaxed) & static_cast<unsigned>(mark) * 5;
          }
        }
        const auto updated = static_cast<std::uint8_t>(next(state, heard & wanted));
        const std::uint64_t has_changed = updated != state ? 1 : 0;
        seen += a - first;
        changed += has_changed;
        arcs_of_changed += (last - first) & -has_changed;
        state_of(v).store(updated, std::memory_order_relaxed);
      }
    });
    changes += changed;
    arcs_of_changes += arcs_of_changed;
    arcs += seen;
  });
  part.count(live.size(), arcs);
  part.update_mirrors(states);
  std::array<std::uint64_t, 3> totals{changes, arcs_of_changes, arcs};
  part.together([&] { core::all_reduce(*graph.comm, std::span<std::uint64_t>(totals), core::Reduce::sum); });
  return {totals[0], totals[1], totals[2]};
}

template <class Relax>
void Remainder::spread(std::vector<std::uint32_t> changed, unsigned ways, auto& by_slot, Relax relax) {
  const bool has_marks = !graph.arcs_from_slot.weights.empty();
  detail::ArcBatch batch;
  const auto mark_of = [&](std::size_t i) {
    return has_marks ? static_cast<unsigned>(static_cast<int>(batch.weights[i])) : ArcMarks::kBoth;
  };
  for (;;) {
    while (!changed.empty()) {
      std::uint64_t seen = 0;
      for (detail::ArcPiece piece{changed, 0, ~std::uint64_t{0}}; piece.take(graph.arcs_from_slot, has_marks, batch);) {
        std::array<std::uint16_t, detail::ArcBatch::kSize> wanted;
        std::size_t count = 0;
        for (std::size_t i = 0; i < batch.count; ++i) { // without a branch, so that the cache misses overlap
          wanted[count] = static_cast<std::uint16_t>(i);
          count += (mark_of(i) & ways & states[batch.targets[i]] >> 2) != 0 ? 1U : 0U;
        }
        for (const std::size_t i : std::span(wanted).first(count)) __builtin_prefetch(&by_slot[batch.targets[i]]);
        for (const std::size_t i : std::span(wanted).first(count))
          if (relax(batch.senders[i], batch.targets[i], mark_of(i))) queued.insert(batch.targets[i]);
        seen += batch.count;
      }
      part.count(changed.size(), seen);
      for (const std::uint32_t slot : changed)
        if (slot < graph.local_count && graph.plan.mirrors_of.length(slot) != 0) unsent.insert(slot);
      changed.clear();
      queued.for_each([&](std::uint32_t v) { changed.push_back(v); });
      queued.clear();
    }
    if (part.reduce(unsent.count(), core::Reduce::max) == 0) return;
    part.update_mirrors(by_slot, &unsent);
    unsent.for_each([&](std::uint32_t slot) {
      if (slot >= graph.local_count) changed.push_back(slot);
    });
    unsent.clear();
  }
}

} // namespace pregel
