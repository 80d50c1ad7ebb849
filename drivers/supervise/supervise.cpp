// supervise [OPTIONS] -- mpirun -n P PROGRAM ARGS…: starts a job again after a rank has died, from its last checkpoint.
//
//   supervise --max-restarts 10 -- mpirun -n 4 pregel pagerank --graph web.el --checkpoint-dir ck --checkpoint-every 5
//
// For MPIs that end the whole job when one rank dies. It knows nothing of MPI itself: it starts the launcher, reads
// what the launcher prints on a failure, and starts it again on as many ranks as are left. The parts: launch_command
// (the command line), job (processes and signals), banner_filter (what need not be said twice), diagnosis (who failed),
// repetition (what cannot get better), restart_delay, story (what the next launch hears).
#include <algorithm>
#include <chrono>
#include <csignal>
#include <exception>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <poll.h>
#include <unistd.h>

#include "core/error.hpp"
#include "diagnosis.hpp"
#include "job.hpp"
#include "launch_command.hpp"
#include "monitor/token.hpp"
#include "options/arguments.hpp"
#include "options/help_text.hpp"
#include "process_tree.hpp"
#include "rank_reports.hpp"
#include "restart_log.hpp"
#include "sigterm_mask.hpp"

namespace {

using supervise::Ending;
using supervise::LaunchCommand;

// What a job returns (core/error.hpp has the same codes).
constexpr int kSuccess = 0;
constexpr int kFailure = 1;
constexpr int kBadInput = 2;
constexpr int kUnfinished = 3; // of pregel: libjobs/src/graph/report.hpp
constexpr int kRequeue = 75;

struct Options {
  int max_restarts = 5;
  int max_repeats = 2;
  int min_ranks = 1;
  double delay = 1;
  double grace = 10;
  bool replace = false;
  bool from_scratch = false;
  bool quiet = false;
};

constexpr const char* kDescription =
    "Restarts a failed MPI job from its last checkpoint, on the remaining ranks. It appends --resume to the program's "
    "arguments.\n\n"
    "The launcher is mpirun or mpiexec (with -n, -np, --np or -c) or srun (with -n or --ntasks). It may have other "
    "options and follow a wrapper such as `timeout 60` or `env A=B`. The program cannot read standard input (`--graph "
    "-`), because a restart would find it empty.\n\n"
    "SIGINT, SIGTERM, SIGHUP and SIGUSR1 ask a program with --checkpoint-dir to write a checkpoint and stop: it "
    "receives SIGUSR1 and is not restarted. After the first three, the job is killed if it does not end within "
    "--grace. SIGUSR2, a second SIGINT, and all five signals for other programs are forwarded to the launcher. All "
    "processes of a launch end before the next one starts.\n\n"
    "Permanent errors are not retried: a program that cannot be run, unknown launcher options, too few slots, and a "
    "failure that reaches --max-repeats.\n\n"
    "Injected faults (--inject) apply to the first launch. The first restart keeps only those with where=recovery, and "
    "later restarts keep none.\n\n"
    "A fault-tolerant launcher (`mpirun --with-ft`) returns 0 even if all ranks have died. Such a job has succeeded "
    "only if a rank reports that on standard error, as Superstep's do; another program writes DIR/completed. A "
    "restart on fewer ranks gives up --spares first.";

std::string list_exit_codes() {
  return jobs::help_list(
      "Exit codes", {{"0", "the job succeeded"},
                     {"1", "the job failed and supervise gave up"},
                     {"2", "the job rejected its input, or the command is invalid or cannot be started"},
                     {"3", "the job stopped at a limit that it was given"},
                     {"75", "the job stopped on request, possibly during start-up, and can be resumed"},
                     {"128+N", "signal N (SIGINT, SIGTERM or SIGHUP) ended the job with a code other than 0 or 75"}});
}

jobs::OptionTable option_table(Options& options) {
  jobs::OptionTable add;
  add("max-restarts", options.max_restarts, "give up after N restarts", {.most = 1000000});
  add("max-repeats", options.max_repeats,
      "give up after N identical failures in a row without a new checkpoint; SIGKILL, SIGTERM and "
      "unresponsive ranks do not count; 0 disables the limit",
      {.most = 1000000});
  add("min-ranks", options.min_ranks, "never restart on fewer ranks", {.least = 1, .most = 1 << 30});
  add("replace", options.replace, "restart on the same number of ranks");
  add("delay", options.delay,
      "delay before the first restart; it doubles up to 60 and is reset after a run of 10 minutes",
      {.placeholder = "SECONDS", .most = 60.0});
  add("grace", options.grace,
      "time until a job is killed after SIGINT, SIGTERM or SIGHUP, or after its launcher has lost the ranks",
      {.placeholder = "SECONDS", .most = 1e6});
  add("from-scratch", options.from_scratch, "restart without --resume, for programs without --checkpoint-dir");
  add("quiet", options.quiet, "print only why supervise gave up");
  return add;
}

/// One line on standard error, in one write so that it does not mix with the job's.
void say(const std::string& line) {
  const std::string text = fmt::format("supervise: {}\n", line);
  if (write(STDERR_FILENO, text.data(), text.size()) < 0) return; // the reader is gone
}

/// Reads the file of the program's --config. A file that supervise cannot read is left to the program, unless the
/// checkpoint directory must come from it: it may exist only on the host of rank 0, or have another program's format.
void read_config(LaunchCommand& command, const Options& options) {
  const std::string path = program_option(command, "--config");
  if (path.empty()) return;
  try {
    command.config = jobs::parse_config(jobs::read_config_text(path), path);
  } catch (const jobs::ConfigError& error) {
    if (!options.from_scratch && !program_has_option(command, "--checkpoint-dir"))
      throw supervise::CommandError(error.what());
  }
  for (const jobs::ConfigEntry& entry : command.config) {
    if (entry.key == "inject" && !entry.values.empty())
      throw supervise::CommandError(entry.place +
                                    ": every restart would repeat this fault; give --inject on the command line");
  }
}

/// The command and what is asked of it fit together. CommandError if not.
LaunchCommand understand(supervise::Words words, const Options& options) {
  if (words.empty())
    throw supervise::CommandError("no command: supervise [OPTIONS] -- mpirun -n P PROGRAM (see --help)");
  LaunchCommand command = supervise::parse_launch_command(std::move(words));
  read_config(command, options);
  if (options.min_ranks > command.ranks)
    throw supervise::CommandError(
        fmt::format("--min-ranks {} is more than the {} ranks of the command", options.min_ranks, command.ranks));
  if (!options.from_scratch && !program_has_option(command, "--checkpoint-dir"))
    throw supervise::CommandError(
        "the program has no --checkpoint-dir to resume from; --from-scratch starts it again from the beginning");
  for (const char* option : {"--graph", "--data"}) {
    const std::string input = program_option(command, option);
    if (options.max_restarts > 0 && (input == "-" || input == "/dev/stdin"))
      throw supervise::CommandError(fmt::format(
          "{} {}: standard input can be read once, and a restart would find it empty; put it into a file first", option,
          input));
  }
  return command;
}

supervise::StopPolicy stop_policy(const LaunchCommand& command, const Options& options) {
  const bool checkpoints = program_has_option(command, "--checkpoint-dir");
  return {.grace_seconds = options.grace,
          .checkpoints = checkpoints,
          .block_sigterm = checkpoints && should_block_sigterm(command)};
}

class Supervisor {
 public:
  Supervisor(LaunchCommand command, const Options& options)
      : command_(std::move(command)),
        options_(options),
        delay_(options.delay),
        repetition_(supervise::program_option(command_, "--checkpoint-dir")),
        runner_(signals_, stop_policy(command_, options), [this](const std::string& line) { report(line); }) {}

