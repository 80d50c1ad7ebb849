#include "pregel/job/job.hpp"

#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/drill_faults.hpp"
#include "core/files/temporary_files.hpp"
#include "core/input_versions.hpp"
#include "core/job_events.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/mpi/fault_tolerance.hpp"
#include "core/parse_json.hpp"
#include "core/run/log.hpp"
#include "core/run/option_name.hpp"
#include "finished_step.hpp"
#include "graph/partition/description.hpp"
#include "io/stored/stored_versions.hpp"
#include "job_identity.hpp"
#include "pregel/error.hpp"
#include "recovery_text.hpp"
#include "run_watch.hpp"

namespace pregel {
namespace {

/// Ranks on this machine, for how long threads spin; not asked where a rank may die meanwhile. Collective.
int ranks_here(const core::Session& session) {
  return core::survives_failures() ? 1 : session.world().split_shared().size();
}

std::vector<RunObserver*> all_observers(RunWatch& watch, const std::vector<RunObserver*>& others) {
  std::vector<RunObserver*> all{&watch};
  all.insert(all.end(), others.begin(), others.end());
  return all;
}

} // namespace

Job::Job(core::Session& session, JobOptions options)
    : session_(session),
      options_(std::move(options)),
      team_(options_.threads, ranks_here(session)),
      watch_(std::make_unique<RunWatch>(options_.faults, session.first_rank())),
      observers_(all_observers(*watch_, options_.observers)) {
  const CheckpointOptions& first = options_.checkpoints;
  checkpoints_.emplace_back(first, options_.identity, options_.graph_source, observers_);
  const auto add = [&](const std::string& name, const JobStep& step, bool logs) {
    CheckpointOptions own = first;
    for (std::string* directory : {&own.directory, &own.log_directory}) *directory += directory->empty() ? "" : name;
    own.graph_files.clear(); // the first step compares them
    own.job_files = step.files;
    own.state_version = step.state_version;
    own.log_messages = logs;
    checkpoints_.emplace_back(own, step.identity, nlohmann::json::object(), observers_);
  };
  const std::vector<JobStep>& later = options_.later_steps;
  for (std::size_t i = 0; i < later.size(); ++i) add(fmt::format("/then-{}", i + 1), later[i], first.log_messages);
  for (std::size_t i = 0; i < later.size(); ++i) {
    JobStep step = i == 0 ? JobStep{options_.identity, first.job_files} : later[i - 1];
    step.state_version = kStoredStep.version;
    add(fmt::format("/result-{}", i), step, false);
  }
  session.use_node_memory();
}

Job::~Job() = default;

bool Job::saves() const noexcept {
  return !options_.checkpoints.directory.empty() || options_.checkpoints.memory;
}

void Job::run(const std::function<void()>& attempt, const std::function<void()>& prepare) {
  if (options_.checkpoints.memory && !core::survives_failures() && world().rank() == 0)
    core::log_warning("warning: " + core::option_name("checkpoint-memory") +
                      " is of no use: this MPI ends a job whose rank has died");
  accept_stop_requests();
  const core::detail::InputScope inputs; // of all attempts
  if (options_.silence_limit > 0) watch_->limit_silence(options_.silence_limit, session_.first_rank());
  const auto lost = [this](const core::RankFailure& failure) { survive(failure); };
  if (options_.spares != 0) {
    const int working = world().size() - options_.spares;
    session_.until_completed([&] { prepare_once(prepare); }, lost); // spares take part
    session_.keep_spares(working, lost);
    for (JobCheckpoints& each : checkpoints_) each.expect_spares();
  }
  session_.until_completed(
      [&] {
        begin_attempt(prepare);
        attempt();
        core::confirm_temporary_files(world());
        checkpoints_[step_].discard_logs();
        checkpoints_.front().complete(world());
      },
      lost);
}

/// A signal that comes while the graph is loaded counts after the first superstep; one of an earlier attempt still does.
void Job::accept_stop_requests() {
  if (!options_.checkpoints.directory.empty() && !stop_request_) stop_request_ = std::make_unique<core::StopRequest>();
}

void Job::begin_attempt(const std::function<void()>& prepare) {
  accept_stop_requests(); // the attempt before may have come as far as stop_at_once()
  brief_newcomers();
  recoveries_.begin_attempt(world());
  step_ = 0;
  for (JobCheckpoints& each : checkpoints_) each.begin_attempt(world(), attempts_);
  prepare_once(prepare);
  watch_->at_next_superstep([this] { supersteps_begin(); });
}

void Job::prepare_once(const std::function<void()>& prepare) {
  if (core::all_reduce_value(world(), prepared_ ? 1 : 0, core::Reduce::min) != 0) return;
  if (prepare) prepare();
  for (JobCheckpoints& each : checkpoints_) each.prepare(world());
  prepared_ = true;
}

void Job::brief_newcomers() {
  const auto tell = [this] {
    nlohmann::json briefing = {{"recoveries", recoveries_.briefing()}};
    if (partitioner_) briefing["partition"] = describe_partitioner(*partitioner_);
    if (resumed_from_) briefing["resumed_from"] = *resumed_from_;
    for (const JobCheckpoints& each : checkpoints_) briefing["checkpoints"].push_back(each.briefing());
    return briefing.dump();
  };
  session_.brief_newcomers(tell, [this](const std::string& text) {
    const nlohmann::json briefing = core::detail::parse_json(text);
    recoveries_.take_briefing(briefing.at("recoveries"));
    if (briefing.contains("partition")) partitioner_ = described_partitioner(briefing["partition"], world().size());
    if (briefing.contains("resumed_from")) resumed_from_ = briefing["resumed_from"].get<std::uint64_t>();
    for (std::size_t i = 0; i < checkpoints_.size(); ++i)
      checkpoints_[i].take_briefing(briefing.at("checkpoints").at(i));
  });
}

/// Ranks have died. Local.
void Job::survive(const core::RankFailure& failure) {
  watch_->idle();
  if (!options_.survive) {
    GraphError error(fmt::format("rank {} died in superstep {}; the job ends, as it was told to{}",
                                 fmt::join(failure.launcher_ranks, " and rank "), watch_->superstep(),
                                 options_.checkpoints.directory.empty() ? "" : "; its checkpoints are kept"));
    error.set_rank(failure.launcher_ranks.front()); // all survivors know
    throw error;
  }
  recoveries_.lost(failure, watch_->superstep(), watch_->waiting_seconds());
  for (RunObserver* const observer : observers_) observer->ranks_lost(failure, watch_->superstep());
  if (partitioner_ && !failure.ranks.empty()) partitioner_ = partitioner_->without(failure.ranks);
  ++attempts_;
}

/// For the first time in this attempt. Local.
void Job::supersteps_begin() {
  const std::size_t recovered = recoveries_.done().size();
  recoveries_.going_on(checkpoints().restored_from());
  if (recoveries_.done().size() > recovered) {
    const Recovery& last = recoveries_.done().back();
    for (RunObserver* const observer : observers_) observer->recovered(last);
    if (world().rank() == 0)
      core::detail::report_recovery(last.lost, last.restored_from, detail::describe_recovery(last));
  }
  if (attempts_ > 0 || !checkpoints().restored_from()) return;
  resumed_from_ = checkpoints().restored_from();
  if (world().rank() == 0) core::detail::announce_resume("superstep", *resumed_from_);
}

Placement Job::placement() {
  // A rank that died while the graph was being loaded has left some survivors with a partition and others without: what
  // not all have is void, or ranks would look for vertices where they are not.
  if (core::all_reduce_value(world(), partitioner_ ? 1 : 0, core::Reduce::min) == 0) partitioner_.reset();
  return {options_.partition, partitioner_, options_.layout, options_.distribution};
}

std::optional<LoadedGraph> Job::stored_graph(const GraphNeeds& needs, const GraphSource& source) {
  return stored_graph(
      0, [&](const auto&) { return needs; }, source);
}

std::optional<LoadedGraph> Job::stored_graph(std::size_t step, const NeedsOfSteps& needs, const GraphSource& source,
                                             DistributedGraph* kept) {
  if (!saves()) return std::nullopt;
  Placement wanted = placement();
  try {
    if (options_.checkpoints.resume && !wanted.partitioner) wanted = placement_for(world(), source, wanted);
  } catch (const core::MpiError&) {
    throw;
  } catch (const core::Error& error) { // on all ranks; the stored graph can do without
    if (world().rank() == 0) core::log_warning(fmt::format("warning: the saved partition is lost: {}", error.what()));
  }
  for (const JobCheckpoints& each : checkpoints_) each.place_lost_vertices(wanted);
  std::optional<LoadedGraph> stored = checkpoints_.at(step).load_shared_graph(needs, wanted, team_, kept);
  if (stored && !options_.later_steps.empty()) partitioner_ = stored->graph.partitioner; // one owner in all graphs
  return stored;
}

void Job::keep_graph(const LoadedGraph& loaded, const std::vector<std::size_t>& steps) {
  partitioner_ = loaded.graph.partitioner;
  if (saves()) checkpoints_.at(steps.at(0)).keep_graph(loaded, steps);
}

AlgorithmRun Job::run_step(std::size_t step, const DistributedGraph& graph, nlohmann::json& notes,
                           const std::function<AlgorithmRun()>& compute) {
  const std::size_t last = options_.later_steps.size();
  if (step > last) refuse_on_all_ranks(fmt::format("the job has no step {}", step));
  step_ = step;
  watch_->allow_faults(core::drill_allows_faults_in(step));
  const auto checked_run = [&] {
    AlgorithmRun done = compute();
    core::agree(world(), core::detail::require_mapped_inputs_not_overwritten);
    return done;
  };
  if (!saves() || step == last) return checked_run();
  JobCheckpoints& results = checkpoints_[last + 1 + step];
  std::optional<AlgorithmRun> run = restore_finished_step(results, graph, notes);
  if (run && world().rank() == 0) {
    const std::string line = fmt::format("algorithm {} of {} had finished: its result is restored", step + 1, last + 1);
    core::log_info(line);
    core::detail::report_event("resume", {{"algorithm", step}, {"text", line}});
  }
  if (!run) run = checked_run();
  // A restored result needs new copies in memory; it is not written to disk again.
  if (!run->report.cut_short) save_finished_step(results, graph, *run, notes);
  checkpoints_[step].discard_logs();
  return std::move(*run);
}

LoadedGraph Job::load_graph(const GraphSource& source, const GraphNeeds& needs) {
  GraphSource with_weights = source;
  with_weights.file.weights_if_declared = source.file.weights_if_declared || needs.weights;
  if (saves()) {
    const nlohmann::json options = options_of(with_weights);
    const nlohmann::json whole = {options, files_of(source)};
    core::agree(world(), [&] {
      if (!source_.is_null() && source_ != whole)
        throw core::InputError("a Job with checkpoints has one graph: use a Pipeline for several");
    });
    source_ = whole;
    checkpoints_.front().name_source(options, files_of(source));
  }
  std::optional<LoadedGraph> loaded = stored_graph(needs, source);
  if (!loaded) loaded = pregel::load_graph(world(), with_weights, needs, placement(), team_);
  keep_graph(*loaded);
  return std::move(*loaded);
}

RunOptions Job::run_options() {
  RunOptions run;
  if (saves()) run.checkpointer = &checkpoints_[step_];
  run.stop_requested = [this] { return stop_request_ && core::StopRequest::made(); };
  run.observers = observers_;
  run.slowness = options_.slowness;
  return run;
}

} // namespace pregel
