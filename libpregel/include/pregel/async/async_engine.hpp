// Runs a vertex program (pregel/engine/program.hpp) without barriers: a vertex computes as soon as it has a message.
//
// The program is the one that Engine runs. It declares that it is safe for that,
//
//   static constexpr bool async_safe = true;
//
// which promises that its result does not depend on when, in which order and in how many portions messages arrive, and
// that along() distributes over combine(): messages are combined before they cross an arc too. Minimum and sum of
// distances, labels and changes are of this kind. Three more members are optional:
//
//   bool wakes(value, message) const   false: the vertex is not scheduled for this message, which is all that it has
//                                      got since it computed last. The message stays, and is combined with later ones.
//   static T digest(value)             the part of a value that wakes() needs, and gets instead: the less, the faster
//   double priority(message) const     for Schedule::priority: the smallest computes first
//
// Context::superstep() is 0 in the first computation of each vertex, which has no messages, and 1 afterwards. When all
// is quiet, master() runs on what the aggregators were fed since it ran last. If it wakes all vertices the run goes on,
// and superstep() grows by one (the phases of Han, Daudjee, "Giraph unchained", VLDB 2015).
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "core/mpi/agreement.hpp"
#include "pregel/detail/engine/async/worklist_engine.hpp"
#include "pregel/detail/engine/checked_program.hpp"
#include "pregel/detail/engine/rank_run.hpp"
#include "pregel/detail/engine/services/saved_run.hpp"

namespace pregel {

/// The program declares that it may run without barriers.
template <class P>
concept AsyncSafe = requires {
  requires P::async_safe;
};
/// What wakes() of program P gets of a value. Local.
template <class P>
[[nodiscard]] decltype(auto) digest_of(const typename P::Value& value) {
  if constexpr (requires { &P::digest; })
    return P::digest(value);
  else
    return value;
}
/// It says which messages are worth a computation.
template <class P>
concept FiltersWakeups = requires(const P& p, const typename P::Value& v, const typename P::Message& m) {
  { p.wakes(digest_of<P>(v), m) } -> std::convertible_to<bool>;
};
/// It says which messages are urgent.
template <class P>
concept HasPriority = requires(const P& p, const typename P::Message& m) {
  { p.priority(m) } -> std::convertible_to<double>;
};

/// Runs a vertex program P on one rank's part of a graph, without barriers. run() is collective, the other members are
/// local.
template <class P>
class AsyncEngine final : public WorklistEngine<AsyncEngine<P>, typename P::Message> {
  static_assert(VertexProgram<P>, "compute(Vertex<P>&, std::span<const Message>, Context&) const is missing");
  static_assert(CheckedProgram<P>::kPassed);
  static_assert(AsyncSafe<P>, "the program does not declare `static constexpr bool async_safe = true`");
  static_assert(HasCombiner<P> && std::is_same_v<typename P::Message, ReceivedOf<P>> &&
                    std::is_trivially_copyable_v<typename P::Message>,
                "without barriers a program needs combine() and one trivially copyable type of messages");
  static_assert(!std::is_empty_v<typename P::Message>, "without barriers a message needs a content");
  static_assert(!AlwaysActive<P> && !Mutates<P>, "without barriers vertices must halt, and the graph cannot change");
  static_assert(!HasMaster<P> || HasConstantMaster<P>, "without barriers master() must be const");
  static_assert(FiltersWakeups<P> || !(requires { &P::wakes; }), "expected: bool wakes(Value, Message) const");
  static_assert(HasPriority<P> || !(requires { &P::priority; }), "expected: double priority(Message) const");

 public:
  using Value = typename P::Value;     ///< what each vertex keeps
  using Message = typename P::Message; ///< what vertices send

  /// `graph`, built with GraphNeeds::push, and `team` must outlive the engine.
  [[gnu::noinline]] AsyncEngine(const DistributedGraph& graph, P program, core::ThreadTeam& team, RunOptions options,
                                AsyncOptions async)
      : Base(graph, team, std::move(options), std::move(async)),
        run_(graph, std::move(program), team, true),
        inboxes_(graph.local_count) {
    run_.incoming.messages = {}; // the inboxes take their place
    AggregatorRegistry registry;
    if constexpr (DeclaresAggregators<P>) run_.program.declare(registry);
    this->board_ = AggregatorBoard(registry.declarations(), team.size());
    if (this->board_.has_custom()) throw GraphError("an aggregator of the program's own type needs barriers");
    run_.add_workers(this->board_, this->options_.seed);
  }

