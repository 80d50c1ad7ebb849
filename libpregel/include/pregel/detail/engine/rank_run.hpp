// One rank's share of a run: the values, messages and sets that a superstep reads and writes, and how one vertex is
// computed. The ways in which messages reach compute() are functions over it: pull.hpp, push.hpp, list.hpp.
//
// A vertex is computed by one thread, and mostly by the one that owns its range (thread_ranges.hpp), which has touched
// its arcs, value and message slot first.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <limits>
#include <numeric>
#include <optional>
#include <span>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "core/threads/thread_team.hpp"
#include "pregel/detail/engine/delivery/direct_messages.hpp"
#include "pregel/detail/engine/run_core.hpp"
#include "pregel/detail/engine/services/run_report.hpp"
#include "pregel/detail/engine/vertex.hpp"
#include "pregel/detail/engine/vertex_schedule.hpp"
#include "pregel/detail/engine/worker_state.hpp"
#include "pregel/detail/graph/thread_ranges.hpp"
#include "pregel/detail/graph/vertex_set.hpp"
#include "pregel/engine/program.hpp"
#include "pregel/error.hpp"

namespace pregel {

/// The messages that vertices have sent to all their neighbours in one superstep.
template <class Message>
struct PublishedMessages : detail::Publishers {
  /// None yet; room for a message a slot is made by RankRun. Local.
  explicit PublishedMessages(const DistributedGraph& graph) : Publishers(graph) {}

  detail::TypedVector<Message> messages; ///< by slot; no elements where a message has no content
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
struct RankRun : detail::RunCore {
  using Value = typename P::Value;     ///< what each vertex keeps
  using Message = typename P::Message; ///< what vertices send
  using Received = ReceivedOf<P>;      ///< what they receive

  /// False for messages that only say that there is one.
  static constexpr bool kHasContent = !std::is_empty_v<Message>;

  /// `on` and `threads` must outlive the run. `workers` are empty until add_workers().
  [[gnu::cold]] RankRun(const DistributedGraph& on, P vertex_program, core::ThreadTeam& threads, bool combines)
      : RunCore(on, detail::kProgramTraits<P>, threads, combines),
        program(std::move(vertex_program)),
        incoming(on),
        outgoing(on) {
    static_assert(std::is_default_constructible_v<Value> && std::is_default_constructible_v<Message> &&
                      std::is_default_constructible_v<Received>,
                  "values and messages need a default constructor");
    partials.resize(hubs.blocks().size());
    place(values);
    if constexpr (kHasContent) {
      place(incoming.messages, graph.slot_count() - graph.local_count);
      place(outgoing.messages, graph.slot_count() - graph.local_count);
    }
  }

  /// Makes the state of each thread, once. `board` must outlive the run.
  [[gnu::cold]] void add_workers(AggregatorBoard& board, std::uint64_t seed) {
    for (int t = 0; t < team.size(); ++t)
      workers.append(WorkerState<P>(Context(board, board.of_thread(t), graph.vertex_count, seed)));
    for (std::size_t t = 0; t < workers.size(); ++t) register_worker(t, workers[t], workers[t].outbox);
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
    graph.prefetch_degree(v);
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
    if constexpr (detail::Untuned<P>)
      compute_out_of_line(worker, v, messages);
    else
      compute_inline(worker, v, messages);
  }
  /// The one copy of compute() that is called from outside the hot loops.
  [[gnu::flatten, gnu::noinline]] void compute_out_of_line(WorkerState<P>& worker, std::uint32_t v,
                                                           std::span<const Received> messages) {
    compute_inline(worker, v, messages);
  }
  /// The body of both.
  void compute_inline(WorkerState<P>& worker, std::uint32_t v, std::span<const Received> messages) {
    if constexpr (detail::ComputesBatches<P>)
      program.add_to_batch(*this, worker, v, messages);
    else
      compute_alone(worker, v, messages);
  }
  /// The same without a batch.
  void compute_alone(WorkerState<P>& worker, std::uint32_t v, std::span<const Received> messages) {
    ++worker.counts.computed;
    if constexpr (!AlwaysActive<P>) {
      worker.counts.woken += superstep > 0 && last_computed[v] + std::uint64_t{1} != superstep;
      last_computed[v] = static_cast<std::uint32_t>(superstep);
    }
    Vertex<P> vertex(*this, worker, LocalId{v});
    program.compute(vertex, messages, worker.context);
    vertex.end_row();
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
    const VertexArrays<P> vertices{{&values[first], count},
                                   degrees_of(worker, first, count),
                                   folded,
                                   {&outgoing.messages[first], count},
                                   LocalId{first}};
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
    worker.counts.sent += graph.degree(v);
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
      refuse_second_message(v);
    }
  }

