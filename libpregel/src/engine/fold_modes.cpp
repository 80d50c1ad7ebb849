#include "fold_modes.hpp"

#include <atomic>

#include "core/threads/interruption.hpp"
#include "pregel/detail/engine/pull.hpp"
#include "pregel/detail/graph/thresholds.hpp"

namespace pregel::detail {
namespace {

void compute_without_messages(UntypedRun& run, WorkerCore& worker, std::uint32_t v) {
  if (!run.core.skipped.contains(v)) run.compute_range(worker, v, v + 1);
}

/// Computes the active vertices of `range` for which is_own(v) holds and that are not touched, and then forgets which
/// vertices the worker has touched.
template <class IsOwn>
void compute_untouched(UntypedRun& run, WorkerCore& worker, VertexRange range, IsOwn is_own) {
  RunCore& core = run.core;
  const auto visit = [&](std::uint32_t v) {
    if (v >= range.begin && v < range.end && is_own(v) && !core.touched.contains(v))
      compute_without_messages(run, worker, v);
  };
  if (core.traits.always_active) {
    for (std::uint32_t v = range.begin; v < range.end; ++v) visit(v);
  } else if (!core.active.empty()) {
    core.active.for_each(visit);
  }
  for (const std::uint32_t v : worker.touched) core.touched.clear_word_of(v);
}

/// PULL with a combiner, for all programs that are Untuned.
void pull_untuned(UntypedRun& run, WorkerCore& worker, std::uint32_t begin, std::uint32_t end) {
  const Rows<Slot>& arcs = run.core.graph.in_arcs;
  const bool all = run.incoming.all || run.core.traits.has_identity;
  UntypedVector room(run.inbox.traits());
  room.resize(1);
  void* const folded = room.element(0);
  for (std::uint32_t v = begin; v < end; ++v) {
    bool any = run.needs_messages(v) && run.fold_arcs(arcs, arcs.start(v), arcs.start(v + std::size_t{1}), all, folded);
    any = any && !run.is_neutral(folded) && run.takes(v, folded);
    if (any || run.is_active(v)) run.compute(worker, v, folded, any ? 1 : 0);
  }
}

/// The last round of PUSH on one thread: all pushed messages have been received.
void finish_push(UntypedRun& run, std::size_t thread) {
  RunCore& core = run.core;
  WorkerCore& worker = *core.worker_cores[thread];
  const auto is_own = [thread, thread_of = core.push_plan.receivers()](std::uint32_t v) {
    return thread_of(v) == thread;
  };
  const std::size_t direct = run.direct.size();
  for (std::size_t i = 0; i < direct; ++i) {
    if (is_own(run.direct.target(i))) run.receive_direct(worker, run.direct.target(i), run.direct.content(i));
  }
  core.push_plan.order_if_many(core.touched, thread, worker.touched);
  run.compute_touched(worker);
  compute_untouched(run, worker, {0, core.graph.local_count}, is_own);
}

} // namespace

void compute_active(UntypedRun& run) {
  RunCore& core = run.core;
  if (core.superstep == 0 || core.traits.always_active) {
    core.for_ranges(
        [&](WorkerCore& worker, std::uint32_t begin, std::uint32_t end) { run.compute_range(worker, begin, end); });
  } else if (core.active.listed() && (core.team.size() == 1 || !reaches(Threshold::engine_threads, core.active.count(),
                                                                        RunCore::kWorthThreads))) {
    core.begin_workers(true);
    constexpr std::size_t kAhead = 8;
    const std::span<const std::uint32_t> listed = core.active.members();
    for (std::size_t i = 0; i < listed.size(); ++i) {
      const std::uint32_t later = listed[std::min(i + kAhead, listed.size() - 1)];
      __builtin_prefetch(run.values.element(later));
      core.graph.prefetch_degree(later);
      if (run.has_content) __builtin_prefetch(run.outgoing_messages.element(later));
      compute_without_messages(run, *core.worker_cores.front(), listed[i]);
    }
  } else {
    core.for_ranges([&](WorkerCore& worker, std::uint32_t begin, std::uint32_t end) {
      for (std::uint32_t v = begin; v < end; ++v) {
        const std::uint32_t first = v;
        while (v < end && core.active.contains(v)) ++v;
        if (v != first) run.compute_range(worker, first, v);
      }
    });
  }
}

void compute_by_pull(UntypedRun& run) {
  RunCore& core = run.core;
  if (run.combining() && core.traits.has_identity && !run.incoming.all) run.fill_silent_slots();
  // A confined recovery reads few rows, so that few of their messages are in the cache yet. Values that own memory come with a
  // compute() that is too long for the processor to look ahead by itself.
  const std::size_t message_bytes = core.graph.slot_count() * run.incoming_messages.traits().bytes;
  const bool far = exceeds(Threshold::far_pull, message_bytes, kCachedBytes) || core.skipped.survivors() != 0 ||
                   run.values.traits().destroy != nullptr;
  core.for_ranges([&](WorkerCore& worker, std::uint32_t begin, std::uint32_t end) {
    if (core.traits.untuned && run.combining())
      pull_untuned(run, worker, begin, end);
    else
      run.pull_range(worker, begin, end, far);
  });
}

void compute_by_segments(UntypedRun& run) {
  RunCore& core = run.core;
  if (core.traits.has_identity && !run.incoming.all) run.fill_silent_slots();
  const ArcSegments& segments = core.graph.segments;
  const std::size_t first = segments.segment_of(core.skipped.first_lost().value_or(0));
  const std::size_t count = core.stage != nullptr ? core.stage->size() : segments.count() - first;
  core.begin_workers(false);
  std::atomic<std::size_t> next{0};
  core.team.run([&](int thread) {
    for (std::size_t i = next++; i < count; i = next++) {
      core::interruption_point();
      const std::size_t segment = core.stage != nullptr ? segments.segment_of((*core.stage)[i].begin) : first + i;
      run.pull_segment(*core.worker_cores[static_cast<std::size_t>(thread)], segment);
    }
  });
}

void compute_by_push(UntypedRun& run, std::uint64_t sent) {
  RunCore& core = run.core;
  const DistributedGraph& graph = core.graph;
  if (run.inbox.empty()) core.place(run.inbox);
  const std::size_t awake = core.traits.always_active ? graph.local_count : core.active.count();
  const std::size_t work = sent / static_cast<std::size_t>(graph.comm->size()) + awake + run.direct.size();
  core.push_plan.make(graph, run.incoming.all ? nullptr : &run.incoming.set, !core.traits.any_order, work, core.team);
  const std::size_t threads = core.push_plan.receivers().threads;
  const std::size_t rounds = core.push_plan.rounds();
  while (run.push_queues.size() < 2 * threads * threads) run.push_queues.push_back({UntypedVector(run.pushed_message)});
  core.begin_workers(true);
  for (WorkerCore* const worker : core.worker_cores) worker->touched.clear();

  const auto queues_from = [&](std::size_t round, std::size_t sender) {
    return &run.push_queues[(round % 2 * threads + sender) * threads];
  };
  // The queues of a round are filled while those of the round before are read.
  for (std::size_t round = 0; round <= rounds; ++round) {
    core::interruption_point();
    const auto on_thread = [&](int number) {
      const auto thread = static_cast<std::size_t>(number);
      if (thread >= threads) return;
      for (std::size_t sender = 0; round != 0 && sender < threads; ++sender) {
        PushQueue& queue = queues_from(round - 1, sender)[thread];
        run.receive_pushed(*core.worker_cores[thread], queue);
        queue.messages.clear();
      }
      if (round < rounds)
        run.push_along(core.push_plan.piece(round, thread), queues_from(round, thread));
      else
        finish_push(run, thread);
    };
    if (threads == 1)
      on_thread(0);
    else
      core.team.run(on_thread);
  }
}

void for_each_published(const UntypedRun& run, core::FunctionRef<void(std::uint32_t, Slot, double)> visit) {
  const DistributedGraph& graph = run.core.graph;
  if (graph.arcs_from_slot.built()) {
    const Rows<LocalId>& arcs = graph.arcs_from_slot;
    const auto visit_row = [&](std::uint32_t slot) {
      for (std::uint64_t a = arcs.start(slot); a < arcs.start(slot + std::size_t{1}); ++a)
        visit(index(arcs.entries[a]), Slot{slot}, arcs.weights[a]);
    };
    if (!run.incoming.all) return run.incoming.set.for_each(visit_row);
    for (std::uint32_t slot = 0; slot < graph.slot_count(); ++slot) visit_row(slot);
  } else if (run.incoming.all || !run.incoming.set.empty()) {
    const Rows<Slot>& arcs = graph.in_arcs;
    for (std::uint32_t v = 0; v < graph.local_count; ++v)
      for (std::uint64_t a = arcs.start(v); a < arcs.start(v + std::size_t{1}); ++a)
        if (run.incoming.all || run.incoming.set.contains(index(arcs.entries[a])))
          visit(v, arcs.entries[a], arcs.weights[a]);
  }
}

void compute_by_list(UntypedRun& run) {
  for_each_published(run, [&](std::uint32_t v, Slot sender, double weight) {
    if (!run.core.skipped.contains(v)) run.list_message(LocalId{v}, sender, weight);
  });
  DirectList& list = run.direct;
  list.sort();
  const std::size_t work = list.size() + run.core.active.count();
  run.core.for_fixed_ranges(work, [&](WorkerCore& worker, std::uint32_t begin, std::uint32_t end) {
    worker.touched.clear();
    run.compute_listed(worker, list.first_for(begin), list.first_for(end));
    compute_untouched(run, worker, {begin, end}, [](std::uint32_t) { return true; });
  });
}

} // namespace pregel::detail
