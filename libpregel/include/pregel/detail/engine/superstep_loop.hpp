// The textbook loop of bulk-synchronous graph processing, free of templates: compute, synchronise, ask the master,
// exchange. The typed engine (engine.hpp) fills in the phases.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/detail/checkpoint/table.hpp"
#include "core/detail/clock.hpp"
#include "core/mpi/agreement.hpp"
#include "core/threads/thread_team.hpp"
#include "pregel/detail/engine/context.hpp"
#include "pregel/detail/engine/services/run_observer.hpp"
#include "pregel/detail/engine/services/run_report.hpp"
#include "pregel/detail/exchange/boundary_exchange.hpp"
#include "pregel/detail/graph/distributed_graph.hpp"
#include "pregel/engine/aggregators.hpp"

namespace pregel {

namespace detail {
class WaitingVertices; // waiting_vertices.hpp
} // namespace detail
struct EngineState;      // checkpointer.hpp
class RankTimesExchange; // rank_times.hpp
class Replay;            // src/engine/services/replay.hpp
struct RunServices;      // src/engine/services/run_services.hpp
struct SavedParts;       // saved_run.hpp
struct TraceDetails;     // trace.hpp

/// A rank that is slower than the others, on order: what a barrier costs when one machine lags. The difference is
/// slept, so that the rank takes no processor time from the others on the same machine.
class Straggler {
 public:
  /// Makes this rank slower by `factor`; 1: not slow.
  explicit Straggler(double factor) : factor_(factor) {}
  /// Sleeps after a phase that began with `phase`. Local.
  void stretch(const core::Stopwatch& phase);

 private:
  double factor_, owed_ = 0; // in seconds
};

/// The loop that every engine runs; derived classes supply the phases.
class SuperstepLoop {
 public:
  /// `graph` and `team` must outlive the loop. Local.
  SuperstepLoop(const DistributedGraph& graph, core::ThreadTeam& team, RunOptions options);
  virtual ~SuperstepLoop();
  SuperstepLoop(const SuperstepLoop&) = delete;
  SuperstepLoop& operator=(const SuperstepLoop&) = delete;

  /// Runs supersteps until no vertex is active and no message is in transit, the master halts, or max_supersteps have
  /// run. Throws on every rank if any rank's vertex program throws. Collective.
  RunReport run();

 protected:
  /// run() with other options. Collective.
  RunReport run_with(const RunOptions& options);

  /// Runs compute on every vertex that is active or has messages. Local; may throw.
  virtual SuperstepCounts compute() = 0;
  /// Brings this superstep's messages to where they are read. Collective.
  virtual ExchangeVolume exchange(bool all_published, bool any_direct) = 0;
  /// Forgets this superstep's messages: no vertex will read them. Local.
  virtual void discard_messages(bool /*is_last*/) {}
  /// Lets the program prepare a superstep. Local; may throw.
  virtual void begin_superstep() {}
  /// Lets the program decide on the aggregates, which are equal on every rank, and so must be what it does. Local.
  virtual void master(MasterContext& /*context*/) {}
  /// Makes all vertices active; nothing to do for loops whose vertices never halt. Local.
  virtual void wake_all() {}
  /// Whether messages to one vertex are combined, so that a sending rank's count as one. Local.
  [[nodiscard]] virtual bool combining() const noexcept = 0;
  /// Counts what was delivered at this barrier, and describes every vertex if asked. Local; may throw.
  virtual TraceDetails trace_details(bool describe_vertices) = 0;

  /// Waits for the messages that compute() has sent early, also if it has thrown. Collective.
  virtual void await_early_messages() {}
  /// The most that the graph's hubs may be cut. Local.
  [[nodiscard]] virtual HubSplit allowed_split() const noexcept { return HubSplit::whole; }
  /// Where hubs are cut: calls begin_superstep(), folds their pieces, and sends the results to the owners. Collective.
  virtual ExchangeVolume fold_cut_hubs() { return {}; }
  /// Runs local work as a compute phase, after which the rank may wait for others. If it throws, compute() is skipped,
  /// and the barrier throws on all ranks. Local.
  void compute_before_waiting(core::FunctionRef<void()> work);
  /// Runs local work as a compute phase with a barrier: what it throws on one rank is thrown on all. Collective.
  void compute_and_agree(const std::function<void()>& work);

  /// Changes the graph after the barrier, and totals_ with it. Collective.
  virtual void change_graph() {}
  /// Before load_tables: makes the graph what it was when the tables were saved. Collective.
  virtual void restore_graph(const core::checkpoint::Part& /*part*/) {}
  /// An aggregate of the report that is no aggregator's; at first 0. All ranks keep it alike. Local.
  [[nodiscard]] double& reported(const std::string& name);

