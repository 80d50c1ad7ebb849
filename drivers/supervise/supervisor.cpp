#include "supervisor.hpp"

#include <algorithm>
#include <csignal>
#include <cstdlib>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "allocation.hpp"
#include "completion.hpp"
#include "directory_lock.hpp"
#include "drill_faults.hpp"
#include "job.hpp"
#include "monitor/token.hpp"
#include "rank_reports.hpp"
#include "restart_log.hpp"
#include "sigterm_mask.hpp"

namespace supervise {
namespace {

StopPolicy stop_policy(const LaunchCommand& command, const Options& options) {
  const bool checkpoints = program_has_option(command, "--checkpoint-dir");
  return {.grace_seconds = options.grace,
          .checkpoints = checkpoints,
          .block_sigterm = checkpoints && should_block_sigterm(command)};
}

OutputSearch output_search(const LaunchCommand& command) {
  if (command.kind == LauncherKind::other) return OutputSearch::events_and_banners;
  const bool may_merge =
      !is_our_program(command.words[command.program]) || has_launcher_option(command, "merge-stderr-to-stdout output");
  return may_merge && !has_launcher_option(command, "pty") ? OutputSearch::events : OutputSearch::nothing;
}

/// srun would truncate the logs that tell why the last launch failed.
LaunchCommand keeping_logs(const LaunchCommand& command) {
  const bool truncates = command.kind == LauncherKind::srun && has_launcher_option(command, "o e output error") &&
                         !has_launcher_option(command, "open-mode");
  return truncates ? with_launcher_options(command, "", {"--open-mode=append"}) : command;
}

/// Sets what all launches need in their environment.
void prepare_environment(const LaunchCommand& command) {
  setenv(core::kSupervisedVariable, core::kEventProtocol, 1);
  // With the same token in all launches, an open page of the live view goes on after a restart.
  if (program_has_option(command, "--monitor-address"))
    setenv(monitor::kTokenVariable, monitor::random_token().c_str(), 0);
  // The step of a shell of `srun --pty` holds all processors.
  if (!slurm::variable("SLURM_PTY_PORT").empty()) setenv("SLURM_OVERLAP", "1", 0);
  if (command.kind != LauncherKind::srun) return;
  setenv("SLURM_KILL_BAD_EXIT", "1", 0); // or the other tasks would wait for a dead one
  // After `sbatch --export=LIST`, tasks get only the variables of that list.
  const std::string exported = slurm::variable("SLURM_EXPORT_ENV");
  if (exported.empty() || exported == "ALL" || exported.starts_with("ALL,")) return;
  Words names{core::kSupervisedVariable, core::kFirstRanksVariable, core::kDrillVariable, core::kDrillNodeVariable,
              core::kDrillAlgorithmVariable};
  if (!is_listed(exported, "NONE NIL")) names.insert(names.begin(), exported);
  setenv("SLURM_EXPORT_ENV", fmt::to_string(fmt::join(names, ",")).c_str(), 1);
}

class Supervisor {
 public:
  Supervisor(const LaunchCommand& command, const Options& options, SignalInbox& signals, EventLog& log)
      : command_(command),
        options_(options),
        directory_(program_option(command, "--checkpoint-dir")),
        signals_(signals),
        log_(log),
        delay_(options.delay),
        runner_(
            signals, stop_policy(command, options), [this](const std::string& line) { report(line); },
            [this](const Event& event) { log_.add(event); }) {}