  /// Returns the exit code.
  int run() {
    keep_page_token();
    setenv(core::kSupervisedVariable, "1", 1);
    supervise::Words words = command_.words;
    int ranks = command_.ranks;
    for (int restarts = 0;; ++restarts) {
      const supervise::Completion completion(command_);
      Ending ending = runner_.run(words);
      if (const std::optional<int> code = final_code(ending, completion, restarts)) return *code;

      const int ranks_before = std::exchange(ranks, ranks_after(ending, ranks));
      story_.add_failure(ending.failure.who() + ": " + ending.failure.how, ranks_before, ranks);
      const double seconds = delay_.after_run(ending.seconds);
      report(fmt::format("restart {} of {} on {} rank{} in {:g} s", restarts + 1, options_.max_restarts, ranks,
                         ranks == 1 ? "" : "s", seconds));
      if (const std::optional<int> code = wait_before_restart(seconds)) return *code;
      story_.tell();
      setenv(core::kFirstRanksVariable, std::to_string(command_.ranks - spares_of(command_)).c_str(), 1);
      words = relaunch_words(command_, {.ranks = ranks, .restart = restarts + 1, .resume = !options_.from_scratch});
    }
  }

 private:
  /// A live view that other machines can reach asks for a token. With the same one in all launches, a page that is open
  /// goes on after a restart. The user's own token stays.
  void keep_page_token() const {
    if (supervise::program_has_option(command_, "--monitor-address"))
      setenv(monitor::kTokenVariable, monitor::random_token().c_str(), 0);
  }

  void report(const std::string& line) const {
    if (!options_.quiet) say(line);
  }

