// One rank's share of a run: the values, messages and sets that a superstep reads and writes, and how one vertex is
// computed. The ways in which messages reach compute() are functions over it: pull.hpp, push.hpp, list.hpp.
//
// A vertex is computed by one thread, and mostly by the one that owns its range (thread_ranges.hpp), which has touched
// its arcs, value and message slot first.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <limits>
#include <numeric>
#include <optional>
#include <span>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "core/threads/thread_team.hpp"
#include "pregel/engine/detail/push_plan.hpp"
#include "pregel/engine/direct_messages.hpp"
#include "pregel/engine/program.hpp"
#include "pregel/engine/run_report.hpp"
#include "pregel/engine/vertex.hpp"
#include "pregel/engine/vertex_schedule.hpp"
#include "pregel/engine/worker_state.hpp"
#include "pregel/error.hpp"
#include "pregel/graph/thread_ranges.hpp"
#include "pregel/graph/vertex_set.hpp"

namespace pregel {

/// The messages that vertices have sent to all their neighbours in one superstep.
template <class Message>
struct PublishedMessages {
  /// None yet; room for a message a slot is made by RankRun. Local.
  explicit PublishedMessages(const DistributedGraph& graph) : set(graph.slot_count()) {}

  VertexSet set;                      ///< the slots that have published
  core::HugeVector<Message> messages; ///< by slot; no elements where a message has no content
  bool all = false;                   ///< every vertex of the graph has published: `set` need not be looked at
};

/// The result of a part of a fold.
template <class P>
struct Partial {
  ReceivedOf<P> value{}; ///< if `any`
  bool any = false;      ///< the part had a message

  /// Folds one more message in.
  void add(const P& program, const ReceivedOf<P>& message) {
    if (std::exchange(any, true))
      value = program.combine(value, message);
    else
      value = message;
  }
};

/// What a rank keeps while program P runs on its part of a graph. All members are local.
template <class P>
struct RankRun {
  using Value = typename P::Value;     ///< what each vertex keeps
  using Message = typename P::Message; ///< what vertices send
  using Received = ReceivedOf<P>;      ///< what they receive

  /// False for messages that only say that there is one.
  static constexpr bool kHasContent = !std::is_empty_v<Message>;
  /// Below this many vertices or arcs a second thread costs more (about 5 microseconds to start) than it saves.
  static constexpr std::size_t kWorthThreads = 16384;

  /// `on` and `threads` must outlive the run. `workers` are empty: a context for each thread is still to be made.
  RankRun(const DistributedGraph& on, P vertex_program, core::ThreadTeam& threads, bool combines)
      : graph(on),
        team(threads),
        program(std::move(vertex_program)),
        use_combiner(combines),
        ranges(on.in_arcs.offsets, threads.size()),
        incoming(on),
        outgoing(on),
        active(on.local_count),
        next_active(on.local_count),
        touched(on.local_count),
        hubs(on, OrderDependent<P> && !Mutates<P> && combines),
        partials(hubs.blocks().size()),
        skipped(hubs) {
    place(values);
    values.resize(graph.local_count);
    if constexpr (!AlwaysActive<P>) {
      place(last_computed);
      last_computed.assign(graph.local_count, std::numeric_limits<std::uint32_t>::max());
    }
    if constexpr (Waits<P>) waiting.emplace(threads.size(), last_computed, active);
    if constexpr (kHasContent) {
      for (PublishedMessages<Message>* published : {&incoming, &outgoing}) {
        place(published->messages, graph.slot_count() - graph.local_count);
        published->messages.resize(graph.slot_count());
      }
    }
  }

  /// Makes room in `vector` for what the vertices have, and behind it for `mirrors` more, touched first by the threads
  /// that will write it; mirrors, which the exchange writes and all threads read, by all in turn.
  template <class T>
  [[gnu::noinline]] void place(core::HugeVector<T>& vector, std::size_t mirrors = 0) {
    vector.reserve(graph.local_count + mirrors);
    core::first_touch(team, vector.data(), ranges.bounds());
    core::first_touch(team, vector.data() + graph.local_count,
                      std::span<const std::size_t>(core::even_bounds(mirrors, team.size())));
  }

