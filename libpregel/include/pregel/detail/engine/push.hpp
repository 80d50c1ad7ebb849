// PUSH: few slots have published, so each walks its arcs to local vertices and combines into what these have received;
// then the touched vertices compute. If the combiner depends on the order, slots are walked in ascending order of their
// global ids.
//
// Each thread walks a piece of the arcs (push_plan.hpp), drops the messages that nobody wants, and queues the
// others for the thread of their target. That thread reads its queues in the order of the pieces, so the order of the
// senders is kept, and no atomic operation is needed.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <type_traits>
#include <vector>

#include "pregel/detail/engine/rank_run.hpp"
#include "pregel/detail/engine/untyped_run.hpp"

namespace pregel {
/// \cond INTERNAL
namespace detail {

/// An element of a PushQueue.
template <class Received>
struct PushedMessage {
  std::uint32_t target;                   ///< a local vertex
  std::uint32_t sender;                   ///< a slot
  [[no_unique_address]] Received message; ///< after the edge function
};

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

/// Fills `queues`, one for each receiving thread, with the messages along the arcs of `piece`.
template <class P>
[[gnu::noinline]] void push_along(const RankRun<P>& run, ArcPiece piece, PushQueue* queues) {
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
      queues[thread_of(batch.targets[i])].messages.append(
          PushedMessage<ReceivedOf<P>>{batch.targets[i], batch.senders[i], message(i)});
  }
}

template <class P>
[[gnu::flatten]] void receive_pushed(RankRun<P>& run, WorkerState<P>& worker, const PushQueue& queue) {
  constexpr std::size_t kAhead = 16;
  const auto* const pushed = queue.messages.begin_as<PushedMessage<ReceivedOf<P>>>();
  for (std::size_t i = 0, count = queue.messages.count(); i < count; ++i) {
    if constexpr (!kEmptyReceived<P>) __builtin_prefetch(&run.inbox[pushed[std::min(i + kAhead, count - 1)].target], 1);
    const auto& [v, sender, message] = pushed[i];
    if (!OrderDependent<P> || !run.hubs.contains(v))
      receive(run, worker, v, message);
    else
      run.partials[run.hubs.block_of(v, run.graph.id_at(sender))].add(run.program, message);
  }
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

/// \endcond
} // namespace pregel