  /// The program's own state. Local.
  [[nodiscard]] virtual std::string save_program() { return {}; }
  /// Restores what save_program() returned. Local; may throw.
  virtual void load_program(const std::string& /*bytes*/) {}
  /// The tables of EngineState that are about vertices. Local.
  [[nodiscard]] virtual core::checkpoint::Part save_tables() = 0;
  /// Restores this rank's vertices and messages from the rows of save_tables(). Local; may throw.
  virtual void load_tables(const core::checkpoint::Part& part) = 0;
  /// After load_tables: brings the loaded messages to their mirrors. Collective.
  virtual void refill_mirrors(bool all_published) = 0;

  // Confined recovery, with can_replay_. All are local.
  /// The vertices, and what they have sent in this superstep, with room for more messages to given ids.
  [[nodiscard]] virtual SavedParts sent_parts(std::size_t more_direct);
  /// The vertices with a 1, by LocalId, neither compute nor are restored until the next call; all do if it is empty.
  virtual void skip_vertices(std::span<const std::uint8_t> /*surviving*/) {}
  /// Whether this superstep is run for lost vertices only.
  [[nodiscard]] bool replaying() const noexcept { return replay_ != nullptr; }

  const DistributedGraph& graph_;                       ///< that the program runs on
  core::ThreadTeam& team_;                              ///< this rank's threads
  RunOptions options_;                                  ///< of this run
  AggregatorBoard board_;                               ///< the program's aggregators
  std::uint64_t superstep_ = 0;                         ///< that is running
  SuperstepCounts totals_;                              ///< of the last compute phase, over all ranks
  FoldMode mode_ = FoldMode::none;                      ///< of the last exchange
  bool graph_changes_ = false;                          ///< change_graph() does something
  bool can_replay_ = false;                             ///< sent_parts() and skip_vertices() are there
  const char* why_not_saved_ = nullptr;                 ///< of a program that cannot be saved
  bool mirrors_filled_ = false;                         ///< a replay has done that part of this superstep's exchange()
  detail::WaitingVertices* waiting_vertices_ = nullptr; ///< of a program whose vertices wait
  std::uint64_t open_bucket_ = 0;                       ///< Context::bucket()
  /// An estimate of the mirrors whose next message equals their last: of this rank if compute() sets it, and of all
  /// after the barrier.
  std::uint64_t repeated_messages_ = 0;
  EdgeMessages edge_messages_; ///< likewise
  /// Likewise BoundaryExchange::note_targets(); as long on all ranks.
  std::vector<std::int64_t> sending_pairs_;

 private:
  friend class PartLoop; // whose compute phase communicates

  // The steps of run(), in its order.
  void begin_run();
  void save_if_due();
  virtual SuperstepCounts compute_vertices();
  void synchronise(const SuperstepCounts& mine);
  [[nodiscard]] bool finished();
  void log_or_replay();
  void exchange_messages(bool last);
  void close_superstep();
  [[nodiscard]] RunReport end_run();

  void run_compute_phase(core::FunctionRef<void()> work);
  void require_fitting_graph() const;
  void add_observers();
  void count_sent(const ExchangeVolume& volume);
  void begin_phase(Phase phase);
  /// Seconds since the phase before it ended.
  double end_phase(Phase phase);
  void reduce_words(std::span<std::int64_t> highs);
  void take_reduced_words();
  void count_exactly();
  void remember_aggregates();
  void fill_known_deliveries();
  void restore();
  void take_state(const EngineState& state);
  void begin_replay(EngineState& state);
  void take_logged_words();
  void replay_messages();

  std::unique_ptr<RunObserver> trace_writer_;
  std::unique_ptr<RunServices> services_;
  std::unique_ptr<TraceDetails> traced_;          // of this superstep, with a trace
  std::unique_ptr<RankTimesExchange> rank_times_; // if they are asked for
  RunReport report_;
  SuperstepReport row_;                       // of this superstep
  std::optional<core::LocalFailure> failure_; // of this rank, in this superstep
  std::vector<std::int64_t> sums_, maxima_;
  std::unique_ptr<Replay> replay_; // during a confined recovery
  Straggler straggler_;
  core::Stopwatch phase_time_;
  bool ignores_logs_ = false; // logs no messages, although the job does
  bool stop_agreed_ = false;  // some rank wants to stop: at the start of the next superstep
};

} // namespace pregel