  /// Whether the messages to a vertex are folded into one.
  [[nodiscard]] bool combining() const noexcept { return HasCombiner<P> && use_combiner; }
  /// Whether a vertex computes without any message.
  [[nodiscard]] bool is_active(std::uint32_t v) const noexcept { return AlwaysActive<P> || active.contains(v); }
  /// False for a vertex that has settled. The program does not see values that a confined recovery restores later.
  [[nodiscard]] bool needs_messages([[maybe_unused]] std::uint32_t v) const {
    if constexpr (SettlesVertices<P>)
      return !skipped.has_survived(v) && program.needs_messages(values[v]);
    else
      return true;
  }

  /// False for a message that the vertex is not computed for.
  [[nodiscard]] bool takes([[maybe_unused]] std::uint32_t v, [[maybe_unused]] const Received& message) const {
    if constexpr (FiltersMessages<P>)
      return !skipped.has_survived(v) && program.takes_message(values[v], message);
    else
      return true;
  }
  /// Asks for the memory that computing a vertex in PUSH touches.
  [[gnu::always_inline]] void prefetch_vertex(std::uint32_t v) const noexcept {
    __builtin_prefetch(&values[v], 1);
    __builtin_prefetch(&graph.out_degrees[v]);
    if constexpr (!AlwaysActive<P>) __builtin_prefetch(&last_computed[v], 1);
    if constexpr (kHasContent) {
      __builtin_prefetch(&inbox[v]);
      __builtin_prefetch(&outgoing.messages[v], 1);
    }
  }

  /// What `message` becomes along arc `a` with `weights`.
  template <class Weights>
  [[nodiscard]] Received along(const Message& message, [[maybe_unused]] const Weights& weights,
                               [[maybe_unused]] std::uint64_t a) const {
    if constexpr (HasEdgeFunction<P>)
      return program.along(message, weights[a]);
    else
      return message;
  }
  /// The message that arc `a` with `weights` carries from a slot that has published.
  template <class Weights>
  [[nodiscard]] Received message_along(const Weights& weights, std::uint64_t a, [[maybe_unused]] Slot from) const {
    if constexpr (kHasContent)
      return along(incoming.messages[index(from)], weights, a);
    else
      return along(Message{}, weights, a);
  }
  /// Calls body(weights) with the fastest representation of the weights, or with ones if the program does not look at
  /// them.
  template <class Entry, class Body>
  void with_weights(const Rows<Entry>& rows, Body&& body) const {
    if constexpr (HasEdgeFunction<P> && !requires { requires P::along_ignores_weights; })
      rows.weights.visit(body);
    else
      body(UnitWeights{});
  }

  /// Runs compute() on one vertex, unless it is skipped.
  void compute(WorkerState<P>& worker, std::uint32_t v, std::span<const Received> messages) {
    if (!skipped.contains(v)) [[likely]]
      compute_unskipped(worker, v, messages);
  }
  /// Runs it in any case.
  void compute_unskipped(WorkerState<P>& worker, std::uint32_t v, std::span<const Received> messages) {
    ++worker.counts.computed;
    if constexpr (!AlwaysActive<P>) {
      worker.counts.woken += superstep > 0 && last_computed[v] + std::uint64_t{1} != superstep;
      last_computed[v] = static_cast<std::uint32_t>(superstep);
    }
    Vertex<P> vertex(*this, worker, LocalId{v});
    program.compute(vertex, messages, worker.context);
    if constexpr (AlwaysActive<P>) {
      ++worker.counts.still_active;
    } else if (!vertex.halted()) {
      ++worker.counts.still_active;
      next_active.set_bit(v);
      if (worker.listing) worker.active.push_back(v);
    } else if constexpr (Waits<P>) {
      if (vertex.awaited() != 0) waiting->add(static_cast<std::size_t>(&worker - workers.data()), v, vertex.awaited());
    }
  }

  /// Runs compute_arrays() on as many vertices from `first` on as have `folded` messages; none of them is skipped.
  /// False if the program leaves them to compute(). Not while the worker is listing.
  [[gnu::noinline]] bool compute_arrays(WorkerState<P>& worker, std::uint32_t first,
                                        std::span<const Received> folded) requires ComputesArrays<P> {
    const auto count = static_cast<std::uint32_t>(folded.size());
    const VertexArrays<P> vertices{std::span(values).subspan(first, count),
                                   std::span(graph.out_degrees).subspan(first, count), folded,
                                   std::span(outgoing.messages).subspan(first, count)};
    if (!program.compute_arrays(vertices, worker.context)) return false;
    outgoing.set.set_bits(first, count);
    worker.counts.computed += count;
    worker.counts.still_active += count;
    worker.counts.published += count;
    worker.counts.sent += std::accumulate(vertices.degrees.begin(), vertices.degrees.end(), std::uint64_t{0});
    return true;
  }

