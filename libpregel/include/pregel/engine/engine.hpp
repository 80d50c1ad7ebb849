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
//
// Only the hot loops are compiled for each program (typed_run.hpp). All else works on bytes, in
// src/engine/vertex_loop.cpp.
#pragma once

#include <algorithm>
#include <optional>
#include <span>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "pregel/detail/engine/checked_program.hpp"
#include "pregel/detail/engine/hubs.hpp"
#include "pregel/detail/engine/priority_run.hpp"
#include "pregel/detail/engine/rank_run.hpp"
#include "pregel/detail/engine/typed_run.hpp"
#include "pregel/detail/engine/vertex_loop.hpp"
#include "pregel/engine/program.hpp"

// With this macro a program compiles faster, and includes these headers itself if it needs them.
#ifndef SUPERSTEP_LEAN_HEADERS
#include "core/detail/run/timeline.hpp"
#include "pregel/detail/engine/services/checkpointer.hpp"
#include "pregel/engine/serialization.hpp"
#endif

namespace pregel {

/// Runs a vertex program P on one rank's part of a graph. run() is collective, the other members are local.
template <class P>
class Engine : public detail::VertexLoop {
  static_assert(VertexProgram<P>, "compute(Vertex<P>&, std::span<const Message>, Context&) const is missing");
  static_assert(CheckedProgram<P>::kPassed);

 public:
  using Value = typename P::Value;     ///< what each vertex keeps
  using Message = typename P::Message; ///< what vertices send

  /// `graph` and `team` must outlive the engine. Local.
  [[gnu::noinline]] Engine(const DistributedGraph& graph, P program, core::ThreadTeam& team, const RunOptions& options)
      : VertexLoop(graph, team, options) {
    declare_aggregators([&]([[maybe_unused]] AggregatorRegistry& registry) {
      if constexpr (DeclaresAggregators<P>) program.declare(registry);
    });
    if constexpr (HasMaster<P> && !HasConstantMaster<P> && !HasSerializableState<P>)
      why_not_saved_ =
          "its master() changes the program, which has no serialize(archive, version) to save what changed";
    lay_out(std::move(program));
  }
  /// Not inlined, as the constructor: the copies would only cost time to compile.
  [[gnu::noinline]] ~Engine() override { release(); }

  /// SuperstepLoop::run(). A program with `only_improves` runs as a search instead, unless an option rules that out.
  RunReport run() {
    if constexpr (OnlyImproves<P> && detail::CombinesBytes<P>) {
      detail::PriorityRun<P> typed(*run_);
      return detail::run_by_priority(untyped(), typed, RunOptions(options_),
                                     [this](const RunOptions& how) { return run_with(how); });
    } else {
      return SuperstepLoop::run();
    }
  }

  /// By LocalId.
  [[nodiscard]] std::span<const Value> values() const noexcept { return {run_->values.data(), run_->values.size()}; }
  /// The same, to set start values before run().
  [[nodiscard]] std::span<Value> values() noexcept { return {run_->values.data(), run_->values.size()}; }
  /// The program with what its master() has changed.
  [[nodiscard]] const P& program() const noexcept { return run_->program; }
  /// \cond INTERNAL
  void use_cells(const detail::ProgramCells& cells) noexcept { run_->use_cells(cells); }
  [[nodiscard]] Vertex<P> vertex_at(LocalId v) { return {*run_, run_->workers[0], v}; }
  /// \endcond

 protected:
  /// \cond INTERNAL
  /// Makes the arrays of a run for the graph as it is now.
  [[gnu::cold]] void lay_out(P program) {
    release();
    run_.emplace(graph_, std::move(program), team_, options_.use_combiner);
    run_->add_workers(board_, options_.seed);
    adopt(std::unique_ptr<detail::UntypedRun>(new detail::TypedRun<P>(*run_)));
  }

  void master([[maybe_unused]] MasterContext& context) override {
    if constexpr (HasMaster<P>) run_->program.master(context);
  }

  [[nodiscard, gnu::cold]] std::string save_program() override {
    if constexpr (HasSerializableState<P>) {
      require_serialization<P>();
      return Serialized<P>::write_state(run_->program);
    } else {
      return {};
    }
  }
  [[gnu::cold]] void load_program([[maybe_unused]] const std::string& bytes) override {
    if constexpr (HasSerializableState<P>) Serialized<P>::read_state(bytes, run_->program);
  }

  std::optional<RankRun<P>> run_;
  /// \endcond
};

} // namespace pregel
