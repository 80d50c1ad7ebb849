// The options of pstrain against what goes wrong in a cluster: docs/resilient_training.md.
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
  app.add_option("--checkpoint-dir", o.checkpoints.directory, "directory for checkpoints; made if it does not exist")
      ->group("Checkpoints");
  app.add_option("--checkpoint-every", o.checkpoints.every,
                 "gradients of each worker between two checkpoints (default: by --checkpoint-seconds)")
      ->check(whole_number(1))
      ->group("Checkpoints");
  app.add_option("--checkpoint-seconds", o.checkpoints.seconds,
                 "of training between two checkpoints; 0: none by the clock (default without --checkpoint-every: 60, "
                 "or 50 times what the last one took if that is more)")
      ->check(real_between(0, 1e9))
      ->group("Checkpoints");
  app.add_option("--keep", o.checkpoints.keep, "how many checkpoints to keep")
      ->check(CLI::Range(1, 1000000))
      ->capture_default_str()
      ->group("Checkpoints");
  app.add_flag(
         "--resume", o.checkpoints.resume,
         "go on from the newest whole checkpoint in --checkpoint-dir, on any number of ranks and servers; from the "
         "start if there is none")
      ->group("Checkpoints");
  app.add_flag("--elastic", o.checkpoints.elastic,
               "--resume may change the number of workers, which follows the ranks, and the learning rate")
      ->group("Checkpoints");
  app.add_flag("--checkpoint-memory", o.checkpoints.memory,
               "keep checkpoints in the memory of each rank and of one on another node")
      ->group("Checkpoints");
  app.add_flag("--checkpoint-required", o.checkpoints.required,
               "end the run when a checkpoint cannot be written, instead of a warning")
      ->group("Checkpoints");
}

void add_failure_options(CLI::App& app, PstrainOptions& o) {
  const std::string group = "Failures and stragglers";
  app.add_option("--on-failure", o.on_failure,
                 "when a rank dies: shrink to the survivors, or abort; auto: shrink if MPI can")
      ->check(CLI::IsMember({"auto", "shrink", "abort"}))
      ->capture_default_str()
      ->group(group);
  app.add_option("--timeout", o.timeout,
                 "kill a rank that was silent for so many seconds: stopped, or computing one gradient (0: never)")
      ->check(real_between(0, 1e9))
      ->capture_default_str()
      ->group(group);
  app.add_option("--replicas", o.training.replicas,
                 "copies of each shard on other nodes, or other servers of a single node")
      ->check(whole_number())
      ->capture_default_str()
      ->group(group);
  app.add_flag("--evict", o.evict,
               for_strategies("evict",
                              "go on without a worker that is --timeout late; ranks are killed after ten times that"))
      ->group(group);
  app.add_option("--backup", o.training.backups, for_strategies("backup", "drop the last so many gradients of a round"))
      ->check(whole_number())
      ->capture_default_str()
      ->group(group);
  app.add_option("--coding", o.training.coding,
                 for_strategies("coding", "the exact average from all but --tolerate workers"))
      ->check(CLI::IsMember({"repetition", "cyclic"}))
      ->group(group);
  app.add_option("--tolerate", o.training.tolerated,
                 "workers that --coding does not wait for; each computes so many more batches")
      ->check(whole_number(1))
      ->capture_default_str()
      ->group(group);
}

void add_gradient_options(CLI::App& app, PstrainOptions& o) {
  const std::string group = "Compression and checks";
  app.add_option("--compress", o.training.compression, for_strategies("compress", "how gradients travel (see below)"))
      ->capture_default_str()
      ->group(group);
  app.add_option("--error-feedback", o.error_feedback, "add what compression has lost to the next gradient")
      ->check(CLI::IsMember({"on", "off"}))
      ->capture_default_str()
      ->group(group);
  app.add_option("--verify", o.verify,
                 "checks of gradients, separated by commas; after a finding the run goes back to its last checkpoint")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->check(CLI::IsMember({"checksum", "norm", "recompute", "all"}))
      ->group(group);
  app.add_option("--verify-every", o.verify_every, "steps between two that another rank computes again")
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