  /// Takes a message of `v` to all its neighbours.
  void publish(WorkerState<P>& worker, std::uint32_t v, const Message& message) {
    worker.counts.sent += graph.out_degrees[v];
    if (!outgoing.set.contains(v)) {
      if constexpr (kHasContent) outgoing.messages[v] = message;
      outgoing.set.set_bit(v);
      ++worker.counts.published;
      if (worker.listing) worker.published.push_back(v);
      return;
    }
    publish_again(v, message);
  }
  /// Takes a second one in the same superstep.
  [[gnu::noinline]] void publish_again(std::uint32_t v, const Message& message) {
    if constexpr (HasCombiner<P> && std::is_same_v<Message, Received>) {
      if constexpr (kHasContent) outgoing.messages[v] = program.combine(outgoing.messages[v], message);
    } else {
      throw GraphError(
          "vertex " + std::to_string(number(graph.slot_ids[v])) +
          " called send_to_neighbors() twice in a superstep, and its program has no combiner for what it sends");
    }
  }

  /// Works on vertices begin .. end-1. Called once a range, so its loop is compiled once and not into each caller.
  using RangeBody = std::function<void(WorkerState<P>& worker, std::uint32_t begin, std::uint32_t end)>;
  /// Calls body(worker, begin, end) for pieces of all ranges, on all threads, each its own pieces before those of
  /// others; or for the ranges of `stage`. Skipped vertices are in no piece.
  [[gnu::noinline]] void for_ranges(const RangeBody& body) {
    for (WorkerState<P>& worker : workers) worker.begin(superstep, false);
    const auto on_thread = [&](int thread, std::uint32_t begin, std::uint32_t end) {
      WorkerState<P>& worker = workers[static_cast<std::size_t>(thread)];
      skipped.for_others({begin, end}, [&](std::uint32_t first, std::uint32_t last) { body(worker, first, last); });
      let_messages_travel(worker);
    };
    if (stage != nullptr)
      share_among_threads(team, stage->size(),
                          [&](int thread, std::size_t i) { on_thread(thread, (*stage)[i].begin, (*stage)[i].end); });
    else if (team.size() == 1 || graph.local_count < kWorthThreads)
      on_thread(0, 0, graph.local_count);
    else
      ranges.shared(team, on_thread);
  }
  /// To be called now and then: MPI moves messages only while the main thread is inside it.
  void let_messages_travel(const WorkerState<P>& worker) const {
    if (in_transit != nullptr && &worker == workers.data()) in_transit->progress();
  }
  /// Calls body(worker, begin, end) once a thread with that thread's fixed range, or once with everything if `work` is
  /// little.
  [[gnu::noinline]] void for_fixed_ranges(std::size_t work, const RangeBody& body) {
    if (team.size() == 1 || work < kWorthThreads) {
      for (WorkerState<P>& worker : workers) worker.begin(superstep, true);
      body(workers[0], std::uint32_t{0}, graph.local_count);
      return;
    }
    for (WorkerState<P>& worker : workers) worker.begin(superstep, false);
    ranges.fixed(team, [&](int thread, std::uint32_t begin, std::uint32_t end) {
      body(workers[static_cast<std::size_t>(thread)], begin, end);
    });
  }

  /// Computes the vertices that have not halted, without messages: all of them in superstep 0.
  void compute_active() {
    if (superstep == 0 || AlwaysActive<P>) {
      for_ranges([&](WorkerState<P>& worker, std::uint32_t begin, std::uint32_t end) {
        for (std::uint32_t v = begin; v < end; ++v) compute_unskipped(worker, v, {});
      });
    } else if (active.listed() && (team.size() == 1 || active.count() < kWorthThreads)) {
      for (WorkerState<P>& worker : workers) worker.begin(superstep, true);
      for (const std::uint32_t v : active.members()) compute(workers[0], v, {});
    } else {
      for_ranges([&](WorkerState<P>& worker, std::uint32_t begin, std::uint32_t end) {
        for (std::uint32_t v = begin; v < end; ++v) {
          if (active.contains(v)) compute(worker, v, {});
        }
      });
    }
  }