  /// Returns the exit code.
  int run() {
    prepare_environment(command_);
    Invocation launch{words_on_ranks(command_, command_.ranks)};
    int ranks = command_.ranks;
    for (int restarts = 0;; ++restarts) {
      const Completion completion(command_);
      log_.add({{"kind", "launch"}, {"ranks", ranks}, {"command", launch.words}});
      Ending ending = runner_.run(launch, command_.kind, output_search(command_));
      if (!ending.reports.has_events() && !options_.events.empty()) look_for_checkpoints();
      if (const std::optional<int> code = final_code(ending, completion, restarts)) return *code;

      story_.add_failure(ending.failure.who() + ": " + ending.failure.how, ranks);
      const Placement placement = place_restart(ending, ranks);
      if (const std::optional<int> code = wait_before_restart(0)) return *code; // a signal ends the trials
      ranks = placement.ranks;
      const double seconds = delay_.after_run(ending.seconds);
      report_restart(restarts + 1, placement, seconds);
      if (const std::optional<int> code = wait_before_restart(seconds)) return *code;
      story_.tell(ranks);
      setenv(core::kFirstRanksVariable, std::to_string(command_.ranks - spares_of(command_)).c_str(), 1);
      const Relaunch relaunch{.ranks = ranks, .restart = restarts + 1, .resume = !options_.from_scratch};
      launch = {relaunch_words(keeping_logs(placement.command), relaunch), placement.variables};
    }
  }

 private:
  void report(const std::string& line, Event event = {{"kind", "note"}}) {
    if (!options_.quiet) say(line);
    event["text"] = "supervise: " + line;
    log_.add(event);
  }

  void give_up(const std::string& line) {
    say(line);
    log_.add({{"kind", "give_up"}, {"text", "supervise: " + line}});
  }

  void report_restart(int number, const Placement& placement, double seconds) {
    if (!placement.warning.empty()) report("warning: " + placement.warning);
    const std::string without =
        placement.lost.empty() ? "" : fmt::format(", without {},", fmt::join(placement.lost, ", "));
    report(fmt::format("restart {} of {} on {} rank{}{} in {:g} s", number, options_.max_restarts, placement.ranks,
                       placement.ranks == 1 ? "" : "s", without, seconds),
           {{"kind", "restart"}, {"number", number}, {"ranks", placement.ranks}, {"lost_hosts", placement.lost}});
  }

  /// The progress of a program that reports none.
  void look_for_checkpoints() {
    std::string mark = newest_checkpoint(directory_).value_or("");
    if (mark.empty()) mark = last_change_in(directory_);
    if (!mark.empty()) log_.add({{"kind", "checkpoint"}, {"directory", directory_}, {"mark", mark}});
  }

  /// The exit code if this was the last launch; reports why. Reports a failure in any case.
  [[nodiscard]] std::optional<int> final_code(Ending& ending, const Completion& completion, int restarts) {
    int code = ending.exit_code();
    if (ending.leftovers > 0)
      report(fmt::format("killed {} process{} that the job left behind", ending.leftovers,
                         ending.leftovers == 1 ? "" : "es"));
    const bool all_died = code == kSuccess && nobody_completed(completion.verdict(ending.reports, ending.failure));
    if (all_died) code = kFailure;
    const bool knows_cause =
        ending.failure.has_lost_node || (ending.failure.is_seen_by_launcher && !tolerates_deaths(command_));
    if (all_died && !knows_cause) {
      const std::string what = tolerates_deaths(command_) ? "all ranks died or failed" : "no rank reported success";
      ending.failure = {
          .ranks = {}, .how = what + ", though the launcher ended with exit code 0", .from_outside = true};
    }
    if (code == kSuccess) {
      if (restarts > 0) report(fmt::format("the job succeeded after {} restart{}", restarts, restarts == 1 ? "" : "s"));
      return code;
    }
    if (code == kRequeue) {
      report(fmt::format("the job stopped on request (exit code {})", kRequeue));
      return code;
    }
    // Launcher and ranks die of a request that comes before they handle it. No work is lost then.
    if (ending.stop_requested && !ending.grace_expired &&
        (all_died || ending.failure.is_death_by(SIGUSR1) || ending.failure.is_death_by(SIGTERM))) {
      report(fmt::format("the job ended on request and can be resumed (exit code {})", kRequeue));
      return kRequeue;
    }
    if (ending.stop_signal) {
      report(fmt::format("the job ended after {}", signal_text(*ending.stop_signal)));
      return 128 + *ending.stop_signal;
    }
    if (never_starts(ending.failure, restarts)) {
      give_up(fmt::format("error: {}; not started again", ending.failure.how));
      return kBadInput;
    }
    if (ending.failure.obstacle == Obstacle::program) {
      give_up(fmt::format("gave up: {}; another launch would fail the same way", ending.failure.how));
      return kFailure;
    }
    if (code == kBadInput) {
      report(fmt::format("the job refused its input (exit code {}); not started again", kBadInput));
      return code;
    }

    if (code == kUnfinished) {
      report(
          fmt::format("the job stopped at a limit that it was given (exit code {}); not started again", kUnfinished));
      return code;
    }

    return code_after_failure(ending, restarts);
  }

