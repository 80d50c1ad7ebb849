// Banners, as seen (line breaks fall anywhere, so a banner's lines are joined before it is read):
//
//   Open MPI 4   mpirun noticed that process rank 2 with PID 0 on node n exited on signal 9 (Killed).
//                Process name: [[17312,1],2]   Exit code:    3
//                MPI_ABORT was invoked on rank 2 in communicator MPI_COMM_WORLD with errorcode 7.
//   Open MPI 5   prterun noticed that process rank 2 with PID 77 on node n exited on signal 9 (Killed).
//                Process name: [prterun-n-12246@1,2]   Exit code:    3
//                MPI_ABORT was invoked on rank 2 in communicator MPI_COMM_WORLD   Proc: [[4,1],2]   Errorcode: 7
//   MPICH        =   RANK 2 PID 77 RUNNING AT n   =   KILLED BY SIGNAL: 9 (Killed)   or   =   EXIT CODE: 9
//   Slurm        srun: error: n: task 2: Killed      srun: error: n: tasks 0-1,3: Exited with exit code 1
//
// A rank has found its TCP connection closed, and Open MPI aborts the job before the launcher hears of the death:
//
//   Open MPI 5   [n:00000] *** An error occurred in Socket closed      [n:00000] *** reported by process [3300458497,0]
//   both         An MPI communication peer process has unexpectedly disconnected. …   Peer host:  n
//   the peer     [n:77] Signal: Segmentation fault (11)      [n:77:0:77] Caught signal 11 (Segmentation fault: …
//
// The same abort follows if a connection cannot be made, as between hosts that have a network which is not routed:
//
//   both         WARNING: Open MPI failed to TCP connect to a peer MPI process.  …
//                [n][[1,1],0][btl_tcp_endpoint.c:625:…] received unexpected process identifier …
//
// A node was lost:
//
//   Open MPI     ORTE (or PRTE) has lost communication with a remote daemon. The node that it names may be a healthy one.
//   Slurm        srun: error: Node failure on n
//
// Nothing was started:
//
//   Open MPI 4   mpirun was unable to launch the specified application as it could not access
//                or execute an executable:   Executable: ./prog   Node: n
//                mpirun was unable to find the specified executable file, and therefore did not launch the job.
//                …   Node: n   Executable: prog
//                mpirun: Error: unknown option "--x"
//   Open MPI 5   prterun was unable to launch the specified application as it lacked
//                permissions to execute an executable:   Executable: ./prog   Node: n
//                An unrecognized option was included on the mpirun command line:   Option: --x   Please use …
//   both         There are not enough slots available in the system to satisfy the 9 slots that were requested …
//   MPICH        [proxy:0:0@n] HYDU_create_process (lib/launch.c:74): execvp error on file prog (Permission denied)
//                [mpiexec@n] match_arg (lib/utils/args.c:166): unrecognized argument x
//   Slurm        slurmstepd: error: execve(): prog: No such file or directory      srun: unrecognized option '--x'
//                Recent releases write the time in place of slurmstepd.
#include "diagnosis.hpp"

#include <algorithm>
#include <charconv>
#include <csignal>
#include <cstring>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/wait.h>

#include "hosts/host_list.hpp"

namespace supervise {
namespace {

constexpr std::size_t kLongestLine = 4096; // more of a line is not looked at
constexpr int kBannerLines = 6;
constexpr std::size_t kMostWords = 64; // ranks whose errors are remembered

/// The number behind `marker`; blanks between them do not matter.
std::optional<int> number_after(std::string_view text, std::string_view marker) {
  const std::size_t found = text.find(marker);
  if (found == std::string_view::npos) return std::nullopt;
  text.remove_prefix(found + marker.size());
  text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
  int number = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), number).ec != std::errc()) return std::nullopt;
  return number;
}

