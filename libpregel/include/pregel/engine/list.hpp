// LIST: messages are listed by (target, sender) and read in that order, for programs without a combiner and for
// messages to given ids.
#pragma once

#include <cstdint>
#include <span>

#include "pregel/engine/push.hpp"
#include "pregel/engine/rank_run.hpp"

namespace pregel {
/// \cond INTERNAL
namespace detail {

/// Adds the message of a slot that has published to the direct ones, once for each arc.
template <class P>
void list_from(RankRun<P>& run, Slot slot) {
  const Rows<LocalId>& arcs = run.graph.arcs_from_slot;
  for (std::uint64_t a = arcs.offsets[index(slot)]; a < arcs.offsets[index(slot) + std::size_t{1}]; ++a) {
    if (run.skipped.contains(index(arcs.entries[a]))) continue;
    run.direct.add({arcs.entries[a], run.graph.slot_ids[index(slot)], run.message_along(arcs.weights, a, slot)});
  }
}

/// Adds the messages of all slots that have published, where the graph has no arcs_from_slot.
template <class P>
void list_by_target(RankRun<P>& run) {
  const Rows<Slot>& arcs = run.graph.in_arcs;
  for (std::uint32_t v = 0; v < run.graph.local_count; ++v) {
    if (run.skipped.contains(v)) continue;
    for (std::uint64_t a = arcs.offsets[v]; a < arcs.offsets[v + std::size_t{1}]; ++a) {
      const Slot from = arcs.entries[a];
      if (!run.incoming.all && !run.incoming.set.contains(index(from))) continue;
      run.direct.add({LocalId{v}, run.graph.slot_ids[index(from)], run.message_along(arcs.weights, a, from)});
    }
  }
}

template <class P>
void list_neighbour_messages(RankRun<P>& run) {
  if (!run.graph.arcs_from_slot.built()) return list_by_target(run);
  if (run.incoming.all) {
    for (std::uint32_t slot = 0; slot < run.graph.slot_count(); ++slot) list_from(run, Slot{slot});
  } else {
    run.incoming.set.for_each([&](std::uint32_t slot) { list_from(run, Slot{slot}); });
  }
}

/// Adds a message to those of the vertex at hand; with a combiner there is at most one.
template <class P>
void gather(const RankRun<P>& run, WorkerState<P>& worker, const ReceivedOf<P>& message) {
  if constexpr (HasCombiner<P>) {
    if (run.use_combiner && !worker.gathered.empty()) {
      worker.gathered.front() = run.program.combine(worker.gathered.front(), message);
      return;
    }
  }
  worker.gathered.push_back(message);
}

} // namespace detail

/// Computes every vertex that is active or has messages. Local.
template <class P>
void compute_by_list(RankRun<P>& run) {
  using Received = ReceivedMessage<ReceivedOf<P>>;
  detail::list_neighbour_messages(run);
  run.direct.sort();
  const std::size_t work = run.direct.size() + run.active.count();
  run.for_fixed_ranges(work, [&](WorkerState<P>& worker, std::uint32_t begin, std::uint32_t end) {
    std::span<const Received> rest = run.direct.in_range(begin, end);
    worker.touched.clear();
    while (!rest.empty()) {
      const std::uint32_t v = index(rest.front().target);
      worker.gathered.clear();
      for (; !rest.empty() && index(rest.front().target) == v; rest = rest.subspan(1))
        if (run.takes(v, rest.front().message)) detail::gather(run, worker, rest.front().message);
      run.touched.set_bit(v);
      worker.touched.push_back(v);
      if (run.needs_messages(v) && !worker.gathered.empty())
        run.compute(worker, v, worker.gathered);
      else if (run.is_active(v))
        run.compute(worker, v, {});
    }
    detail::compute_untouched(run, worker, begin, end, [](std::uint32_t) { return true; });
  });
}

/// \endcond
} // namespace pregel
