// The options of pstrain against what goes wrong in a cluster: docs/reference/resilient_training.md.
#include <algorithm>

#include <fmt/format.h>

#include "command_line.hpp"
#include "common/spares_option.hpp"
#include "core/error.hpp"
#include "core/mpi/fault_tolerance.hpp"
#include "options.hpp"
#include "strategies/compression/compressor.hpp"

namespace drivers {
namespace {

/// With --evict: times --timeout that a rank has to come back.
constexpr double kTimeoutsUntilKilled = 10;

void add_checkpoint_options(OptionTable& add, PstrainOptions& o) {
  add.group = "Checkpoints";
  add("checkpoint-dir", o.checkpoints.directory, "write checkpoints to this directory, which is created if necessary",
      {"DIR"});
  add("checkpoint-every", o.checkpoints.every,
      "checkpoint interval in gradient steps per worker (default: use --checkpoint-seconds)", {.least = 1});
  add("checkpoint-seconds", o.checkpoints.seconds,
      "checkpoint interval in training time; 0 disables it (default without --checkpoint-every: 60, or 50 times the "
      "last checkpoint's duration if that is longer)",
      {.placeholder = "SECONDS", .most = 1e9});
  add("keep", o.checkpoints.keep, "number of checkpoints to keep", {.least = 1, .most = 1000000});
  add("resume", o.checkpoints.resume,
      "continue from the latest complete checkpoint, on any number of ranks and servers, or start anew if there is "
      "none; a checkpoint beyond the requested steps is an error");
  add("elastic", o.checkpoints.elastic,
      "let --resume change the learning rate and adapt the number of workers to the ranks");
  add("checkpoint-memory", o.checkpoints.memory,
      "keep checkpoints in the memory of each rank and of a rank on another node");
  add("checkpoint-required", o.checkpoints.required, "fail instead of warning when a checkpoint cannot be written");
}

void add_failure_options(OptionTable& add, PstrainOptions& o) {
  add.group = "Failures and stragglers";
  add("on-failure", o.on_failure,
      "when a rank dies, continue on the others (shrink, which needs `mpirun --with-ft ulfm`) or abort; auto shrinks "
      "if MPI supports it",
      {.choices = {"auto", "shrink", "abort"}});
  add("spares", o.job.spares, kSparesHelp, {.most = 1000000});
  add("timeout", o.timeout,
      "kill a rank that is stopped, or computes one gradient, for this many seconds; 0 disables the limit",
      {.placeholder = "SECONDS", .most = 1e9});
  add("replicas", o.training.replicas,
      "replicas of each parameter shard on other nodes, or on other servers if there is one node");
  add("evict", o.evict,
      for_strategies(
          "evict", "continue without a worker that is late by --timeout; its rank is killed after ten times as long"));
  add("backup", o.training.backups,
      for_strategies("backup", "backup workers: drop the N slowest gradients of each round"));
  add("coding", o.training.coding,
      for_strategies("coding", "gradient coding: recover the exact average from all but --tolerate workers"),
      {.choices = {"repetition", "cyclic"}});
  add("tolerate", o.training.tolerated, "stragglers that --coding tolerates; each worker computes N extra batches",
      {.least = 1});
}

void add_gradient_options(OptionTable& add, PstrainOptions& o) {
  add.group = "Compression and checks";
  add("compress", o.training.compression, for_strategies("compress", "gradient compression (see the schemes below)"),
      {"SCHEME"});
  add("error-feedback", o.error_feedback, "add the compression error to the next gradient", {.choices = {"on", "off"}});
  add("verify", o.verify,
      "comma-separated checks for corrupted gradients; a failed check rolls back to the last checkpoint",
      {.choices = {"checksum", "norm", "recompute", "all"}, .splits_at_commas = true});
  add("verify-every", o.verify_every, "steps between two recomputations by another rank", {.least = 1});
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
        "an MPI that survives rank failures to shrink: Open MPI 5, started with mpirun --with-ft ulfm");
}

} // namespace

void add_resilience_options(OptionTable& add, PstrainOptions& options) {
  add_checkpoint_options(add, options);
  add_failure_options(add, options);
  add_gradient_options(add, options);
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