/// "2" or "0-1,3" at the beginning of `text`. Ends at the first word that is no number.
std::set<int> rank_list(std::string_view text) {
  constexpr int kMostInRange = 1 << 20;
  std::set<int> ranks;
  while (true) {
    text.remove_prefix(std::min(text.find_first_not_of(" ,"), text.size()));
    int first = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), first);
    if (error != std::errc() || first < 0) return ranks;
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
    int last = first;
    if (text.starts_with("-")) {
      const auto [range_end, range_error] = std::from_chars(text.data() + 1, text.data() + text.size(), last);
      if (range_error != std::errc() || last < first || last - first > kMostInRange) return ranks;
      text.remove_prefix(static_cast<std::size_t>(range_end - text.data()));
    }
    for (int rank = first; rank <= last; ++rank) ranks.insert(rank);
  }
}

std::set<int> set_of(std::optional<int> rank) {
  return rank ? std::set<int>{*rank} : std::set<int>{};
}

/// The rank in "Process name: [[17312,1],2]" or "[prterun-n-12246@1,2]": the last number.
std::optional<int> rank_of_process_name(std::string_view text) {
  constexpr std::string_view kMarker = "Process name:";
  const std::size_t found = text.find(kMarker);
  if (found == std::string_view::npos) return std::nullopt;
  text.remove_prefix(found);
  text = text.substr(0, text.find(' ', kMarker.size() + 1));
  const std::size_t comma = text.rfind(',');
  return comma == std::string_view::npos ? std::nullopt : number_after(text.substr(comma), ",");
}

/// Does a banner of several lines begin here?
bool begins_banner(std::string_view line) {
  return line.find("process rank ") != std::string_view::npos || line.find("Process name:") != std::string_view::npos ||
         line.find("MPI_ABORT was invoked") != std::string_view::npos ||
         line.find("unable to launch the specified application") != std::string_view::npos ||
         line.starts_with("An unrecognized option was included");
}

bool contains(std::string_view text, std::string_view part) {
  return text.find(part) != std::string_view::npos;
}

/// What stands between `begin` and `end`, or the end of the text, without blanks behind it; empty without `begin`.
std::string_view between(std::string_view text, std::string_view begin, std::string_view end) {
  const std::size_t found = text.find(begin);
  if (found == std::string_view::npos) return {};
  text.remove_prefix(found + begin.size());
  text = text.substr(0, text.find(end));
  return text.substr(0, text.find_last_not_of(' ') + 1);
}

/// A launcher speaks, not the program.
bool is_launchers(std::string_view line) {
  constexpr std::string_view kNames[] = {"mpirun:", "mpiexec:", "prterun:", "srun:", "slurmstepd", "[mpiexec@"};
  return std::ranges::any_of(kNames, [line](std::string_view name) { return line.starts_with(name); });
}

std::string exit_text(int code) {
  // Shells and launchers report a death by signal as 128 + signal.
  if (code > 128 && code <= 128 + SIGRTMAX) return fmt::format("exit code {}, {}", code, signal_text(code - 128));
  return fmt::format("exit code {}", code);
}

} // namespace

std::string signal_text(int signal) {
  const char* const name = strsignal(signal);
  return name == nullptr ? fmt::format("signal {}", signal) : fmt::format("signal {} ({})", signal, name);
}

bool Failure::is_death_by(int signal) const {
  const std::string_view name = strsignal(signal);
  // MPICH reports a signal as an exit code.
  return how == name || contains(how, fmt::format("({})", name)) || how == fmt::format("exit code {}", signal);
}

std::string Failure::who() const {
  if (ranks.empty()) return "the job failed";
  return fmt::format("rank{} {} failed", ranks.size() == 1 ? "" : "s", fmt::join(ranks, ", "));
}

void Diagnosis::read(std::string_view text) {
  while (!text.empty()) {
    const std::size_t end = text.find('\n');
    line_.append(text.substr(0, std::min(end, kLongestLine - std::min(kLongestLine, line_.size()))));
    if (end == std::string_view::npos) return;
    read_line(line_);
    line_.clear();
    text.remove_prefix(end + 1);
  }
}