  [[nodiscard]] std::optional<int> code_after_failure(const Ending& ending, int restarts) {
    const std::string failure =
        fmt::format("{} after {:.1f} s: {}", ending.failure.who(), ending.seconds, ending.failure.how);
    report(failure, {{"kind", "launch_failed"}});
    if (ending.stop_requested) {
      report(fmt::format("not started again, as it was asked to stop (exit code {})", kRequeue));
      return kRequeue;
    }
    const int times = repetition_.count(
        ending.failure.how, ending.reports.has_events() ? log_.last_checkpoint() : newest_checkpoint(directory_));
    if (!ending.failure.from_outside && options_.max_repeats > 0 && times >= options_.max_repeats) {
      give_up(fmt::format("gave up: the same failure {} times in a row, without a new checkpoint in between: {}", times,
                          ending.failure.how));
      return kFailure;
    }
    if (restarts < options_.max_restarts) return std::nullopt;
    give_up(fmt::format("gave up after {} restart{}; last failure: {}", restarts, restarts == 1 ? "" : "s", failure));
    return kFailure;
  }

  /// Where ranks have run before, too few slots mean that a machine is lost: fewer ranks may fit.
  [[nodiscard]] static bool never_starts(const Failure& failure, int restarts) {
    return failure.obstacle == Obstacle::command || (failure.obstacle == Obstacle::slots && restarts == 0);
  }

  [[nodiscard]] static bool nobody_completed(Verdict verdict) {
    if (verdict == Verdict::unknown)
      say("warning: no rank has reported to supervise, and this launcher may end with 0 even if all ranks have died");
    return verdict == Verdict::failed;
  }

  [[nodiscard]] Placement place_restart(const Ending& ending, int ranks) {
    if (!allocation_)
      allocation_.emplace(command_, options_.probe_timeout,
                          options_.replace ? "" : slurm::variable(core::kDrillNodeVariable));
    allocation_->add_launch(ending.reports.hosts);
    const int least = options_.replace ? command_.ranks : options_.min_ranks;
    const int most = options_.shrink ? std::max(ranks - ending.failure.lost, least) : command_.ranks;
    has_lacked_slots_ = has_lacked_slots_ || (ending.failure.obstacle == Obstacle::slots && !options_.shrink);
    return allocation_->remaining(least, most, has_lacked_slots_);
  }

  /// The exit code if a signal indicates that there is no need to start again.
  std::optional<int> wait_before_restart(double seconds) {
    const std::optional<int> signal = signals_.wait(seconds);
    if (!signal || *signal == SIGUSR2) return std::nullopt;
    report(fmt::format("{}: not started again", signal_text(*signal)));
    // To a job SIGUSR1 means "write a checkpoint and stop"; there is none to stop, and the checkpoint is there.
    return *signal == SIGUSR1 ? kRequeue : 128 + *signal;
  }

  const LaunchCommand& command_;
  const Options& options_;
  std::string directory_; // of the checkpoints
  SignalInbox& signals_;
  EventLog& log_;
  std::optional<Allocation> allocation_; // from the first failure on
  bool has_lacked_slots_ = false;
  RestartDelay delay_;
  Repetition repetition_;
  Story story_;
  JobRunner runner_;
};

} // namespace

int supervise_job(const LaunchCommand& command, const Options& options, SignalInbox& signals, EventLog& log) {
  const DirectoryLock lock(command);
  return Supervisor(command, options, signals, log).run();
}

} // namespace supervise
