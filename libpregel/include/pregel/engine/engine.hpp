// The engine: runs a vertex program on this rank's part of a graph, in the loop of superstep_loop.hpp.
//
// How a superstep's messages reach compute() is chosen by every rank for itself, by the number of arcs to look at:
//   PULL  each vertex folds over its in-arcs, skipping slots that did not publish (pull.hpp). For supersteps in which
//         many vertices sent; where messages outgrow the cache over segments of the arcs (pull_segments.hpp).
//   PUSH  each published slot walks its arcs to local vertices (push.hpp). For supersteps in which few sent.
//   LIST  messages are listed by (target, sender), then read in that order (list.hpp): no combiner, or messages to
//         given ids.
// A vertex's messages are folded in ascending order of the sender's id, unless the combiner gives the same bits in any
// order; those of hubs in blocks (hubs.hpp). So the choice cannot change a bit.
#pragma once

#include <algorithm>
#include <optional>
#include <span>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "pregel/engine/checked_program.hpp"
#include "pregel/engine/hubs.hpp"
#include "pregel/engine/list.hpp"
#include "pregel/engine/program.hpp"
#include "pregel/engine/pull.hpp"
#include "pregel/engine/pull_segments.hpp"
#include "pregel/engine/push.hpp"
#include "pregel/engine/rank_run.hpp"
#include "pregel/engine/saved_run.hpp"
#include "pregel/engine/serialized_boundary.hpp"
#include "pregel/engine/superstep_loop.hpp"
#include "pregel/engine/traced_run.hpp"

// With this macro a program compiles faster, and includes these headers itself if it needs them.
#ifndef SUPERSTEP_LEAN_HEADERS
#include "core/run/timeline.hpp"
#include "pregel/engine/checkpointer.hpp"
#include "pregel/engine/serialization.hpp"
#endif

namespace pregel {

/// Runs a vertex program P on one rank's part of a graph. run() is collective, the other members are local.
template <class P>
class Engine : public SuperstepLoop {
  static_assert(VertexProgram<P>, "compute(Vertex<P>&, std::span<const Message>, Context&) const is missing");
  static_assert(!std::is_same_v<typename P::Value, bool>,
                "use a byte: vector<bool> packs bits that threads would share");
  static_assert(CheckedProgram<P>::kPassed);

 public:
  using Value = typename P::Value;     ///< what each vertex keeps
  using Message = typename P::Message; ///< what vertices send

  /// `graph` and `team` must outlive the engine. Local.
  [[gnu::noinline]] Engine(const DistributedGraph& graph, P program, core::ThreadTeam& team, RunOptions options)
      : SuperstepLoop(graph, team, std::move(options)) {
    AggregatorRegistry registry;
    if constexpr (DeclaresAggregators<P>) program.declare(registry);
    board_ = AggregatorBoard(registry.declarations(), team.size());
    lay_out(std::move(program));
  }
  /// Not inlined, as the constructor: the copies would only cost time to compile.
  [[gnu::noinline]] ~Engine() override = default;

  /// By LocalId.
  [[nodiscard]] std::span<const Value> values() const noexcept { return run_->values; }
  /// The same, to set start values before run().
  [[nodiscard]] std::span<Value> values() noexcept { return run_->values; }
  /// The program with what its master() has changed.
  [[nodiscard]] const P& program() const noexcept { return run_->program; }

 protected:
  /// \cond INTERNAL
  /// Makes the arrays of a run for the graph as it is now.
  void lay_out(P program) {
    run_.emplace(graph_, std::move(program), team_, options_.use_combiner);
    boundary_.emplace(graph_).raw().use_threads(team_);
    if constexpr (Waits<P>) waiting_vertices_ = &*run_->waiting;
    for (int t = 0; t < team_.size(); ++t)
      run_->workers.emplace_back(Context(board_, board_.of_thread(t), graph_.vertex_count, options_.seed));
  }

