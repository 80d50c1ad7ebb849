// A job: work on a graph that survives what happens to its ranks.
//
//   pregel::Job job(session, {.checkpoints = {.directory = "checkpoints", .every = 10, .resume = true},
//                             .identity = {{"program", "mine"}}});
//   job.run([&] {
//     const pregel::LoadedGraph loaded = job.load_graph({.file = {.graph_file = "web.txt"}});
//     pregel::Engine<Mine> engine(loaded.graph, {}, job.team(), job.run_options());
//     engine.run();
//     ...
//   });
//
// When a rank dies and MPI lets the others go on (core/mpi/fault_tolerance.hpp), the work is attempted again by those
// that are left: on the stored graph, with the dead ranks' vertices dealt out, from the last checkpoint. A spare
// takes a dead rank's place and vertices instead. Elsewhere the job ends, and the next launch goes on from there. SIGTERM and SIGUSR1 end a run after a checkpoint, with exit
// code 75.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include <nlohmann/json.hpp>

#include "core/detail/run/session.hpp"
#include "core/run/stop_request.hpp"
#include "core/threads/thread_team.hpp"
#include "pregel/detail/engine/program/algorithm.hpp"
#include "pregel/detail/engine/services/run_report.hpp"
#include "pregel/detail/io/stored/stored_graph.hpp"
#include "pregel/detail/job/fault_injection.hpp"
#include "pregel/detail/job/job_checkpoints.hpp"
#include "pregel/detail/job/prepare/graph_source.hpp"
#include "pregel/detail/job/recovery_log.hpp"

namespace pregel {

class RunWatch;

/// A further run of a job, with checkpoints of its own.
struct JobStep {
  nlohmann::json identity;                    ///< as JobOptions::identity
  std::map<std::string, std::string> files{}; ///< as CheckpointOptions::job_files
  std::uint32_t state_version = 1;            ///< as in CheckpointOptions
};

/// How a job runs, is saved and survives failures.
struct JobOptions {
  int threads = 1;                                 ///< of each rank
  PartitionKind partition = PartitionKind::blocks; ///< of the graphs that the job loads
  ArcLayout layout = ArcLayout::automatic;         ///< of their arcs; no result depends on it
  Distribution distribution{};                     ///< their vertex cut and exchange
  CheckpointOptions checkpoints{};                 ///< none unless a directory or memory is given
  /// What must be equal for the job to go on from the checkpoints of another one: a flat object of option and value.
  /// If it is empty, the executable and its arguments must be equal.
  nlohmann::json identity = nlohmann::json::object();
  nlohmann::json graph_source = nlohmann::json::object(); ///< the same for the stored graph
  double silence_limit = 0;    ///< seconds until a rank that is stopped, or computes one superstep, is killed; 0: never
  bool survive = true;         ///< false: a death ends the job, also where MPI would let the others go on
  double slowness = 1;         ///< this rank computes so many times as long, by sleeping
  std::vector<Fault> faults{}; ///< to be caused on purpose, for drills
  std::vector<RunObserver*> observers{}; ///< of all runs; must outlive the job
  std::vector<JobStep> later_steps{};    ///< steps 1, 2, ... of Job::run_step()
  int spares = 0; ///< so many of the last ranks run no attempt until they replace a dead one; needs ULFM
};

/// Runs work on a graph, and runs it again from the last checkpoint when ranks die.
class Job {
 public:
  /// `session` must outlive the job. Collective.
  Job(core::Session& session, JobOptions options);
  ~Job();
  Job(const Job&) = delete;
  Job& operator=(const Job&) = delete;

  /// Runs `attempt` until all living ranks have come to its end. `prepare`, if there is one, is called before that, and
  /// again only if a rank died before all had done it: what it refuses is refused before anything is written. An error
  /// that the ranks have agreed on ends the job. Collective.
  void run(const std::function<void()>& attempt, const std::function<void()>& prepare = nullptr);

  /// The living ranks.
  [[nodiscard]] const core::Communicator& world() const noexcept { return session_.world(); }
  /// This rank's threads, for building graphs and running engines.
  [[nodiscard]] core::ThreadTeam& team() noexcept { return team_; }

  // For `attempt`.
  /// The stored graph, or else the one of `source`, which is stored if the job has checkpoints. InputError if the
  /// stored one is of another source. Collective.
  [[nodiscard]] LoadedGraph load_graph(const GraphSource& source, const GraphNeeds& needs = {});
  /// The stored graph if there is one. If `source` is a prepared graph, it gets the partition of that. Collective.
  [[nodiscard]] std::optional<LoadedGraph> stored_graph(const GraphNeeds& needs, const GraphSource& source = {});
  /// The same for the graph whose first step is `step`. `kept`: see JobCheckpoints::load_shared_graph(). Collective.
  [[nodiscard]] std::optional<LoadedGraph> stored_graph(std::size_t step, const NeedsOfSteps& needs,
                                                        const GraphSource& source, DistributedGraph* kept = nullptr);
  /// Where the vertices belong: for a graph that is built by other means. Collective.
  [[nodiscard]] Placement placement();
  /// Remembers where the vertices are, and stores the graph of these steps if the job has checkpoints. Collective.
  void keep_graph(const LoadedGraph& loaded, const std::vector<std::size_t>& steps = {0});
  /// Calls `compute`, which uses run_options(), unless the step has finished before. All steps but the last save their
  /// result, and the `notes` that `compute` has left. Collective.
  [[nodiscard]] AlgorithmRun run_step(std::size_t step, const DistributedGraph& graph, nlohmann::json& notes,
                                      const std::function<AlgorithmRun()>& compute);
  /// For a run of the job; nothing but what concerns the job is set. Local.
  [[nodiscard]] RunOptions run_options();
  /// Signals end the process again, and no longer a run: after the last one. Local.
  void stop_at_once() { stop_request_.reset(); }

  /// How many attempts there were before this one.
  [[nodiscard]] std::uint64_t attempts() const noexcept { return attempts_; }
  /// What was written and restored for the step at hand, for the metrics.
  [[nodiscard]] const JobCheckpoints& checkpoints() const noexcept { return checkpoints_[step_]; }
  /// The failures that the job has survived.
  [[nodiscard]] const RecoveryLog& recoveries() const noexcept { return recoveries_; }
  /// Superstep of the checkpoint with which this launch went on from an earlier one.
  [[nodiscard]] std::optional<std::uint64_t> resumed_from() const noexcept { return resumed_from_; }

 private:
  [[nodiscard]] bool saves() const noexcept;
  void accept_stop_requests();
  void begin_attempt(const std::function<void()>& prepare);
  void prepare_once(const std::function<void()>& prepare);
  void brief_newcomers();
  void survive(const core::RankFailure& failure);
  void supersteps_begin();

  core::Session& session_;
  JobOptions options_;
  core::ThreadTeam team_;
  std::unique_ptr<RunWatch> watch_;
  std::vector<RunObserver*> observers_; // the watch, and those of the options
  std::unique_ptr<core::StopRequest> stop_request_;
  std::deque<JobCheckpoints> checkpoints_; // of each step, then of the results of all but the last
  std::size_t step_ = 0;
  RecoveryLog recoveries_;
  std::optional<Partitioner> partitioner_; // of the attempt at hand, or adapted for the next
  nlohmann::json source_;                  // what load_graph() was asked for
  std::uint64_t attempts_ = 0;
  bool prepared_ = false;
  std::optional<std::uint64_t> resumed_from_;
};

} // namespace pregel