  /// By LocalId.
  [[nodiscard]] std::span<const Value> values() const noexcept { return run_.values; }
  /// The same, to set start values before run().
  [[nodiscard]] std::span<Value> values() noexcept { return run_.values; }

 private:
  using Base = WorklistEngine<AsyncEngine, Message>;
  using Lane = typename Base::Lane;
  friend Base;
  static constexpr bool kSweeps = true, kReadsWeights = HasEdgeFunction<P>;

  [[nodiscard]] static Message nothing() {
    if constexpr (HasIdentityElement<P>)
      return P::neutral();
    else
      return {};
  }
  using Digest = std::remove_cvref_t<decltype(digest_of<P>(std::declval<const Value&>()))>;
  /// A small digest is copied into the inbox, so that a delivery touches one cache line.
  static constexpr bool kCopiesDigests =
      FiltersWakeups<P> && std::is_trivially_copyable_v<Digest> && sizeof(Digest) <= 16;
  struct Inbox {
    Message message = nothing(); // all that has arrived since the vertex computed, combined
    [[no_unique_address]] WorkState state;
    [[no_unique_address]] std::conditional_t<kCopiesDigests, Digest, std::monostate> digest{};
  };
  static constexpr std::uint8_t kHasMessage = 1, kScheduled = 2; // in a checkpoint's column "state"

  [[nodiscard]] WorkState& state_of(std::uint32_t v) noexcept { return inboxes_[v].state; }
  [[nodiscard]] Message combine(const Message& a, const Message& b) const { return run_.program.combine(a, b); }
  [[nodiscard]] Message along(const Message& message, [[maybe_unused]] double weight) const {
    if constexpr (HasEdgeFunction<P>)
      return run_.program.along(message, weight);
    else
      return message;
  }
  [[nodiscard]] bool wakes([[maybe_unused]] const Inbox& inbox, [[maybe_unused]] std::uint32_t v) const {
    if constexpr (kCopiesDigests)
      return run_.program.wakes(inbox.digest, inbox.message);
    else if constexpr (FiltersWakeups<P>)
      return run_.program.wakes(digest_of<P>(run_.values[v]), inbox.message);
    else
      return run_.needs_messages(v);
  }

  void copy_digest([[maybe_unused]] std::uint32_t v) {
    if constexpr (kCopiesDigests) inboxes_[v].digest = digest_of<P>(run_.values[v]);
  }

  void schedule(Lane& lane, std::uint32_t v) {
    Inbox& inbox = inboxes_[v];
    double priority = AsyncWorklist::kLast;
    if constexpr (HasPriority<P>) {
      if (lane.worklist.by_priority() && inbox.state.has_message) priority = run_.program.priority(inbox.message);
    }
    lane.worklist.push(v, inbox.state, priority);
  }

  [[gnu::always_inline]] void prefetch_target(std::uint32_t v) const noexcept { Base::prefetch(&inboxes_[v]); }
  [[gnu::always_inline]] void prefetch_vertex(std::uint32_t v) const noexcept {
    Base::prefetch(&inboxes_[v]);
    Base::prefetch(&run_.values[v]);
    Base::prefetch(&this->graph_.out_degrees[v]);
    Base::prefetch(run_.outgoing.messages.data() + v);
  }
  void compute_vertex(std::size_t thread, std::uint32_t v) {
    WorkerState<P>& worker = run_.workers[thread];
    Lane& lane = this->lanes_[thread];
    Inbox& inbox = inboxes_[v];
    const std::size_t messages = std::exchange(inbox.state.has_message, false) ? 1 : 0;
    const Message message = std::exchange(inbox.message, nothing());
    Vertex<P> vertex(run_, worker, LocalId{v});
    run_.program.compute(vertex, std::span<const Message>(&message, messages), worker.context);
    copy_digest(v);
    if (std::exchange(worker.counts.published, 0) != 0) {
      run_.outgoing.set.clear_word_of(v);
      this->emit(thread, v, run_.outgoing.messages[v]);
    }
    lane.counts.sent += std::exchange(worker.counts.sent, 0) + std::exchange(worker.counts.direct, 0);
    if (!vertex.halted()) schedule(lane, v);
    if (Waits<P> && vertex.awaited() != 0)
      throw GraphError("without barriers a vertex cannot wait for a bucket or a superstep");
  }