  // An arc walked by PUSH costs about this many arcs walked by PULL: random writes instead of reads. Where PULL stops
  // at the first sender it looks at a small part of its arcs (GAP's direction-optimising BFS switches at 1/15).
  static constexpr double kPushCost = ExitsEarly<P> ? 15.0 : 4.0;

  void begin_superstep() override {
    run_->superstep = superstep_;
    run_->workers[0].context.enter_superstep(superstep_);
    for (WorkerState<P>& worker : run_->workers) worker.context.enter_bucket(open_bucket_);
    if constexpr (PreparesSupersteps<P>) run_->program.begin_superstep(std::as_const(run_->workers[0].context));
  }

  SuperstepCounts compute() override {
    mode_ = superstep_ == 0 ? FoldMode::none : choose_mode();
    switch (mode_) {
      case FoldMode::none: run_->compute_active(); break;
      case FoldMode::pull: boundary_->raw().sends_early() ? pull_in_stages() : pull(); break;
      case FoldMode::push:
        if constexpr (HasCombiner<P>) compute_by_push(*run_, totals_.sent);
        break;
      case FoldMode::list: compute_by_list(*run_); break;
    }
    if constexpr (OrderDependent<P>) {
      if (mode_ == FoldMode::list || (mode_ == FoldMode::pull && !uses_segments()))
        fold_blocks(*run_, run_->incoming.all || (HasIdentityElement<P> && mode_ == FoldMode::pull));
    }
    if constexpr (HasCombiner<P>) {
      if (run_->hubs.end() != 0) compute_hubs(*run_);
    }
    return run_->end_of_compute();
  }

  [[nodiscard]] bool uses_segments() const {
    const ArcSegments& segments = graph_.segments;
    if (!combining() || !segments.built() || (segments.any_order && !OrderIndependent<P>)) return false;
    if (!run_->skipped.first_lost()) return false; // lost vertices are scattered over all segments
    return GainsBySegments<P> || segments.forced;
  }
  [[gnu::noinline]] void pull() {
    if constexpr (HasCombiner<P>) {
      if (uses_segments()) return compute_by_segments(*run_);
    }
    compute_by_pull(*run_);
  }
  void pull_in_stages() {
    if (!stages_) stages_.emplace(graph_, uses_segments(), team_.size());
    run_->stage = &stages_->first;
    pull();
    boundary_->raw().send_early(reinterpret_cast<std::byte*>(run_->outgoing.messages.data()),
                                run_->outgoing.set.words());
    run_->in_transit = &boundary_->raw();
    run_->stage = &stages_->second;
    pull();
    run_->in_transit = nullptr;
    run_->stage = nullptr;
  }
  void await_early_messages() override { boundary_->raw().await_early(); }

  [[nodiscard]] HubSplit allowed_split() const noexcept override {
    if (!combining() || !core::Transferable<ReceivedOf<P>>) return HubSplit::whole;
    return OrderIndependent<P> ? HubSplit::by_sender : HubSplit::by_block;
  }
  [[gnu::cold]] ExchangeVolume fold_cut_hubs() override {
    std::vector<Partial<P>> held;
    compute_and_agree([&] {
      begin_superstep();
      if constexpr (HasCombiner<P>) held = fold_pieces(*run_);
    });
    const std::uint64_t sent =
        exchange_pieces(graph_, run_->hubs, held.data(), run_->partials.data(), sizeof(Partial<P>));
    return {sent, sent * sizeof(Partial<P>)};
  }

  [[nodiscard]] FoldMode choose_mode() const {
    const bool any_order = OrderIndependent<P> && combining();
    const bool can_push = graph_.arcs_from_slot.built();
    if (!run_->direct.empty()) return any_order && can_push ? FoldMode::push : FoldMode::list;
    if (run_->incoming.all) return FoldMode::pull;
    if (run_->incoming.set.empty()) return FoldMode::none;
    if (!can_push || (!combining() && !run_->incoming.set.listed())) return FoldMode::pull;
    const double share =
        static_cast<double>(totals_.sent) / static_cast<double>(std::max<std::uint64_t>(1, graph_.arc_count));
    if (share * kPushCost >= 1) return FoldMode::pull;
    // Behind the peak of a search most vertices have settled, and PULL passes them at little cost.
    if (ExitsEarly<P> && SettlesVertices<P> && mode_ == FoldMode::pull && totals_.sent * 4 > graph_.vertex_count)
      return FoldMode::pull;
    return combining() ? FoldMode::push : FoldMode::list;
  }