void Diagnosis::take(const Event& event) {
  if (event.at("kind") == "start") hosts_[event.at("rank")] = event.value("host", "");
  if (event.at("kind") == "fault") injected_.insert(event.at("rank").get<int>());
  if (event.at("kind") == "silent") found(Evidence::silent, {event.at("rank").get<int>()}, "silent");
  if (event.at("kind") != "error") return;
  std::string words = event.value("text", "");
  std::ranges::replace(words, '\n', ' ');
  is_permanent_ = is_permanent_ || event.contains("permanent");
  if (!event.contains("culprit")) {
    if (agreed_words_.empty()) agreed_words_ = words;
    return;
  }
  const int culprit = event.at("culprit");
  if (words_.size() < kMostWords) words_.emplace(culprit, words);
  found(event.at("rank") == culprit ? Evidence::error : Evidence::agreed, {culprit}, words);
}

void Diagnosis::read_lost_node(std::string_view line) {
  constexpr std::string_view kSentences[] = {"RTE has lost communication with a remote daemon",
                                             "RTE daemon has unexpectedly failed", "srun: error: Node failure on "};
  if (std::ranges::none_of(kSentences, [line](std::string_view sentence) { return contains(line, sentence); })) return;
  failure_.ranks.clear(); // the launcher has killed them
  found(Evidence::lost_node, {}, "the launcher lost a node");
}

void Diagnosis::read_death_of_peer(std::string_view line) {
  if (contains(line, "An error occurred in Socket closed") ||
      contains(line, "peer process has unexpectedly disconnected"))
    has_lost_peer_ = true;
  if (contains(line, "failed to TCP connect to a peer") || contains(line, "received unexpected process identifier"))
    has_failed_to_connect_ = true;
  if (has_lost_peer_ && host_of_peer_.empty() && contains(line, "Peer host:"))
    host_of_peer_ = line.substr(line.rfind(' ') + 1);
  if (contains(line, "*** reported by process [")) aborted_by_mpi_.merge(set_of(number_after(line, ",")));
  if (line.ends_with(" calling")) aborted_by_mpi_.merge(set_of(number_after(line, "exited due to process rank")));

  // Without these lines of the peer, its crash would look like a kill.
  std::optional<int> signal = number_after(line, "] Caught signal ");
  if (const std::size_t at = line.find("] Signal: "); at != std::string::npos)
    signal = number_after(line.substr(at), "(");
  if (signal && !crash_signal_) crash_signal_ = signal;
}

/// The exit code of a rank that MPI has aborted says nothing of the cause.
void Diagnosis::blame_dead_peer() {
  const auto is_witness = [this](int rank) { return aborted_by_mpi_.contains(rank); };
  const bool is_of_witnesses = evidence_ == Evidence::exited && std::ranges::all_of(failure_.ranks, is_witness);
  if (!(has_lost_peer_ || has_failed_to_connect_) || !(evidence_ == Evidence::none || is_of_witnesses)) return;
  if (!words_.empty() || !agreed_words_.empty()) return; // a rank has said why it ends
  if (has_failed_to_connect_ && injected_.empty() && !crash_signal_) {
    evidence_ = Evidence::aborted;
    failure_ = {.ranks = {},
                .how =
                    "MPI could not connect two ranks; if hosts have several networks, name one that all share with "
                    "OMPI_MCA_btl_tcp_if_include"};
    return;
  }
  std::set<int> suspects, on_named_host;
  for (const auto& [rank, host] : hosts_) {
    if (is_witness(rank)) continue;
    suspects.insert(rank);
    if (is_same_host(host, host_of_peer_)) on_named_host.insert(rank);
  }
  if (!on_named_host.empty()) suspects = on_named_host;
  if (suspects.size() != 1) suspects = injected_;
  if (crash_signal_) {
    evidence_ = Evidence::killed;
    failure_ = {.ranks = suspects, .how = "killed by " + signal_text(*crash_signal_)};
    return;
  }
  const std::string victim = suspects.empty() ? "a rank " : "";
  const std::string place = on_named_host.empty() ? "" : " on " + host_of_peer_;
  evidence_ = Evidence::lost_peer;
  failure_ = {.ranks = suspects, .how = fmt::format("{}died{}, and a peer found its connection closed", victim, place)};
}