  /// Closes a compute phase: merges the threads' counts and sets, and forgets the messages that were read.
  SuperstepCounts end_of_compute() {
    SuperstepCounts total;
    active.clear();
    for (WorkerState<P>& worker : workers) {
      total += worker.counts;
      outgoing.set.account(worker.counts.published, worker.published, worker.listing);
      if constexpr (!AlwaysActive<P>) next_active.account(worker.counts.still_active, worker.active, worker.listing);
      worker.counts = {};
    }
    if (total.published != graph.local_count) outgoing.set.relist_if_few();
    next_active.relist_if_few();
    std::swap(active, next_active);
    if (!incoming.all) incoming.set.clear();
    incoming.all = false;
    direct.clear();
    return total;
  }

  /// Moves all threads' messages to given ids to the first thread's outbox, and returns that.
  [[gnu::noinline]] std::vector<DirectMessage<Received>>& merged_outbox() {
    std::vector<DirectMessage<Received>>& outbox = workers[0].outbox;
    for (WorkerState<P>& worker : std::span(workers).subspan(1)) {
      outbox.insert(outbox.end(), worker.outbox.begin(), worker.outbox.end());
      worker.outbox.clear();
    }
    return outbox;
  }
  /// Takes them out, combined by target where the combiner allows it. combine() may throw.
  [[nodiscard]] std::vector<DirectMessage<Received>> collect_outbox() {
    std::vector<DirectMessage<Received>> outbox = std::exchange(merged_outbox(), {});
    if constexpr (OrderIndependent<P>) {
      if (use_combiner)
        combine_by_target(outbox, [&](const Received& a, const Received& b) { return program.combine(a, b); });
    }
    return outbox;
  }

  const DistributedGraph& graph; ///< this rank's part
  core::ThreadTeam& team;        ///< this rank's threads
  P program;                     ///< with what its master() has changed
  bool use_combiner;             ///< false: deliver every message by itself even if the program combines
  std::uint64_t superstep = 0;   ///< that is running
  ThreadRanges ranges;           ///< which thread computes which vertices

  core::HugeVector<Value> values;                ///< by LocalId
  PublishedMessages<Message> incoming,           ///< sent in the superstep before, read in this one
      outgoing;                                  ///< sent in this one
  DirectMessages<Received> direct;               ///< to given ids, read in this one
  VertexSet active,                              ///< who has not halted; unused where all always are
      next_active;                               ///< the same for the next superstep
  core::HugeVector<std::uint32_t> last_computed; ///< the superstep in which each vertex last ran compute()
  std::vector<WorkerState<P>> workers;           ///< one a thread

  core::HugeVector<Received> inbox;                 ///< PUSH: what a touched vertex has received, folded
  VertexSet touched;                                ///< PUSH and LIST: vertices that have received something
  detail::PushPlan push_plan;                       ///< of this superstep
  std::vector<detail::Mailbox<Received>> mailboxes; ///< PUSH: by the parity of the round, sending and receiving thread
  std::optional<detail::WaitingVertices> waiting;   ///< if the program waits

  HubBlocks hubs;                   ///< vertices that are folded in blocks
  std::vector<Partial<P>> partials; ///< by block
  SkippedVertices skipped;          ///< that compute() leaves out

  std::function<OutEdgeRange(LocalId)> out_edges; ///< of a graph that mutates

  const std::vector<VertexRange>* stage = nullptr; ///< PULL computes these vertices; null: all
  BoundaryExchange* in_transit = nullptr;          ///< has messages of the stage before on their way
};

// The members of Vertex that reach into the run.

template <class P>
GlobalId Vertex<P>::id() const noexcept {
  return run_.graph.slot_ids[index(local_)];
}
template <class P>
std::uint32_t Vertex<P>::degree() const noexcept {
  return run_.graph.out_degrees[index(local_)];
}
template <class P>
typename P::Value& Vertex<P>::value() noexcept {
  return run_.values[index(local_)];
}
template <class P>
const typename P::Value& Vertex<P>::value() const noexcept {
  return run_.values[index(local_)];
}
template <class P>
OutEdgeRange Vertex<P>::edges() const {
  if (Mutates<P> && run_.out_edges) return run_.out_edges(local_);
  const Rows<GlobalId>& rows = run_.graph.out_edges;
  if (!rows.built()) throw GraphError("vertex.edges() needs a graph that was built with GraphNeeds::out_edges");
  return {rows, local_};
}
template <class P>
void Vertex<P>::send_to_neighbors(const Message& message) {
  run_.publish(worker_, index(local_), message);
}
template <class P>
void Vertex<P>::send(GlobalId target, const Received& message) {
  worker_.outbox.push_back({target, id(), message});
  ++worker_.counts.direct;
}

} // namespace pregel