  void announce(std::uint32_t /*slot*/, const Message& /*message*/) {}
  /// Calls visit(inbox, v, message along the arc) for each target.
  template <class WeightOf, class Visit>
  void for_targets(std::span<const LocalId> targets, const Message message, WeightOf weight_of, Visit visit) {
    constexpr std::size_t kAhead = 16;
    Inbox* const inboxes = inboxes_.data();
    const auto visit_target = [&](std::size_t i) {
      const std::uint32_t v = index(targets[i]);
      visit(inboxes[v], v, along(message, weight_of(i)));
    };
    std::size_t i = 0;
    for (; i + kAhead < targets.size(); ++i) {
      __builtin_prefetch(inboxes + index(targets[i + kAhead]));
      visit_target(i);
    }
    for (; i < targets.size(); ++i) visit_target(i);
  }
  /// The hottest loop. Most messages schedule nothing, and take no branch that is hard to predict.
  template <class WeightOf>
  void deliver(Lane& lane, std::span<const LocalId> targets, const Message message, WeightOf weight_of) {
    const bool by_priority = lane.worklist.by_priority();
    for_targets(targets, message, weight_of, [&](Inbox& inbox, std::uint32_t v, const Message& arrived) {
      if (put(inbox, v, arrived, by_priority)) [[unlikely]]
        wake(lane, v);
    });
  }
  template <class WeightOf>
  void add(std::span<const LocalId> targets, const Message message, WeightOf weight_of) {
    for_targets(targets, message, weight_of,
                [this](Inbox& inbox, std::uint32_t, const Message& arrived) { add(inbox, arrived); });
  }
  [[gnu::noinline]] void wake_receivers(Lane& lane) {
    for (std::uint32_t v = lane.begin; v < lane.end; ++v) {
      const Inbox& inbox = inboxes_[v];
      if (inbox.state.has_message && wakes(inbox, v)) wake(lane, v);
    }
  }
  void add(Inbox& inbox, const Message& message) {
    const bool had_message = std::exchange(inbox.state.has_message, true);
    inbox.message = had_message || HasIdentityElement<P> ? combine(inbox.message, message) : message;
  }
  /// Returns whether the vertex is to be scheduled, or may move forward.
  [[nodiscard]] bool put(Inbox& inbox, std::uint32_t v, const Message& message, bool by_priority) {
    const bool had_message = inbox.state.has_message;
    const Message before = inbox.message;
    add(inbox, message);
    if constexpr (OrderIndependent<P> && std::equality_comparable<Message>) { // most minima stay what they were
      if ((inbox.message == before) & had_message) return false;
    }
    return (inbox.state.scheduled & by_priority) | (!inbox.state.scheduled & wakes(inbox, v));
  }
  void wake(Lane& lane, std::uint32_t v) {
    lane.counts.woken += inboxes_[v].state.scheduled ? 0 : 1;
    schedule(lane, v);
  }
  void receive(Lane& lane, std::uint32_t v, const Message& message) {
    if (put(inboxes_[v], v, message, lane.worklist.by_priority())) wake(lane, v);
  }

  void receive(GlobalId target, const Message& message) {
    const std::optional<LocalId> v = this->graph_.find(target);
    if (!v) return this->no_such_target(target);
    receive(this->lane_of(index(*v)), index(*v), message);
  }
  void send_to_ids() {
    for (WorkerState<P>& worker : run_.workers) {
      for (const DirectMessage<Message>& direct : worker.outbox) {
        if (const int owner = this->graph_.owner(direct.target); owner != this->graph_.comm->rank())
          this->outbox_.put(owner, direct.target, direct.message,
                            [this](const Message& a, const Message& b) { return combine(a, b); });
        else
          receive(direct.target, direct.message);
      }
      worker.outbox.clear();
    }
  }
  void take_to_ids(const PacketMessages& packet) {
    for_each_entry<GlobalId, Message>(packet.to_ids,
                                      [this](GlobalId target, const Message& message) { receive(target, message); });
  }