void Diagnosis::read_line(std::string_view line) {
  if (begins_banner(line)) {
    banner_.clear();
    banner_lines_left_ = kBannerLines;
  }
  if (banner_lines_left_ > 0) {
    --banner_lines_left_;
    banner_.append(" ").append(line);
    read_banner(banner_);
  }
  if (line.starts_with("Primary job  terminated normally, but")) has_nameless_failure_ = true;
  read_lost_node(line);
  read_death_of_peer(line);
  read_mpich(line);
  read_slurm(line);
  read_obstacle(line);
}

void Diagnosis::read_banner(std::string_view text) {
  const std::set<int> noticed = set_of(number_after(text, "process rank "));
  const std::set<int> blamed = set_of(number_after(text, "exited due to process rank"));
  const std::optional<int> aborting = number_after(text, "MPI_ABORT was invoked on rank");
  const std::optional<int> exited = rank_of_process_name(text);
  bool complete = true;
  if (const std::string_view program = between(text, "Executable: ", " Node:");
      !program.empty() && contains(text, " Node:")) {
    not_started(Obstacle::command, fmt::format("cannot run {}", program));
  } else if (const std::string_view option = between(text, "Option: ", " Please");
             !option.empty() && contains(text, " Please")) {
    not_started(Obstacle::command, fmt::format("says unrecognized option {}", option.substr(0, option.find(' '))));
  } else if (const auto signal = number_after(text, "exited on signal"); signal && !noticed.empty()) {
    found(Evidence::killed, noticed, "killed by " + signal_text(*signal));
  } else if (const auto code = number_after(text, "exited with code"); code && !noticed.empty()) {
    found(Evidence::exited, noticed, exit_text(*code));
  } else if (const auto with = number_after(text, "Exit code:"); with && exited) {
    found(Evidence::exited, set_of(exited), exit_text(*with));
  } else if (const auto joined = number_after(text, "with errorcode"); joined && aborting) {
    found(Evidence::aborted, set_of(aborting), fmt::format("called MPI_Abort({})", *joined));
  } else if (const auto listed = number_after(text, "Errorcode:"); listed && aborting) {
    found(Evidence::aborted, set_of(aborting), fmt::format("called MPI_Abort({})", *listed));
  } else if (!blamed.empty() && text.find("exiting improperly") != std::string_view::npos) {
    found(Evidence::exited, blamed, "ended without MPI_Finalize");
  } else {
    complete = false;
  }
  if (complete) banner_lines_left_ = 0;
}

void Diagnosis::read_mpich(std::string_view line) {
  if (!line.starts_with("=   ")) return;
  if (const auto rank = number_after(line, " RANK ")) mpich_rank_ = rank;
  if (const auto code = number_after(line, "EXIT CODE:"))
    found(Evidence::exited, set_of(mpich_rank_), exit_text(*code));
  if (const auto signal = number_after(line, "KILLED BY SIGNAL:"))
    found(Evidence::killed, set_of(mpich_rank_), "killed by " + signal_text(*signal));
}

void Diagnosis::read_slurm(std::string_view line) {
  if (line.find("Terminating StepId") != std::string_view::npos ||
      line.find(" CANCELLED AT ") != std::string_view::npos) {
    slurm_cleans_up_ = true;
    return;
  }
  if (!line.starts_with("srun: error:") || (slurm_cleans_up_ && evidence_ != Evidence::none)) return;
  for (const std::string_view marker : {": task ", ": tasks "}) {
    const std::size_t task = line.find(marker);
    if (task == std::string_view::npos) continue;
    const std::set<int> ranks = rank_list(line.substr(task + marker.size()));
    const std::size_t colon = line.find(": ", task + marker.size());
    if (ranks.empty() || colon == std::string_view::npos) continue;
    const std::string_view how = line.substr(colon + 2);
    if (const auto code = number_after(how, "exit code")) {
      if (tasks_are_daemons_)
        has_nameless_failure_ = true; // MPICH's daemons fail on the healthy nodes
      else
        found(Evidence::exited, ranks, exit_text(*code));
    } else if (!(how.starts_with("Terminated") && evidence_ != Evidence::none)) {
      found(Evidence::killed, tasks_are_daemons_ ? std::set<int>() : ranks, std::string(how));
    }
  }
}