  /// Takes a message of `v` to one vertex. A target with an address need not have its id.
  void send(WorkerState<P>& worker, std::uint32_t v, detail::AddressedVertex target, const Received& message) {
    if constexpr (OnlyImproves<P> && detail::CombinesBytes<P>) {
      if (worker.offers != nullptr && target.address != detail::kNoAddress) [[likely]]
        return worker.offers->template append_unset<detail::Addressed<Received>>().set(target.address, message);
    }
    ++worker.counts.direct;
    if constexpr (detail::CombinesBytes<P> && OrderIndependent<P>) {
      if (target.address < worker.combined_count) [[likely]]
        return worker.buffers->combined.add(program, target.address, message);
    } else if constexpr (core::Transferable<Received>) {
      if (worker.writer != nullptr && target.address != detail::kNoAddress) [[likely]]
        return worker.writer->add({target.address, v}, message);
    }
    if constexpr (core::Transferable<Received>)
      store(worker, v, target, Received(message)); // as a copy, so that the usual case has it in a register
    else
      store(worker, v, target, message);
  }
  /// The same in the rarer cases.
  [[gnu::noinline]] void store(WorkerState<P>& worker, std::uint32_t v, detail::AddressedVertex target,
                               const Received& message) {
    if constexpr (detail::CombinesBytes<P> && OrderIndependent<P>) {
      detail::SendBuffers* const buffers = worker.buffers;
      if (buffers != nullptr && target.address < buffers->combinable) {
        worker.combined_count = buffers->combinable;
        buffers->combined.make_room(buffers->combinable);
        return buffers->combined.add(program, target.address, message);
      }
      if (buffers != nullptr && target.address == detail::kNoAddress) {
        worker.outbox.push_back({target.id, graph.id_at(v), message});
        if (worker.outbox.size() < buffers->full_outbox) return;
        detail::combine_outbox(worker.outbox, [this](void* total, const void* more) {
          auto& sum = *static_cast<Received*>(total);
          sum = program.combine(sum, *static_cast<const Received*>(more));
        });
        buffers->full_outbox = std::max(buffers->full_outbox, 2 * worker.outbox.size());
        return;
      }
    }
    if constexpr (core::Transferable<Received>) {
      if (worker.writer != nullptr && target.address != detail::kNoAddress)
        return worker.writer->add({target.address, v}, message);
      if (worker.writer != nullptr)
        return worker.writer->add_bytes(target, graph.id_at(v), std::as_bytes(std::span(&message, 1)));
    } else if constexpr (detail::SendsFlatLists<P>) {
      if (worker.writer != nullptr)
        return worker.writer->add_bytes(target, graph.id_at(v), std::as_bytes(std::span(message)));
    }
    worker.outbox.push_back({id_of(target), graph.id_at(v), message});
  }
  /// RunCore::leave_rows() with a copy, so that the usual case has the message in a register.
  [[gnu::noinline]] void leave_rows_with(WorkerState<P>& worker, std::uint32_t v, std::uint32_t count, Received message,
                                         bool is_regular) {
    leave_rows(worker, v, count, &message, is_regular);
  }
  /// Takes the one message of `v` along all its edges.
  void keep_row(WorkerState<P>& worker, std::uint32_t v, std::uint32_t degree, const Received& message) {
    outgoing.messages[v] = message;
    row_senders.set_bit(v);
    worker.edge_messages.in_rows += degree;
    worker.counts.direct += degree;
  }
  /// For ComputesBatches: to be called when a thread has come to the end of its vertices.
  void end_batch([[maybe_unused]] WorkerState<P>& worker) {
    if constexpr (detail::ComputesBatches<P>) program.end_batch(*this, worker);
  }

