#include "recovery_check.hpp"

#include <cstdlib>
#include <fstream>
#include <sstream>

#include <fmt/format.h>

#include "core/drill_faults.hpp"
#include "probes.hpp"

namespace command {
namespace {

constexpr const char* kNeedsOtherMpi =
    "jobs are relaunched instead; for recovery in place, build with Open MPI 5.0.7 to 5.0.9, as conda-forge's "
    "environment does, and start with mpirun --with-ft ulfm";

std::string content_of(const std::string& path) {
  std::ostringstream content;
  content << std::ifstream(path).rdbuf();
  return content.str();
}

using supervise::LaunchCommand;

class Trials {
 public:
  Trials(std::string folder, double seconds) : folder_(std::move(folder)), seconds_(seconds) {}

  /// Returns why the job has failed, or nothing. Its files begin with `name`.
  [[nodiscard]] std::string run(const std::string& name, const Words& options, LaunchCommand job, int victim = -1) {
    const std::string files = folder_ + '/' + name;
    job.words.insert(job.words.end(), {"pagerank", "--generate", "kron:scale=10", "--iterations", "12", "--threads",
                                       "1", "--checkpoint-every", "4", "--checkpoint-dir", files, "--output",
                                       files + ".txt", "--metrics", files + ".json"});
    if (victim >= 0) job.words.insert(job.words.end(), {"--inject", fmt::format("rank={},superstep=6", victim)});
    last_ = run_supervised(options, job, seconds_);
    if (last_.exit_code != 0 || last_.has_timed_out) return last_.reason();
    const std::string result = content_of(files + ".txt");
    const auto metrics = nlohmann::json::parse(content_of(files + ".json"), nullptr, false);
    if (result.empty() || metrics.is_discarded()) return "it has ended without its files";
    if (victim < 0) {
      wanted_ = result;
      undisturbed_seconds_ = last_.seconds;
    } else if (!last_.timeline.has_restored_state) {
      return "it has not gone on from a checkpoint";
    }
    return result == wanted_ ? "" : "its result is not that of an undisturbed job";
  }

  /// Of the last run.
  [[nodiscard]] const Timeline& timeline() const noexcept { return last_.timeline; }
  [[nodiscard]] Finding finding(const std::string& subject, Verdict verdict, const std::string& text,
                                const std::string& remedy = {}) const {
    constexpr std::size_t kMostOutput = 8000;
    nlohmann::json details{{"seconds", last_.seconds}, {"undisturbed_seconds", undisturbed_seconds_}};
    if (verdict != Verdict::ok) details["output"] = last_.output.substr(0, kMostOutput);
    const std::string times = fmt::format(" ({:.1f} s, undisturbed {:.1f} s)", last_.seconds, undisturbed_seconds_);
    return {subject, verdict, verdict == Verdict::ok ? text + times : text, remedy, details};
  }

 private:
  std::string folder_, wanted_;
  double seconds_, undisturbed_seconds_ = 0;
  Outcome last_;
};

Finding try_lost_node(Trials& trials, const LaunchCommand& job, const Timeline& undisturbed) {
  if (undisturbed.nodes.size() < 2) return {"lost node", Verdict::skipped, "there is one node"};
  const std::string node = undisturbed.nodes_to_lose().back();
  setenv(core::kDrillNodeVariable, node.c_str(), 1);
  const std::string reason =
      trials.run("lost-node", {"--max-restarts", "2", "--delay", "0"}, job, undisturbed.nodes.at(node).back());
  unsetenv(core::kDrillNodeVariable);
  constexpr const char* kRemedy =
      "name the hosts with --host or --hostfile, or run in a Slurm job; a rank file pins ranks to the lost node";
  if (!reason.empty())
    return trials.finding("lost node", Verdict::failed, fmt::format("a job that loses {} fails: {}", node, reason),
                          kRemedy);
  if (trials.timeline().last_nodes.contains(node))
    return trials.finding("lost node", Verdict::warning, fmt::format("the job is relaunched, but again with {}", node),
                          kRemedy);
  return trials.finding("lost node", Verdict::ok,
                        fmt::format("without {}, supervise resumes the job on {} of {} ranks with the same result",
                                    node, trials.timeline().last_ranks, job.ranks));
}

/// For an Open MPI 5 with which recovery in place has failed.
std::string remedy_for_ulfm(const std::string& mpi) {
  if (mpi.starts_with("Open MPI v5.0.10") || mpi.starts_with("Open MPI v5.0.11")) return kNeedsOtherMpi;
  return "jobs are relaunched instead; ULFM needs an Open MPI for which ompi_info says \"FT MPI support: yes\", and it "
         "uses the pml ob1, so OMPI_MCA_btl and OMPI_MCA_btl_tcp_if_include must allow a network that all nodes have";
}

Finding try_in_place(Trials& trials, const LaunchCommand& job) {
  constexpr const char* kNeedsMpirun =
      "jobs are relaunched instead; for recovery in place, start with mpirun --with-ft ulfm";
  const std::string name = mpi_name();
  if (!name.starts_with("Open MPI v") || std::stoi(name.substr(name.find('v') + 1)) < 5)
    return {"in place", Verdict::warning, name + " has no ULFM", kNeedsOtherMpi};
  if (job.kind == supervise::LauncherKind::srun)
    return {"in place", Verdict::warning, "srun has no ULFM", kNeedsMpirun};
  if (job.kind == supervise::LauncherKind::other)
    return {"in place", Verdict::warning, "only mpirun has ULFM", kNeedsMpirun};
  const std::string reason = trials.run("in-place", {"--max-restarts", "0"},
                                        with_launcher_options(job, "", {"--with-ft", "ulfm"}), job.ranks - 1);
  return reason.empty()
             ? trials.finding("in place", Verdict::ok, "with ULFM the survivors of a killed rank give the same result")
             : trials.finding("in place", Verdict::warning, "ULFM does not work here: " + reason,
                              remedy_for_ulfm(name));
}

} // namespace

void check_recovery(const supervise::LaunchCommand& pregel, const std::string& folder, double seconds,
                    Findings& findings) {
  const LaunchCommand plain = with_launcher_options(pregel, "with-ft", {});
  Trials trials(folder, seconds);
  if (const std::string reason = trials.run("undisturbed", {"--max-restarts", "0"}, plain); !reason.empty()) {
    findings.add(trials.finding("relaunch", Verdict::failed, "pregel fails even without a kill: " + reason,
                                "see that all nodes can run " + program_path("pregel")));
    for (const char* const subject : {"in place", "lost node"})
      findings.add({subject, Verdict::skipped, "pregel does not run"});
    return;
  }
  const Timeline undisturbed = trials.timeline();
  const std::string reason =
      trials.run("relaunch", {"--replace", "--max-restarts", "1", "--delay", "0"}, plain, plain.ranks - 1);
  findings.add(
      reason.empty()
          ? trials.finding("relaunch", Verdict::ok,
                           "after a killed rank, supervise resumes the job with the same result")
          : trials.finding(
                "relaunch", Verdict::failed, "a job with a killed rank fails: " + reason,
                "the launcher must end when a rank dies: give srun --kill-on-bad-exit=1, and sbatch --no-kill"));
  findings.add(plain.ranks < 2 ? Finding{"in place", Verdict::skipped, "there is one rank"}
                               : try_in_place(trials, plain));
  findings.add(try_lost_node(trials, plain, undisturbed));
}

} // namespace command
