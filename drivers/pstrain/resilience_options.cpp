// The options of pstrain against what goes wrong in a cluster: docs/reference/resilient_training.md.
#include <algorithm>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "command_line.hpp"
#include "core/error.hpp"
#include "core/mpi/fault_tolerance.hpp"
#include "options.hpp"
#include "ps/compression/compressor.hpp"

namespace drivers {
namespace {

/// With --evict: times --timeout that a rank has to come back.
constexpr double kTimeoutsUntilKilled = 10;

void add_checkpoint_options(CLI::App& app, PstrainOptions& o) {
  app.add_option("--checkpoint-dir", o.checkpoints.directory,
                 "write checkpoints to this directory, which is created if necessary")
      ->option_text("DIR")
      ->group("Checkpoints");
  app.add_option("--checkpoint-every", o.checkpoints.every,
                 "checkpoint interval in gradient steps per worker (default: use --checkpoint-seconds)")
      ->check(whole_number(1))
      ->group("Checkpoints");
  app.add_option("--checkpoint-seconds", o.checkpoints.seconds,
                 "checkpoint interval in training time; 0 disables it (default without --checkpoint-every: 60, or 50 "
                 "times the last checkpoint's duration if that is longer)")
      ->option_text("SECONDS")
      ->check(real_between(0, 1e9))
      ->group("Checkpoints");
  app.add_option("--keep", o.checkpoints.keep, "number of checkpoints to keep")
      ->check(CLI::Range(1, 1000000))
      ->capture_default_str()
      ->group("Checkpoints");
  app.add_flag("--resume", o.checkpoints.resume,
               "continue from the latest complete checkpoint, on any number of ranks and servers, or start anew if "
               "there is none; a checkpoint beyond the requested steps is an error")
      ->group("Checkpoints");
  app.add_flag("--elastic", o.checkpoints.elastic,
               "let --resume change the learning rate and adapt the number of workers to the ranks")
      ->group("Checkpoints");
  app.add_flag("--checkpoint-memory", o.checkpoints.memory,
               "keep checkpoints in the memory of each rank and of a rank on another node")
      ->group("Checkpoints");
  app.add_flag("--checkpoint-required", o.checkpoints.required,
               "fail instead of warning when a checkpoint cannot be written")
      ->group("Checkpoints");
}

void add_failure_options(CLI::App& app, PstrainOptions& o) {
  const std::string group = "Failures and stragglers";
  app.add_option("--on-failure", o.on_failure,
                 "when a rank dies, continue on the others (shrink, which needs `mpirun --with-ft ulfm`) or abort; "
                 "auto shrinks if MPI supports it")
      ->check(CLI::IsMember({"auto", "shrink", "abort"}))
      ->capture_default_str()
      ->group(group);
  app.add_option("--timeout", o.timeout,
                 "kill a rank that is stopped, or computes one gradient, for this many seconds; 0 disables the limit")
      ->option_text("SECONDS")
      ->check(real_between(0, 1e9))
      ->capture_default_str()
      ->group(group);
  app.add_option("--replicas", o.training.replicas,
                 "replicas of each parameter shard on other nodes, or on other servers if there is one node")
      ->check(whole_number())
      ->capture_default_str()
      ->group(group);
  app.add_flag("--evict", o.evict,
               for_strategies(
                   "evict",
                   "continue without a worker that is late by --timeout; its rank is killed after ten times as long"))
      ->group(group);
  app.add_option("--backup", o.training.backups,
                 for_strategies("backup", "backup workers: drop the N slowest gradients of each round"))
      ->check(whole_number())
      ->capture_default_str()
      ->group(group);
  app.add_option("--coding", o.training.coding,
                 for_strategies("coding", "gradient coding: recover the exact average from all but --tolerate workers"))
      ->check(CLI::IsMember({"repetition", "cyclic"}))
      ->group(group);
  app.add_option("--tolerate", o.training.tolerated,
                 "stragglers that --coding tolerates; each worker computes N extra batches")
      ->check(whole_number(1))
      ->capture_default_str()
      ->group(group);
}

void add_gradient_options(CLI::App& app, PstrainOptions& o) {
  const std::string group = "Compression and checks";
  app.add_option("--compress", o.training.compression,
                 for_strategies("compress", "gradient compression (see the schemes below)"))
      ->option_text("SCHEME")
      ->capture_default_str()
      ->group(group);
  app.add_option("--error-feedback", o.error_feedback, "add the compression error to the next gradient")
      ->check(CLI::IsMember({"on", "off"}))
      ->capture_default_str()
      ->group(group);
  app.add_option("--verify", o.verify,
                 "comma-separated checks for corrupted gradients; a failed check rolls back to the last checkpoint")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->check(CLI::IsMember({"checksum", "norm", "recompute", "all"}))
      ->group(group);
  app.add_option("--verify-every", o.verify_every, "steps between two recomputations by another rank")
      ->check(whole_number(1))
      ->capture_default_str()
      ->group(group);
}

void check_dependent_options(const PstrainOptions& o) {
  const auto needs = [&](const char* option, bool is_there, const char* other) {
    if (o.given.contains(option) && !is_there) throw core::InputError(fmt::format("{} needs {}", option, other));
  };
  const bool on_disk = !o.checkpoints.directory.empty();
  for (const char* option : {"--resume", "--keep", "--elastic", "--checkpoint-required", "--checkpoint-seconds"})
    needs(option, on_disk, "--checkpoint-dir");
  needs("--checkpoint-every", on_disk || o.checkpoints.memory, "--checkpoint-dir or --checkpoint-memory");
  needs("--checkpoint-memory", o.checkpoints.every > 0, "--checkpoint-every");
  needs("--evict", o.timeout > 0, "--timeout");
  needs("--tolerate", !o.training.coding.empty(), "--coding");
  needs("--error-feedback", o.training.compresses(), "--compress");
  needs("--verify-every", o.training.verify.recompute_every > 0, "--verify recompute");
  needs("--inject", on_disk || std::ranges::none_of(o.job.faults, &ps::RankFault::failing_write),
        "--checkpoint-dir for write=N");
  needs("--on-failure", o.on_failure != "shrink" || core::survives_failures(),
        "an MPI that survives deaths to shrink: Open MPI 5, started with mpirun --with-ft ulfm");
}

} // namespace

void add_resilience_options(CLI::App& app, PstrainOptions& options) {
  add_checkpoint_options(app, options);
  add_failure_options(app, options);
  add_gradient_options(app, options);
}

void complete_resilience_options(PstrainOptions& o) {
  const auto verifies = [&](const char* check) {
    return std::ranges::any_of(o.verify, [check](const std::string& word) { return word == check || word == "all"; });
  };
  o.training.verify = {verifies("checksum"), verifies("norm"), verifies("recompute") ? o.verify_every : 0};
  o.training.compression = ps::full_scheme_name(o.training.compression);
  o.training.error_feedback = o.error_feedback == "on";
  o.training.evict_after = o.evict ? o.timeout : 0;
  o.job.survive = o.on_failure != "abort";
  o.job.silence_limit = o.timeout * (o.evict ? kTimeoutsUntilKilled : 1);
  o.job.least_servers = std::min(o.training.replicas, ps::kMostWorkers) + 1; // too many are refused with the roles
  for (const std::string& spec : o.inject) {
    const auto fault = ps::parse_fault(spec);
    if (const auto* const flip = std::get_if<ps::BitFlip>(&fault))
      o.training.flips.push_back(*flip);
    else
      o.job.faults.push_back(std::get<ps::RankFault>(fault));
  }
  check_dependent_options(o);
}

} // namespace drivers