  P program;                                   ///< with what its master() has changed
  detail::TypedVector<Value> values;           ///< by LocalId
  PublishedMessages<Message> incoming,         ///< sent in the superstep before, read in this one
      outgoing;                                ///< sent in this one
  DirectMessages<Received> direct;             ///< to given ids, read in this one
  detail::TypedVector<WorkerState<P>> workers; ///< one a thread
  detail::TypedVector<Received> inbox;         ///< PUSH: what a touched vertex has received, folded
  detail::TypedVector<Partial<P>> partials;    ///< by block of a hub
};

// The members of Vertex that reach into the run.

template <class P>
GlobalId Vertex<P>::id() const noexcept {
  return run_.graph.id_at(index(local_));
}
template <class P>
std::uint32_t Vertex<P>::degree() const noexcept {
  return run_.graph.degree(index(local_));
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
  if constexpr (Mutates<P>) {
    if (run_.out_edges) return run_.out_edges(local_);
    if (run_.graph.out_edges.built()) return {run_.graph.out_edges, local_};
  }
  if (run_.edges.out.offsets == nullptr) detail::RunCore::refuse_out_edges();
  return {run_.edges.out, local_, &last_edge_};
}
template <class P>
InEdgeRange Vertex<P>::in_edges() const {
  (void)&detail::kNotesInEdges<P>;
  if (run_.edges.in.offsets == nullptr) detail::RunCore::refuse_in_edges();
  return {run_.edges.in, local_, nullptr};
}
template <class P>
void Vertex<P>::send_to_neighbors(const Message& message) {
  if constexpr (OnlyImproves<P>) {
    if (worker_.offers != nullptr) {
      for (const OutEdgeView edge : edges()) send(edge.target, run_.along(message, &edge.weight, 0));
      return;
    }
  }
  run_.publish(worker_, index(local_), message);
}
template <class P>
void Vertex<P>::send(GlobalId target, const Received& message) {
  // In a loop over the edges this is known at compile time, and the loop then reads no ids.
  const bool is_along_edge = target == last_edge_.target.id;
  if constexpr (detail::KeepsRows<P>) {
    const std::uint32_t position = last_edge_.position;
    const bool is_regular = is_along_edge && last_edge_.target.address != detail::kNoAddress && position >= row_length_;
    if (worker_.keeps_rows && is_regular && position == row_length_) {
      if (row_length_ == 0) row_message_ = message;
      // NOLINTNEXTLINE(bugprone-suspicious-memory-comparison): a difference in padding only costs time
      if (row_length_ == 0 || std::memcmp(&row_message_, &message, sizeof message) == 0) return void(++row_length_);
    }
    if (worker_.keeps_rows || (worker_.edge_slots != nullptr && !is_regular)) [[unlikely]]
      run_.leave_rows_with(worker_, index(local_), row_length_, row_message_, is_regular);
    if (std::byte* const slots = worker_.edge_slots) {
      std::uint8_t* const is_sent = worker_.is_sent;
      std::memcpy(slots + last_edge_.edge * sizeof message, &message, sizeof message);
      is_sent[last_edge_.edge] = 1;
      row_length_ = position + 1;
      ++worker_.edge_messages.in_slots;
      ++worker_.counts.direct;
      return;
    }
  }
  if (is_along_edge)
    run_.send(worker_, index(local_), {kNoVertex, last_edge_.target.address}, message);
  else
    run_.send(worker_, index(local_), {target, run_.address_of(target)}, message);
}
template <class P>
void Vertex<P>::end_row() {
  if constexpr (detail::KeepsRows<P>) {
    if (row_length_ == 0 || !worker_.keeps_rows) return;
    if (row_length_ == degree() && !run_.outgoing.set.contains(index(local_)))
      run_.keep_row(worker_, index(local_), row_length_, row_message_);
    else
      run_.leave_rows_with(worker_, index(local_), row_length_, row_message_, true);
  }
}

} // namespace pregel
