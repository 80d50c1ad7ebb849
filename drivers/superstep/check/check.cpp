#include "check.hpp"

#include <algorithm>
#include <cctype>
#include <condition_variable>
#include <cstdlib>
#include <filesystem>
#include <mutex>
#include <thread>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include "core/files/atomic_file.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/mpi_lifetime.hpp"
#include "core/run/started_alike.hpp"
#include "core/run/supervision.hpp"
#include "probes.hpp"
#include "recovery_check.hpp"
#include "superstep/own_folder.hpp"
#include "supervise/hosts/slurm.hpp"
#include "training_check.hpp"

namespace command {
namespace {

constexpr std::string_view kMarkOfFindings = "superstep finding: ";
constexpr std::string_view kMarkOfTheEnd = "superstep probes have ended";
constexpr const char* kRemedyForStorage = "choose a folder with room, on a file system that all nodes mount";
constexpr const char* kRemedyForTemporaryFiles = "set TMPDIR to a folder on a disk that answers";
constexpr const char* kRemedyForLinks =
    "name one network that all nodes have, with OMPI_MCA_btl_tcp_if_include or UCX_NET_DEVICES";
constexpr const char* kRemedyForWindows =
    "set SUPERSTEP_WINDOWS=messages, with which the parameter server needs no one-sided calls";

/// Calls `expire` on a thread of its own, unless it is destroyed in time.
class Deadline {
 public:
  Deadline(double seconds, const std::function<void()>& expire)
      : thread_([this, seconds, expire] {
          std::unique_lock lock(mutex_);
          if (!ended_.wait_for(lock, std::chrono::duration<double>(seconds), [this] { return has_ended_; })) expire();
        }) {}
  Deadline(const Deadline&) = delete;
  Deadline& operator=(const Deadline&) = delete;
  ~Deadline() {
    {
      const std::scoped_lock lock(mutex_);
      has_ended_ = true;
    }
    ended_.notify_one();
    thread_.join();
  }

 private:
  std::mutex mutex_;
  std::condition_variable ended_;
  bool has_ended_ = false;
  std::thread thread_;
};

/// The probes one after the other. Rank 0 reports; if a probe hangs, it ends the job.
class Probing {
 public:
  Probing(const core::Communicator& comm, const CheckOptions& options)
      : comm_(comm), options_(options), findings_(options.json) {
    core::agree(comm, [&] {
      if (comm.rank() != 0) return;
      if (!options.json.empty() && options.json != "-") core::require_writable_target(options.json);
      own_ = std::make_unique<OwnFolder>(options.directory, "superstep-check");
    });
  }

  [[nodiscard]] int run() {
    const std::string folder = core::broadcast_string(comm_, own_ ? own_->path() : "", 0);
    const std::vector<core::Binding> ranks = core::all_bindings(comm_);
    probe("build", kRemedyForLinks, [&] { return probe_builds(comm_, ranks); });
    probe("binding", kRemedyForLinks, [&] { return probe_binding(comm_, ranks); });
    probe("network", kRemedyForLinks, [&] { return probe_network(comm_, ranks); });
    probe("memory", kRemedyForLinks, [&] { return probe_memory(comm_, ranks); });
    probe("temp folder", kRemedyForTemporaryFiles, [&] { return probe_temporary_folder(comm_, ranks); });
    if (probe("shared file", kRemedyForStorage, [&] { return probe_shared_file(comm_, ranks, folder); }))
      probe("checkpoints", kRemedyForStorage, [&] { return probe_checkpoints(comm_, folder); });
    else
      report({"checkpoints", Verdict::skipped, "they need a shared folder"});
    probe("windows", kRemedyForWindows, [&] { return probe_windows(comm_); });
    return core::agree(comm_, [&] { return conclude(); });
  }

 private:
  bool probe(const char* subject, const char* remedy, const std::function<Finding()>& look) {
    Finding finding{subject, Verdict::failed,
                    fmt::format("not all ranks have answered within {:g} s", options_.timeout), remedy};
    constexpr double kSecondsForTheReport = 5;
    const Deadline deadline(options_.timeout + (comm_.rank() == 0 ? 0 : kSecondsForTheReport), [this, finding] {
      report(finding);
      (void)conclude();
      _exit(1);
    });
    try {
      finding = look();
    } catch (const core::Error& error) {
      finding.text = error.what();
    }
    core::barrier(comm_);
    report(finding);
    return finding.verdict != Verdict::failed;
  }