void Diagnosis::read_obstacle(std::string_view line) {
  if (contains(line, "PMIX ERROR: UNREACHABLE") && contains(line, "connection_hdlr")) lost_a_connection_ = true;
  if (const auto slots = number_after(line, "not enough slots available in the system to satisfy the"))
    return not_started(Obstacle::slots, fmt::format("has not enough slots for {} ranks", *slots));
  for (const std::string_view marker : {"execvp error on file ", "error: execve(): "}) {
    if (const std::string_view program = between(line, marker, "\n"); !program.empty())
      return not_started(Obstacle::command, fmt::format("cannot run {}", program));
  }
  program_is_missing_ = program_is_missing_ || contains(line, "unable to find the specified executable file");
  if (const std::string_view program = between(line, "Executable: ", "\n"); program_is_missing_ && !program.empty())
    return not_started(Obstacle::command, fmt::format("cannot run {}", program));
  if (!is_launchers(line)) return;
  for (const std::string_view marker : {"unknown option", "unrecognized option", "unrecognized argument"}) {
    if (contains(line, marker)) not_started(Obstacle::command, fmt::format("says {}", line.substr(line.find(marker))));
  }
}

void Diagnosis::not_started(Obstacle obstacle, const std::string& how) {
  if (evidence_ == Evidence::not_started) return;
  evidence_ = Evidence::not_started;
  failure_ = {.ranks = {}, .how = "the launcher " + how, .obstacle = obstacle};
}

void Diagnosis::found(Evidence evidence, const std::set<int>& ranks, const std::string& how) {
  if (evidence > evidence_) return;
  if (evidence < evidence_) {
    // A stronger witness that names no rank, such as MPICH's, leaves the ranks that others have named.
    failure_ = {.ranks = ranks.empty() ? failure_.ranks : ranks, .how = how};
    evidence_ = evidence;
    return;
  }
  // Several deaths add up. Errors and aborts do not: the first one has set off the others.
  if (evidence == Evidence::killed || evidence == Evidence::silent) failure_.ranks.insert(ranks.begin(), ranks.end());
}

/// An exit code does not say why; what the rank printed does, or all ranks as one.
void Diagnosis::add_words() {
  std::string words = agreed_words_;
  if (failure_.ranks.size() == 1)
    if (const auto said = words_.find(*failure_.ranks.begin()); said != words_.end()) words = said->second;
  if (!words.empty()) failure_.how += ": " + words;
}

Failure Diagnosis::conclude(int wait_status) {
  if (!line_.empty()) read_line(line_);
  line_.clear();
  blame_dead_peer();
  if (evidence_ == Evidence::none)
    failure_.how = WIFSIGNALED(wait_status) ? "the launcher was killed by " + signal_text(WTERMSIG(wait_status))
                                            : exit_text(WEXITSTATUS(wait_status));
  // Ranks that ended with an exit code may all have done so for one reason, such as a full disk: that costs one of
  // them.
  if (evidence_ == Evidence::killed || evidence_ == Evidence::silent)
    failure_.lost = std::max(1, static_cast<int>(failure_.ranks.size()));
  if (evidence_ == Evidence::exited || evidence_ == Evidence::aborted || evidence_ == Evidence::none) add_words();
  if (is_permanent_) failure_.obstacle = Obstacle::program;
  failure_.is_seen_by_launcher = has_nameless_failure_ || evidence_ == Evidence::not_started ||
                                 evidence_ == Evidence::killed || evidence_ == Evidence::exited ||
                                 evidence_ == Evidence::aborted || evidence_ == Evidence::lost_peer;
  failure_.has_lost_node = evidence_ == Evidence::lost_node;
  // A program that ends itself does so by other signals.
  failure_.from_outside = failure_.has_lost_node || evidence_ == Evidence::silent || evidence_ == Evidence::lost_peer ||
                          failure_.is_death_by(SIGKILL) || failure_.is_death_by(SIGTERM);
  return failure_;
}

} // namespace supervise