  ExchangeVolume exchange(bool all_published, bool any_direct) override {
    ExchangeVolume volume;
    if (!mirrors_filled_) volume = boundary_->exchange(run_->outgoing.messages, run_->outgoing.set, all_published);
    if (all_published) run_->outgoing.set.clear();
    if (all_published && !any_direct && !Mutates<P> && !replaying())
      boundary_->raw().expect_early(); // all ranks will PULL
    std::swap(run_->incoming, run_->outgoing);
    run_->incoming.all = all_published;
    run_->direct.clear();
    if (any_direct) {
      std::vector<DirectMessage<ReceivedOf<P>>> outbox =
          core::agree(*graph_.comm, [&] { return run_->collect_outbox(); });
      volume += run_->direct.exchange(graph_, std::move(outbox), options_.unknown_target, superstep_);
    }
    return volume;
  }

  void discard_messages() override { run_->outgoing.set.clear(); }

  void master([[maybe_unused]] MasterContext& context) override {
    if constexpr (HasMaster<P>) run_->program.master(context);
  }

  void wake_all() override {
    if constexpr (!AlwaysActive<P>) {
      run_->active.clear();
      run_->active.insert_range(0, graph_.local_count);
      // A vertex that the master calls was not woken by a message: for the count of those it has just computed.
      std::ranges::fill(run_->last_computed, static_cast<std::uint32_t>(superstep_));
    }
  }

  [[nodiscard]] bool combining() const noexcept override { return run_->combining(); }
  TraceDetails trace_details(bool describe_vertices) override {
    return pregel::trace_details(*run_, describe_vertices);
  }

  [[nodiscard]] const char* why_not_saved() const noexcept override {
    if constexpr (HasMaster<P> && !HasConstantMaster<P> && !HasSerializableState<P>)
      return "its master() changes the program, which has no serialize(archive, version) to save what changed";
    else
      return nullptr;
  }
  [[nodiscard]] std::string save_program() override {
    if constexpr (HasSerializableState<P>) {
      require_serialization<P>();
      return Serialized<P>::write_state(run_->program);
    } else {
      return {};
    }
  }
  void load_program([[maybe_unused]] const std::string& bytes) override {
    if constexpr (HasSerializableState<P>) Serialized<P>::read_state(bytes, run_->program);
  }
  [[nodiscard, gnu::cold]] core::checkpoint::Part save_tables() override { return save_run(saved_parts(*run_)); }
  [[gnu::cold]] void load_tables(const core::checkpoint::Part& part) override {
    load_run(part, saved_parts(*run_), [this](std::size_t messages) {
      run_->direct.resize(messages);
      return elements_of(run_->direct);
    });
    run_->direct.sort();
  }
  [[gnu::cold]] void refill_mirrors(bool all_published) override {
    (void)boundary_->exchange(run_->incoming.messages, run_->incoming.set, all_published);
    if (all_published) run_->incoming.set.clear();
    run_->incoming.all = all_published;
  }

  [[nodiscard]] bool can_replay() const noexcept override { return true; }
  [[nodiscard]] SavedParts sent_parts(std::size_t more_direct) override {
    return pregel::sent_parts(*run_, more_direct);
  }
  [[gnu::cold]] void skip_vertices(std::span<const std::uint8_t> surviving) override {
    run_->skipped = SkippedVertices(run_->hubs, surviving);
  }

  std::optional<RankRun<P>> run_;
  std::optional<Stages> stages_;
  std::optional<BoundaryFor<Message>> boundary_;
  /// \endcond
};

} // namespace pregel