  /// The exit code if this was the last launch; reports why. Reports a failure in any case.
  [[nodiscard]] std::optional<int> final_code(Ending& ending, const supervise::Completion& completion, int restarts) {
    int code = ending.exit_code();
    if (ending.leftovers > 0)
      report(fmt::format("killed {} process{} that the job left behind", ending.leftovers,
                         ending.leftovers == 1 ? "" : "es"));
    const bool all_died = code == kSuccess && nobody_completed(completion.verdict(ending.reports));
    if (all_died) {
      ending.failure = {.ranks = {},
                        .how = "all ranks died or failed, though the launcher ended with exit code 0",
                        .from_outside = true};
      code = kFailure;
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
      report(fmt::format("the job ended after {}", supervise::signal_text(*ending.stop_signal)));
      return 128 + *ending.stop_signal;
    }
    if (never_starts(ending.failure, restarts)) {
      say(fmt::format("error: {}; not started again", ending.failure.how));
      return kBadInput;
    }
    if (ending.failure.obstacle == supervise::Obstacle::program) {
      say(fmt::format("gave up: {}; another launch would end alike", ending.failure.how));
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

    const std::string failure =
        fmt::format("{} after {:.1f} s: {}", ending.failure.who(), ending.seconds, ending.failure.how);
    report(failure);
    if (ending.stop_requested) {
      report(fmt::format("not started again, as it was asked to stop (exit code {})", kRequeue));
      return kRequeue;
    }
    const int times = repetition_.count(ending.failure.how);
    if (!ending.failure.from_outside && options_.max_repeats > 0 && times >= options_.max_repeats) {
      say(fmt::format("gave up: the same failure {} times in a row, without a new checkpoint in between: {}", times,
                      ending.failure.how));
      return kFailure;
    }
    if (restarts < options_.max_restarts) return std::nullopt;
    say(fmt::format("gave up after {} restart{}; last failure: {}", restarts, restarts == 1 ? "" : "s", failure));
    return kFailure;
  }

  /// Where ranks have run before, too few slots mean that a machine is lost: fewer ranks may fit.
  [[nodiscard]] static bool never_starts(const supervise::Failure& failure, int restarts) {
    return failure.obstacle == supervise::Obstacle::command ||
           (failure.obstacle == supervise::Obstacle::slots && restarts == 0);
  }

  [[nodiscard]] static bool nobody_completed(supervise::Verdict verdict) {
    if (verdict == supervise::Verdict::unknown)
      say("warning: no rank has reported to supervise, and this launcher ends with 0 even if all ranks have died");
    return verdict == supervise::Verdict::failed;
  }

  [[nodiscard]] int ranks_after(const Ending& ending, int ranks) const {
    if (options_.replace) return ranks;
    return std::max(ranks - ending.failure.lost, options_.min_ranks);
  }

  /// The exit code if a signal indicates that there is no need to start again.
  std::optional<int> wait_before_restart(double seconds) {
    using Clock = std::chrono::steady_clock;
    const Clock::time_point end =
        Clock::now() + std::chrono::duration_cast<Clock::duration>(std::chrono::duration<double>(seconds));
    while (true) {
      while (const std::optional<int> signal = signals_.next()) {
        if (supervise::is_stop_signal(*signal)) {
          report(fmt::format("{}: not started again", supervise::signal_text(*signal)));
          return 128 + *signal;
        }
        // To a job this means "write a checkpoint and stop"; there is none to stop, and the checkpoint is there.
        if (*signal == SIGUSR1) {
          report(fmt::format("{}: not started again", supervise::signal_text(*signal)));
          return kRequeue;
        }
        if (*signal == SIGUSR2) return std::nullopt; // no need to wait any longer
      }
      const auto left = std::chrono::ceil<std::chrono::milliseconds>(end - Clock::now()).count();
      if (left <= 0) return std::nullopt;
      pollfd source{.fd = signals_.descriptor(), .events = POLLIN, .revents = 0};
      poll(&source, 1, static_cast<int>(left));
    }
  }

  LaunchCommand command_;
  Options options_;
  supervise::SignalInbox signals_;
  supervise::RestartDelay delay_;
  supervise::Repetition repetition_;
  supervise::Story story_;
  supervise::JobRunner runner_;
};

int run_program(int argc, char** argv) {
  if (argc > 2 && argv[1] == supervise::kLaunchAgentOption) supervise::run_as_launch_agent(argv + 2);
  // Everything behind the first "--" is the job's, whatever it looks like.
  char** const end = argv + argc;
  char** const separator = std::find(argv, end, std::string("--"));
  supervise::Words words(separator == end ? end : separator + 1, end);

  Options options;
  const jobs::CommandSyntax syntax{.usage = "[OPTIONS] -- mpirun -n P PROGRAM ARGS... --checkpoint-dir DIR"};
  jobs::Parser parser({.name = "supervise", .description = kDescription, .footer = list_exit_codes(), .syntax = syntax},
                      option_table(options));
  try {
    if (const std::optional<std::string> help = parser.parse({parser.app(), {argv, separator}})) {
      fmt::print("{}", *help);
      return kSuccess;
    }
    return Supervisor(understand(std::move(words), options), options).run();
  } catch (const core::InputError& error) {
    std::string message = error.what();
    std::ranges::replace(message, '\n', ' ');
    if (separator == end && !parser.unexpected().empty())
      message = fmt::format(
          "not expected: {}; the job stands behind --: supervise [OPTIONS] -- mpirun -n P PROGRAM (see --help)",
          fmt::join(parser.unexpected(), " "));
    say(fmt::format("error: {}", message));
  } catch (const supervise::CommandError& error) {
    say(fmt::format("error: {}", error.what()));
  }
  return kBadInput;
}

} // namespace

int main(int argc, char** argv) {
  try {
    return run_program(argc, argv);
  } catch (const std::exception& error) {
    say(fmt::format("error: {}", error.what()));
    return kFailure;
  }
}