  void report(const Finding& finding) {
    if (comm_.rank() != 0) return;
    if (!options_.is_probe) return findings_.add(finding);
    fmt::print("{}{}\n", kMarkOfFindings,
               json_of(finding).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
    (void)std::fflush(stdout);
  }

  [[nodiscard]] int conclude() {
    if (!own_) return 0;
    own_->remove();
    if (!options_.is_probe) {
      findings_.add({kTrainingSubject, Verdict::skipped,
                     "for a job, let the check launch: superstep check --dir DIR -- mpirun -n P"});
      for (const char* const subject : kRecoverySubjects)
        findings_.add(
            {subject, Verdict::skipped, "for a kill, let the check launch: superstep check --dir DIR -- mpirun -n P"});
      return findings_.conclude();
    }
    fmt::print("{}\n", kMarkOfTheEnd);
    (void)std::fflush(stdout);
    return 0;
  }

  const core::Communicator& comm_;
  const CheckOptions& options_;
  Findings findings_;
  std::unique_ptr<OwnFolder> own_; // on rank 0
};

void warn_of_unchecked_nodes(const Timeline& timeline, Findings& findings) {
  const int allocated = supervise::leading_number(supervise::slurm::variable("SLURM_JOB_NUM_NODES"));
  if (timeline.nodes.empty() || std::ssize(timeline.nodes) >= allocated) return;
  findings.add(
      {"nodes", Verdict::warning,
       fmt::format("only {} of the job's {} nodes have ranks and are checked", timeline.nodes.size(), allocated),
       "leave the launcher's number out, so that the check runs on all tasks"});
}

/// With cgroup v2, jobacct_gather/cgroup takes the page cache for memory of the job. Unless the cgroup has a limit,
/// nothing makes the kernel free it.
void warn_of_counted_page_cache(Findings& findings) {
  if (supervise::slurm::job_id().empty()) return;
  std::string settings = supervise::slurm::scontrol({"show", "config"}).output;
  std::erase(settings, ' ');
  std::ranges::transform(settings, settings.begin(),
                         [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  const auto has = [&](const char* text) { return settings.contains(text); };
  if (!has("overmemorykill") || !has("jobacct_gather/cgroup") || has("no_file_cache") || has("cgroup/v1") ||
      (has("task/cgroup") && has("constrainramspace=yes")))
    return;
  findings.add({"page cache", Verdict::warning,
                "with cgroup v2, this Slurm counts cached files as memory, and kills a job for them (OverMemoryKill)",
                "ask for memory that also holds a job's input, temporary files and results, or have the site set "
                "JobAcctGatherParams=no_file_cache or ConstrainRAMSpace=yes"});
}

std::string remedy_for_launch(const Timeline& timeline) {
  if (is_in_shell_of_srun())
    return "this is a shell of `srun --pty`, in which launchers may not work; take one of salloc";
  const std::string of_srun = "srun needs an --mpi= of `srun --mpi=list` that MPI supports too";
  if (timeline.nodes.size() < 2) return "give the flags of your jobs after --; " + of_srun;
  return fmt::format("the ranks start, but MPI fails between them: {}; {}", kRemedyForLinks, of_srun);
}

/// Returns whether all probes have a finding, on as many ranks as the launcher was asked for.
bool launch_probes(const CheckOptions& options, const Words& launcher, int ranks, const std::string& folder,
                   Findings& findings) {
  constexpr int kMostProbesInTime = 3; // each has a deadline of its own
  Words job = launcher;
  job.insert(job.end(),
             {program_path("superstep"), "probe", "--dir", folder, "--timeout", fmt::to_string(options.timeout)});
  int ranks_found = ranks;
  bool have_ended = false;
  std::string last_subject;
  const auto take = [&](const std::string& line) {
    have_ended = have_ended || line.ends_with(kMarkOfTheEnd);
    const std::size_t mark = line.find(kMarkOfFindings);
    if (mark == std::string::npos) return;
    const auto json = nlohmann::json::parse(line.substr(mark + kMarkOfFindings.size()), nullptr, false);
    if (json.is_discarded())
      return findings.add({"launch", Verdict::failed, "the launcher has mixed lines of output", "try again"});
    if (json.at("subject") == "build") ranks_found = json.at("details").value("ranks", ranks);
    if (ranks_found == ranks) findings.add(finding_of(json));
    last_subject = json.at("subject");
  };
  const Outcome outcome =
      run_supervised({"--from-scratch", "--max-restarts", "0"}, supervise::parse_launch_command(job, ranks),
                     kMostProbesInTime * options.timeout, {.take_line = take});
  const nlohmann::json details{{"command", job}, {"output", outcome.output}};
  if (ranks_found != ranks) {
    findings.add({"launch", Verdict::failed,
                  fmt::format("the launcher starts {} processes, but MPI knows of {}", ranks, ranks_found),
                  "use the mpirun of " + mpi_name() + ", with which Superstep was built, or srun --mpi=pmix", details});
  } else if (!have_ended && last_subject == "checkpoints") { // only the windows were left
    findings.add({"windows", Verdict::failed, "MPI crashes in one-sided calls: " + outcome.reason(), kRemedyForWindows,
                  details});
    have_ended = true;
  } else if (!have_ended) {
    fmt::print(stderr, "{}", outcome.last_lines());
    findings.add({"launch", Verdict::failed, fmt::format("{}: {}", fmt::join(launcher, " "), outcome.reason()),
                  remedy_for_launch(outcome.timeline), details});
  } else {
    warn_of_unchecked_nodes(outcome.timeline, findings);
  }
  return ranks_found == ranks && have_ended;
}

} // namespace

int check_by_launching(const CheckOptions& options, Words launcher, int ranks) {
  if (!launcher.empty() && !has_launcher(launcher))
    throw core::InputError("after --, give mpirun, mpiexec or srun, or any other launcher with {ranks}");
  launcher.push_back(program_path("pregel"));
  const supervise::LaunchCommand command = launch_command_of(launcher, ranks);
  launcher = command.words;
  launcher.pop_back();
  const OwnFolder folder(std::filesystem::absolute(options.directory), "superstep-check");
  Findings findings(options.json);
  const bool can_launch =
      launch_probes(options, launcher, command.ranks, folder.path(), findings) && findings.has_passed("build");
  warn_of_counted_page_cache(findings);
  if (can_launch && findings.has_passed("shared file")) {
    supervise::LaunchCommand pstrain = command;
    pstrain.words.back() = program_path("pstrain");
    findings.add(check_training(pstrain, folder.path(), options.timeout));
  } else {
    findings.add({kTrainingSubject, Verdict::skipped, "a job needs one build, and a shared folder"});
  }
  if (can_launch && findings.has_passed("checkpoints")) {
    check_recovery(command, folder.path(), options.timeout, findings);
  } else {
    for (const char* const subject : kRecoverySubjects)
      findings.add({subject, Verdict::skipped, "a job needs one build, and checkpoints"});
  }
  return findings.conclude();
}

int check_as_rank(const CheckOptions& options) {
  core::report_rank_started();
  if (!core::start_mpi("superstep", nullptr, nullptr, MPI_THREAD_FUNNELED)) throw core::Error("cannot initialise MPI");
  int exit_code = 0;
  {
    const core::Communicator world = core::Communicator::world();
    const auto variable = [](const char* name) -> const char* { return std::getenv(name); };
    try {
      if (const auto warning = core::warning_of_separate_jobs(world.size(), variable); warning && !options.is_probe)
        throw core::InputError(warning->substr(warning->find(' ') + 1));
      exit_code = core::broadcast_value(world, Probing(world, options).run(), 0);
    } catch (const core::InputError& error) { // on all ranks
      if (world.rank() == 0) fmt::print(stderr, "superstep: error: {}\n", error.what());
      exit_code = 2;
    }
  }
  core::report_rank_ended(exit_code);
  core::end_mpi(exit_code, false);
  return exit_code;
}

} // namespace command
