// One rank's part of a run without barriers, free of templates: its worklists, its outbox, its aggregators. The loop
// that drives it is src/engine/async/async_loop.cpp; async_engine.hpp and serialisable_engine.hpp fill in the vertices.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/detail/checkpoint/table.hpp"
#include "core/threads/thread_team.hpp"
#include "pregel/detail/engine/async/async_options.hpp"
#include "pregel/detail/engine/async/outbox.hpp"
#include "pregel/detail/engine/async/worklist.hpp"
#include "pregel/detail/engine/context.hpp"
#include "pregel/detail/engine/services/run_report.hpp"
#include "pregel/detail/graph/distributed_graph.hpp"
#include "pregel/detail/graph/thread_ranges.hpp"
#include "pregel/engine/aggregators.hpp"

namespace pregel {

/// What the engines without barriers share.
class AsyncPart {
 public:
  virtual ~AsyncPart();
  AsyncPart(const AsyncPart&) = delete;
  AsyncPart& operator=(const AsyncPart&) = delete;

  /// Runs, once, until no vertex is scheduled and no message is in transit, or max_supersteps have run. A superstep
  /// here ends when every rank has finished a round or is idle; no rank waits for that. Throws on every rank if any
  /// rank's program throws; InputError for traces, message logs and use_combiner = false, and for a graph without
  /// GraphNeeds::push or with cut hubs. Collective.
  RunReport run();
  /// After run(). Local.
  [[nodiscard]] const AsyncReport& async_report() const noexcept { return async_report_; }

 protected:
  /// \cond INTERNAL
  /// What threads have done since the start.
  struct Counts {
    std::uint64_t computed = 0, woken = 0, sent = 0, arcs = 0;
  };
  /// A thread's vertices.
  struct alignas(128) Lane {
    std::uint32_t begin, end;
    AsyncWorklist worklist;
    Counts counts{};
  };

  /// `graph` and `team` must outlive it. Local.
  AsyncPart(const DistributedGraph& graph, core::ThreadTeam& team, RunOptions options, AsyncOptions async,
            std::size_t message_bytes);

  // What an engine supplies. All are local and may throw, unless they say otherwise.
  /// Why this engine cannot run with these options; null if it can.
  [[nodiscard]] virtual const char* why_refused() const noexcept { return nullptr; }
  /// Gives every vertex its first value and schedules those that have work.
  virtual void start() = 0;
  /// Computes at most `most` scheduled vertices, and at least one.
  virtual void compute(std::size_t most) = 0;
  /// Delivers messages of another rank.
  virtual void take(const PacketMessages& packet) = 0;
  /// All is quiet: lets the program decide on its aggregates.
  virtual void master(MasterContext& /*context*/) {}
  /// phase_ has a new value.
  virtual void enter_phase() {}
  virtual void wake_all() {}
  /// Copies the state of the vertices.
  virtual void record() = 0;
  /// Adds messages that were in a channel to that copy.
  virtual void record(const PacketMessages& /*packet*/) {}
  /// Gives the copy away, as the tables of an EngineState.
  [[nodiscard]] virtual core::checkpoint::Part recorded() = 0;
  /// Restores this rank's vertices from such tables. Collective.
  virtual void load(const core::checkpoint::Part& tables) = 0;
  /// The run is over; the engine may add aggregates. Collective.
  virtual void finish(RunReport& /*report*/) {}

  [[nodiscard]] std::size_t scheduled() const noexcept {
    std::size_t all = 0;
    for (const Lane& lane : lanes_) all += lane.worklist.size();
    return all;
  }
  [[nodiscard]] Lane& lane_of(std::uint32_t v) noexcept {
    Lane* lane = lanes_.data();
    while (v >= lane->end) ++lane;
    return *lane;
  }
  /// The local vertex of each row of a checkpoint's table "vertices". GraphError for a vertex of another rank.
  [[nodiscard]] std::vector<std::uint32_t> vertices_of(const core::checkpoint::Table& vertices) const;
  /// A message for a vertex that does not exist: GraphError unless such messages are dropped.
  void no_such_target(GlobalId target) const;

  const DistributedGraph& graph_;
  core::ThreadTeam& team_;
  RunOptions options_;
  AsyncOptions async_;
  std::vector<Lane> lanes_; ///< one a thread
  Outbox outbox_;
  AggregatorBoard board_;
  std::uint64_t phase_ = 0; ///< Context::superstep(): 0 in start(), then 1, and one more after each wake_all()
                            /// \endcond

 private:
  friend class AsyncLoop;
  friend class Phases;
  friend class Snapshots;
  void require_fitting_options() const;
  [[nodiscard]] Counts counts() const noexcept;

  AsyncReport async_report_;
};

} // namespace pregel