  [[nodiscard]] const char* why_refused() const noexcept override {
    const bool lacks_priority = this->async_.schedule == Schedule::priority && !HasPriority<P>;
    return lacks_priority ? "the schedule by priority needs a program with priority(message)" : nullptr;
  }
  void start() override {
    this->team_.run([this](int thread) {
      Lane& lane = this->lanes_[static_cast<std::size_t>(thread)];
      for (std::uint32_t v = lane.begin; v < lane.end; ++v) compute_vertex(static_cast<std::size_t>(thread), v);
      lane.counts.computed += lane.end - lane.begin;
    });
    this->spread();
  }
  void master([[maybe_unused]] MasterContext& context) override {
    if constexpr (HasMaster<P>) run_.program.master(context);
  }
  void enter_phase() override {
    for (WorkerState<P>& worker : run_.workers) worker.context.enter_superstep(this->phase_);
    if constexpr (PreparesSupersteps<P>) run_.program.begin_superstep(std::as_const(run_.workers[0].context));
  }
  void wake_all() override {
    for (Lane& lane : this->lanes_) {
      if (lane.worklist.push_all(lane.end, [this](std::uint32_t v) -> WorkState& { return state_of(v); })) continue;
      for (std::uint32_t v = lane.begin; v < lane.end; ++v) schedule(lane, v);
    }
  }

  // Snapshots. A message in a channel is recorded in the inboxes of its targets, so that any partition can take it.

  [[gnu::cold]] void record() override {
    recorded_ = save_values(this->graph_, elements_at(run_.values.data()));
    recorded_messages_.resize(inboxes_.size());
    recorded_states_.resize(inboxes_.size());
    for (std::size_t v = 0; v < inboxes_.size(); ++v) {
      const WorkState& state = inboxes_[v].state;
      recorded_messages_[v] = inboxes_[v].message;
      recorded_states_[v] = (state.has_message ? kHasMessage : 0) | (state.scheduled ? kScheduled : 0);
    }
  }
  [[gnu::cold]] void record(const PacketMessages& packet) override {
    const auto add = [this](LocalId target, const Message& message) {
      Message& recorded = recorded_messages_[index(target)];
      recorded = (recorded_states_[index(target)] & kHasMessage) != 0 ? combine(recorded, message) : message;
      recorded_states_[index(target)] |= kHasMessage;
    };
    const Rows<LocalId>& arcs = this->graph_.arcs_from_slot;
    this->for_each_to_mirrors(packet, [&](std::uint32_t slot, const Message& message) {
      for (std::uint64_t a = arcs.offsets[slot]; a < arcs.offsets[slot + std::size_t{1}]; ++a)
        add(arcs.entries[a], along(message, arcs.weights[a]));
    });
    for_each_entry<GlobalId, Message>(packet.to_ids, [&](GlobalId target, const Message& message) {
      if (const std::optional<LocalId> v = this->graph_.find(target)) add(*v, message);
    });
  }
  [[nodiscard, gnu::cold]] core::checkpoint::Part recorded() override {
    recorded_.front().add("message", std::span<const Message>(recorded_messages_));
    recorded_.front().add("state", std::span<const std::uint8_t>(recorded_states_));
    return std::move(recorded_);
  }
  [[gnu::cold]] void load(const core::checkpoint::Part& tables) override {
    core::agree(*this->graph_.comm, [&] {
      load_values(tables, this->graph_, elements_at(run_.values.data()));
      const core::checkpoint::Table& table = core::checkpoint::require_table(tables, "vertices");
      const std::vector<std::uint32_t> vertices = this->vertices_of(table);
      const std::span<const Message> messages = table.column<Message>("message");
      const std::span<const std::uint8_t> states = table.column<std::uint8_t>("state");
      for (std::size_t row = 0; row < vertices.size(); ++row) {
        Lane& lane = this->lane_of(vertices[row]);
        copy_digest(vertices[row]);
        if ((states[row] & kHasMessage) != 0) receive(lane, vertices[row], messages[row]);
        if ((states[row] & kScheduled) != 0) schedule(lane, vertices[row]);
      }
    });
  }

  RankRun<P> run_; // what a Vertex reaches into: values, the program, and what it sends
  core::HugeVector<Inbox> inboxes_;
  core::checkpoint::Part recorded_;
  std::vector<Message> recorded_messages_;
  std::vector<std::uint8_t> recorded_states_;
};

} // namespace pregel
