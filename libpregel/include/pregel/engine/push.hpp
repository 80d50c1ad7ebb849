// PUSH: few slots have published, so each walks its arcs to local vertices and combines into what these have received;
// then the touched vertices compute. If the combiner depends on the order, slots are walked in ascending order of their
// global ids.
//
// Each thread walks a piece of the arcs (detail/push_plan.hpp), drops the messages that nobody wants, and mails the
// others to the thread of their target. That thread reads its mail in the order of the pieces, so the order of the
// senders is kept, and no atomic operation is needed.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <type_traits>
#include <vector>

#include "pregel/engine/rank_run.hpp"

namespace pregel {
/// \cond INTERNAL
namespace detail {

template <class P>
inline constexpr bool kEmptyReceived = std::is_empty_v<ReceivedOf<P>>;

template <class P>
void receive(RankRun<P>& run, WorkerState<P>& worker, std::uint32_t v, const ReceivedOf<P>& message) {
  if (!run.touched.contains(v)) {
    run.touched.set_bit(v);
    worker.touched.push_back(v);
    if constexpr (!kEmptyReceived<P>) run.inbox[v] = message;
  } else if constexpr (!kEmptyReceived<P> && (!ExitsEarly<P> || OrderIndependent<P>)) {
    run.inbox[v] = run.program.combine(run.inbox[v], message);
  }
}

/// Fills `boxes`, one for each receiving thread, with the messages along the arcs of `piece`.
template <class P>
[[gnu::noinline]] void send_mail(const RankRun<P>& run, ArcPiece piece, Mailbox<ReceivedOf<P>>* boxes) {
  const ReceivingThread thread_of = run.push_plan.receivers();
  ArcBatch batch;
  const auto message = [&](std::size_t i) { return run.message_along(batch.weights, i, Slot{batch.senders[i]}); };
  while (piece.take(run.graph.arcs_from_slot, HasEdgeFunction<P>, batch)) {
    std::array<std::uint16_t, ArcBatch::kSize> wanted;
    std::size_t count = 0;
    for (std::size_t i = 0; i < batch.count; ++i) { // without a branch, so that the cache misses overlap
      wanted[count] = static_cast<std::uint16_t>(i);
      if constexpr (FiltersMessages<P>)
        count += run.needs_messages(batch.targets[i]) && run.takes(batch.targets[i], message(i)) ? 1 : 0;
      else
        count += run.needs_messages(batch.targets[i]) ? 1 : 0;
    }
    for (const std::size_t i : std::span(wanted).first(count))
      boxes[thread_of(batch.targets[i])].mail.push_back({batch.targets[i], batch.senders[i], message(i)});
  }
}

template <class P>
void read_mail(RankRun<P>& run, WorkerState<P>& worker, Mailbox<ReceivedOf<P>>& box) {
  constexpr std::size_t kAhead = 16;
  const auto* const mail = box.mail.data();
  for (std::size_t i = 0, count = box.mail.size(); i < count; ++i) {
    if constexpr (!kEmptyReceived<P>) __builtin_prefetch(&run.inbox[mail[std::min(i + kAhead, count - 1)].target], 1);
    const auto& [v, sender, message] = mail[i];
    if (!OrderDependent<P> || !run.hubs.contains(v))
      receive(run, worker, v, message);
    else
      run.partials[run.hubs.block_of(v, run.graph.slot_ids[sender])].add(run.program, message);
  }
  box.mail.clear();
}

/// Computes the active vertices of begin .. end-1 for which is_own(v) holds and that are not in run.touched, and takes
/// those of the worker out of it.
template <class P, class IsOwn>
void compute_untouched(RankRun<P>& run, WorkerState<P>& worker, std::uint32_t begin, std::uint32_t end, IsOwn is_own) {
  const auto visit = [&](std::uint32_t v) {
    if (v >= begin && v < end && is_own(v) && !run.touched.contains(v)) run.compute(worker, v, {});
  };
  if constexpr (AlwaysActive<P>) {
    for (std::uint32_t v = begin; v < end; ++v) visit(v);
  } else if (!run.active.empty()) {
    run.active.for_each(visit);
  }
  for (const std::uint32_t v : worker.touched) run.touched.clear_word_of(v);
}

/// Computes the vertices that have received something.
template <class P>
[[gnu::flatten, gnu::noinline]] void compute_touched(RankRun<P>& run, WorkerState<P>& worker) {
  constexpr std::size_t kAhead = 12;
  const std::span<const std::uint32_t> touched = worker.touched;
  for (std::size_t i = 0; i < touched.size(); ++i) {
    run.prefetch_vertex(touched[std::min(i + kAhead, touched.size() - 1)]);
    run.compute(worker, touched[i], {&run.inbox[touched[i]], 1});
  }
}

} // namespace detail

/// Computes every vertex that is active or has messages. `sent`: messages to neighbours, of all ranks. Local.
template <HasCombiner P>
void compute_by_push(RankRun<P>& run, std::uint64_t sent) {
  const DistributedGraph& graph = run.graph;
  if (run.inbox.size() < graph.local_count) {
    run.place(run.inbox);
    run.inbox.resize(graph.local_count);
  }
  const std::size_t awake = AlwaysActive<P> ? graph.local_count : run.active.count();
  const std::size_t work = sent / static_cast<std::size_t>(graph.comm->size()) + awake + run.direct.size();
  run.push_plan.make(graph, run.incoming.all ? nullptr : &run.incoming.set, !OrderIndependent<P>, work, run.team);
  const detail::ReceivingThread thread_of = run.push_plan.receivers();
  const std::size_t threads = thread_of.threads, rounds = run.push_plan.rounds();
  if (run.mailboxes.size() < 2 * threads * threads) run.mailboxes.resize(2 * threads * threads);
  for (WorkerState<P>& worker : run.workers) {
    worker.begin(run.superstep, true);
    worker.touched.clear();
  }

  std::size_t round = 0; // its mail is written while that of the round before is read
  const auto boxes_of = [&](std::size_t r, std::size_t from) {
    return &run.mailboxes[(r % 2 * threads + from) * threads];
  };
  const std::function<void(int)> work_of_round = [&](int number) {
    const auto thread = static_cast<std::size_t>(number);
    if (thread >= threads) return;
    WorkerState<P>& worker = run.workers[thread];
    for (std::size_t from = 0; round != 0 && from < threads; ++from)
      detail::read_mail(run, worker, boxes_of(round - 1, from)[thread]);
    if (round < rounds) return detail::send_mail(run, run.push_plan.piece(round, thread), boxes_of(round, thread));

    const auto is_own = [=](std::uint32_t v) { return thread_of(v) == thread; };
    for (const ReceivedMessage<ReceivedOf<P>>& m : run.direct.in_range(0, graph.local_count)) {
      const std::uint32_t v = index(m.target);
      if (is_own(v) && run.needs_messages(v) && run.takes(v, m.message)) detail::receive(run, worker, v, m.message);
    }
    run.push_plan.order_if_many(run.touched, thread, worker.touched);
    detail::compute_touched(run, worker);
    detail::compute_untouched(run, worker, 0, graph.local_count, is_own);
  };
  for (; round <= rounds; ++round) threads == 1 ? work_of_round(0) : run.team.run(work_of_round);
}

/// \endcond
} // namespace pregel
