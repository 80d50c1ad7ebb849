// PUSH: few slots have published, so each walks its arcs to local vertices and combines into what these have received;
// then the touched vertices compute. If the combiner depends on the order, slots are walked in ascending order of their
// global ids.
//
// Each thread walks all published slots, but only their targets in its own range, found by binary search: rows are
// sorted.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "pregel/engine/rank_run.hpp"

namespace pregel {
/// \cond INTERNAL
namespace detail {

template <class P>
void receive(RankRun<P>& run, WorkerState<P>& worker, std::uint32_t v, const ReceivedOf<P>& message) {
  if (!run.needs_messages(v)) return;
  if (!run.touched.contains(v)) {
    run.touched.set_bit(v);
    worker.touched.push_back(v);
    run.inbox[v] = message;
  } else if constexpr (!ExitsEarly<P> || OrderIndependent<P>) {
    run.inbox[v] = run.program.combine(run.inbox[v], message);
  }
}

/// Brings the message of `slot` to its targets among begin .. end-1.
template <class P>
void push_from(RankRun<P>& run, WorkerState<P>& worker, Slot slot, std::uint32_t begin, std::uint32_t end) {
  const Rows<LocalId>& arcs = run.graph.arcs_from_slot;
  std::uint64_t first = arcs.offsets[index(slot)];
  std::uint64_t last = arcs.offsets[index(slot) + std::size_t{1}];
  if (begin != 0 || end != run.graph.local_count) {
    const auto row = arcs.row(index(slot));
    const auto position = [&](std::uint32_t v) {
      return static_cast<std::uint64_t>(std::lower_bound(row.begin(), row.end(), LocalId{v}) - row.begin());
    };
    last = first + position(end);
    first += position(begin);
  }
  run.with_weights(arcs, [&](const auto& weights) {
    for (std::uint64_t a = first; a < last; ++a) {
      const std::uint32_t v = index(arcs.entries[a]);
      if (!OrderDependent<P> || !run.hubs.contains(v))
        receive(run, worker, v, run.message_along(weights, a, slot));
      else if (run.needs_messages(v))
        run.partials[run.hubs.block_of(v, run.graph.slot_ids[index(slot)])].add(run.program,
                                                                                run.message_along(weights, a, slot));
    }
  });
}

/// Computes the active vertices of begin .. end-1 that are not in run.touched, and takes those of the worker out of it.
template <class P>
void compute_untouched(RankRun<P>& run, WorkerState<P>& worker, std::uint32_t begin, std::uint32_t end) {
  if constexpr (AlwaysActive<P>) {
    for (std::uint32_t v = begin; v < end; ++v) {
      if (!run.touched.contains(v)) run.compute(worker, v, {});
    }
  } else if (!run.active.empty()) {
    run.active.for_each([&](std::uint32_t v) {
      if (v >= begin && v < end && !run.touched.contains(v)) run.compute(worker, v, {});
    });
  }
  for (const std::uint32_t v : worker.touched) run.touched.clear_word_of(v);
}

/// Computes the vertices that have received something, and the other active ones, of begin .. end-1.
template <class P>
void compute_touched(RankRun<P>& run, WorkerState<P>& worker, std::uint32_t begin, std::uint32_t end) {
  for (const std::uint32_t v : worker.touched) run.compute(worker, v, {&run.inbox[v], 1});
  compute_untouched(run, worker, begin, end);
}

/// The published slots in ascending order of their global ids.
template <class P>
[[nodiscard]] std::vector<std::uint32_t> published_by_id(const RankRun<P>& run) {
  const std::span<const std::uint32_t> members = run.incoming.set.members();
  std::vector<std::uint32_t> slots(members.begin(), members.end());
  std::ranges::sort(slots, {}, [&](std::uint32_t slot) { return run.graph.slot_ids[slot]; });
  return slots;
}

} // namespace detail

/// Computes every vertex that is active or has messages. `sent`: messages to neighbours, of all ranks. Local.
template <HasCombiner P>
void compute_by_push(RankRun<P>& run, std::uint64_t sent) {
  if (run.inbox.size() < run.graph.local_count) {
    run.place(run.inbox);
    run.inbox.resize(run.graph.local_count);
  }
  std::vector<std::uint32_t> in_order;
  if constexpr (!OrderIndependent<P>) in_order = detail::published_by_id(run);
  const std::size_t work =
      sent / static_cast<std::size_t>(run.graph.comm->size()) + run.active.count() + run.direct.size();
  run.for_fixed_ranges(work, [&](WorkerState<P>& worker, std::uint32_t begin, std::uint32_t end) {
    const auto push = [&](std::uint32_t slot) { detail::push_from(run, worker, Slot{slot}, begin, end); };
    worker.touched.clear();
    if (run.incoming.all) {
      for (std::uint32_t slot = 0; slot < run.graph.slot_count(); ++slot) push(slot);
    } else if constexpr (!OrderIndependent<P>) {
      for (const std::uint32_t slot : in_order) push(slot);
    } else {
      run.incoming.set.for_each(push);
    }
    for (const ReceivedMessage<ReceivedOf<P>>& m : run.direct.in_range(begin, end))
      detail::receive(run, worker, index(m.target), m.message);
    detail::compute_touched(run, worker, begin, end);
  });
}

/// \endcond
} // namespace pregel
