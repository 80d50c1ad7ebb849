// The launcher gets its own process group, so that a terminal's Ctrl-C reaches only us, and then it through us: once,
// not twice. If we die, the kernel sends it SIGTERM (PR_SET_PDEATHSIG), or SIGHUP where that is blocked; on both mpirun
// and srun end their ranks.
#include "job.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <poll.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

#include "banner_filter.hpp"
#include "process_tree.hpp"
#include "processes/sigterm_mask.hpp"

namespace supervise {
namespace {

using Clock = std::chrono::steady_clock;

/// Processes that do not go away after SIGKILL hang in the kernel, on a dead file server as a rule. Say so after this.
constexpr std::chrono::seconds kBeforeWarning{10};

/// A launcher drops a signal that comes before it has started its ranks, so a stop request is repeated, at intervals
/// that double.
constexpr std::chrono::seconds kFirstRepeat{2}, kLongestRepeat{32};
/// Between SIGTERM, on which ranks remove their temporary files, and SIGKILL.
constexpr std::chrono::milliseconds kBeforeKill{200};

double seconds_since(Clock::time_point start) {
  return std::chrono::duration<double>(Clock::now() - start).count();
}

Clock::time_point time_after(double seconds) {
  return Clock::now() + std::chrono::duration_cast<Clock::duration>(std::chrono::duration<double>(seconds));
}

class Descriptor {
 public:
  Descriptor() = default;
  explicit Descriptor(int value) : value_(value) {}
  Descriptor(Descriptor&& other) noexcept : value_(std::exchange(other.value_, -1)) {}
  Descriptor& operator=(Descriptor&& other) noexcept {
    std::swap(value_, other.value_);
    return *this;
  }
  ~Descriptor() { reset(); }
  void reset() {
    if (value_ >= 0) close(value_);
    value_ = -1;
  }
  [[nodiscard]] int get() const noexcept { return value_; }

 private:
  int value_ = -1;
};

struct Pipe {
  Descriptor read_end, write_end;
};

Pipe make_pipe() {
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) throw std::system_error(errno, std::generic_category(), "pipe");
  return {Descriptor(ends[0]), Descriptor(ends[1])};
}

void write_all(int descriptor, std::string_view text) {
  while (!text.empty()) {
    const ssize_t written = write(descriptor, text.data(), text.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0 && errno == EAGAIN) { // another process has made our standard error non-blocking
      pollfd wait{.fd = descriptor, .events = POLLOUT, .revents = 0};
      poll(&wait, 1, -1);
      continue;
    }
    if (written <= 0) return; // the reader is gone; the job goes on
    text.remove_prefix(static_cast<std::size_t>(written));
  }
}

/// Standard error or output of the job, on its way to ours.
struct Stream {
  Stream(int ours, EventSink sink) : target(ours), events(std::move(sink)) {}

  int target;
  bool has_banners = true;
  Descriptor source;
  ReportFilter events;
  BannerFilter banners;
};

} // namespace

/// A job under way.
struct JobRunner::Running {
  explicit Running(const EventSink& sink) : errors(STDERR_FILENO, sink), output(STDOUT_FILENO, sink) {}

  pid_t process = -1; // the first word's; the launcher or a wrapper around it
  bool ended = false;
  Stream errors;
  Stream output; // without a source, the job writes to ours itself
  Diagnosis diagnosis;
  Clock::time_point start = Clock::now();
  std::optional<Clock::time_point> kill_at;
  std::optional<Clock::time_point> alone_since; // the launcher has had no process below it
  std::optional<Clock::time_point> repeat_at;   // the stop request
  std::chrono::seconds repeat_after = kFirstRepeat;
  Ending ending;

  void send(int signal) const {
    if (!ended) kill(find_launcher_process(process), signal);
  }

  /// The ranks' reports count, not the launcher's exit code. A wrapper may drop their codes; srun returns the highest
  /// of all tasks, also of those that it has ended itself; Open MPI may fail on a request that comes while it ends.
  [[nodiscard]] int true_exit_code() const {
    const RankReports& reports = ending.reports;
    const Failure& failure = ending.failure;
    const int code = ending.exit_code();
    if (ending.stop_requested && (reports.stopped || reports.terminated_early)) return EX_TEMPFAIL;
    if (ending.was_ended) return EXIT_FAILURE;
    if (reports.stopped && reports.failure == 0) return EX_TEMPFAIL;
    if (reports.failure != 0 && (code > 128 || code == EX_TEMPFAIL) && !failure.from_outside) return reports.failure;
    if (code != EX_TEMPFAIL || ending.stop_requested || reports.stopped) return code;
    // Nobody has asked for this stop: ranks have taken the launcher's SIGTERM for a request.
    const bool has_failed_task = !failure.ranks.empty() && !failure.how.starts_with("exit code 75");
    return reports.terminated_early || has_failed_task || failure.has_lost_node ? EXIT_FAILURE : code;
  }

  /// Asks the ranks to write a checkpoint and end.
  void request_stop() {
    send(SIGUSR1);
    ending.stop_requested = true;
    repeat_at = Clock::now() + repeat_after;
    repeat_after = std::min(2 * repeat_after, kLongestRepeat);
  }

  /// Passes on what there is to read, and forgets the pipe at its end.
  void pass_on(Stream& stream) {
    std::array<char, 16384> buffer{};
    while (stream.source.get() >= 0) {
      const ssize_t count = read(stream.source.get(), buffer.data(), buffer.size());
      if (count < 0 && errno == EINTR) continue;
      if (count < 0 && errno == EAGAIN) return;
      if (count <= 0) return stream.source.reset();
      const std::string text = stream.events.pass({buffer.data(), static_cast<std::size_t>(count)});
      write_all(stream.target, stream.has_banners ? stream.banners.pass(text) : text);
      if (stream.has_banners) diagnosis.read(text);
      if (count < static_cast<ssize_t>(buffer.size())) return;
    }
  }
};

int Ending::exit_code() const {
  return WIFSIGNALED(wait_status) ? 128 + WTERMSIG(wait_status) : WEXITSTATUS(wait_status);
}

JobRunner::JobRunner(SignalInbox& signals, StopPolicy policy, std::function<void(const std::string&)> report,
                     EventSink sink)
    : signals_(signals), policy_(policy), report_(std::move(report)), sink_(std::move(sink)) {
  if (policy_.block_sigterm) set_launch_agent();
  adopt_orphans();
  for (const Process& process : descendants(getpid())) bystanders_.insert(process.id);
}

Ending JobRunner::run(const Invocation& launch, LauncherKind launcher, OutputSearch search) {
  Running job([&](const Event& event) {
    job.ending.reports.take(event);
    job.diagnosis.take(event);
    sink_(event);
  });
  must_end_ = false;
  if (launcher == LauncherKind::mpirun) job.diagnosis.treat_tasks_as_daemons();
  job.output.has_banners = search == OutputSearch::events_and_banners;
  start(launch, search != OutputSearch::nothing, job);
  wait(job);
  if (job.ending.exit_code() == 0) wait_for_helpers();
  kill_leftovers(job);
  for (Stream* const stream : {&job.errors, &job.output}) {
    job.pass_on(*stream);
    write_all(stream->target, stream->banners.finish() + stream->events.finish());
  }
  if (job.ending.exit_code() == 0) job.ending.wait_status = W_EXITCODE(job.ending.reports.failure, 0);
  job.ending.failure = job.diagnosis.conclude(job.ending.wait_status);
  job.ending.wait_status = W_EXITCODE(job.true_exit_code(), 0);
  return job.ending;
}

void JobRunner::start(const Invocation& launch, bool reads_output, Running& job) {
  Pipe errors = make_pipe();
  Pipe output = reads_output ? make_pipe() : Pipe();
  Pipe failure = make_pipe();

  const auto prepare = [&] {
    // Not being the terminal's foreground group, a launcher that reads from it shall see an error, not be stopped.
    if (isatty(STDIN_FILENO) != 0) signal(SIGTTIN, SIG_IGN);
    if (reads_output) dup2(output.write_end.get(), STDOUT_FILENO);
    dup2(errors.write_end.get(), STDERR_FILENO);
    signals_.restore();
    if (policy_.block_sigterm) block_sigterm();
  };
  job.start = Clock::now();
  job.process = start_process(launch, prepare, policy_.block_sigterm ? SIGHUP : SIGTERM, failure.write_end.get());

  failure.write_end.reset();
  int reason = 0;
  if (read(failure.read_end.get(), &reason, sizeof reason) == static_cast<ssize_t>(sizeof reason)) {
    waitpid(job.process, nullptr, 0);
    throw CommandError(fmt::format("cannot start {}: {}", launch.words[0], std::strerror(reason)));
  }
  job.errors.source = std::move(errors.read_end);
  job.output.source = std::move(output.read_end);
  fcntl(job.errors.source.get(), F_SETFL, O_NONBLOCK);
  if (reads_output) fcntl(job.output.source.get(), F_SETFL, O_NONBLOCK);
}

/// Until the launcher has ended. At the deadline after a stop signal everything is killed.
void JobRunner::wait(Running& job) {
  while (!job.ended) {
    const int timeout = job.diagnosis.lost_a_connection() || job.kill_at || job.repeat_at ? 100 : 1000; // milliseconds
    std::array<pollfd, 3> sources{{{.fd = signals_.descriptor(), .events = POLLIN, .revents = 0},
                                   {.fd = job.errors.source.get(), .events = POLLIN, .revents = 0},
                                   {.fd = job.output.source.get(), .events = POLLIN, .revents = 0}}};
    poll(sources.data(), sources.size(), timeout);
    if (sources[1].revents != 0) job.pass_on(job.errors);
    if (sources[2].revents != 0) job.pass_on(job.output);
    handle_signals(job);
    if (must_end_ && !job.kill_at && !job.ended && !job.ending.was_ended) end_as_failed(job);
    if (job.kill_at && !job.ended && Clock::now() >= *job.kill_at) end_by_force(job);
    if (job.ending.reports.stopped) job.repeat_at.reset();
    if (job.repeat_at && Clock::now() >= *job.repeat_at) job.request_stop();
    if (!job.ended && sources[1].revents == 0 && sources[2].revents == 0) end_stuck_launcher(job);
  }
}

/// By the launcher, which alone reaches the ranks of other hosts.
void JobRunner::end_as_failed(Running& job) {
  job.send(policy_.block_sigterm ? SIGHUP : SIGTERM);
  job.ending.was_ended = true;
  job.kill_at = time_after(policy_.grace_seconds);
}

void JobRunner::end_by_force(Running& job) {
  report_(fmt::format("the job did not end within {:g} s after {}; killing it", policy_.grace_seconds,
                      signal_text(job.ending.stop_signal.value_or(SIGTERM))));
  for (const pid_t process : living()) kill(process, SIGTERM);
  std::this_thread::sleep_for(kBeforeKill);
  for (const pid_t process : living()) kill(process, SIGKILL);
  job.ending.grace_expired = true;
  job.kill_at.reset();
}

/// When a rank dies while it connects, Open MPI's mpirun ends the other ranks and may then wait for ever. It has
/// then reported a lost connection, or does not reap its children.
void JobRunner::end_stuck_launcher(Running& job) {
  const pid_t launcher = find_launcher_process(job.process);
  const std::vector<Process> children = descendants(launcher);
  const bool is_suspect = job.diagnosis.lost_a_connection() || !children.empty();
  if (!is_suspect || !std::ranges::all_of(children, &Process::ended)) return job.alone_since.reset();
  if (!job.alone_since) job.alone_since = Clock::now();
  constexpr double kSecondsToReap = 5; // a healthy mpirun sleeps for two while it ends a job
  if (seconds_since(*job.alone_since) <
      std::max(policy_.grace_seconds, job.diagnosis.lost_a_connection() ? 0 : kSecondsToReap))
    return;
  report_(fmt::format("the launcher has had no ranks for {:g} s and does not end; killing it", policy_.grace_seconds));
  kill(launcher, SIGKILL);
  job.alone_since.reset();
}

void JobRunner::handle_signals(Running& job) {
  while (const std::optional<int> signal = signals_.next()) {
    if (*signal == SIGCHLD) {
      reap(job);
      continue;
    }
    // A second Ctrl-C ends the job at once. A second SIGTERM does not: Slurm and a batch script may each send one.
    const bool insists = *signal == SIGINT && job.ending.stop_signal;
    if (policy_.checkpoints && *signal != SIGUSR2 && !insists)
      job.request_stop();
    else
      job.send(*signal);
    if (!is_stop_signal(*signal) || job.ending.stop_signal) continue;
    job.ending.stop_signal = *signal;
    job.kill_at = time_after(policy_.grace_seconds);
  }
}

/// Asks how children have ended: the launcher, and orphans that were adopted.
void JobRunner::reap(Running& job) {
  int status = 0;
  for (pid_t process = waitpid(-1, &status, WNOHANG); process > 0; process = waitpid(-1, &status, WNOHANG)) {
    bystanders_.erase(process);
    if (process != job.process) continue;
    job.ended = true;
    job.ending.wait_status = status;
    job.ending.seconds = seconds_since(job.start);
  }
}

/// Our processes that have not ended, bystanders and what is below them left out.
std::set<pid_t> JobRunner::living() const {
  std::set<pid_t> foreign = bystanders_;
  std::set<pid_t> ours;
  for (const Process& process : descendants(getpid())) {
    if (foreign.contains(process.parent)) foreign.insert(process.id);
    if (!process.ended && !foreign.contains(process.id)) ours.insert(process.id);
  }
  return ours;
}

/// A launcher that has ended well may have helpers that end just after it: mpirun under Slurm has an srun.
void JobRunner::wait_for_helpers() const {
  const Clock::time_point end = Clock::now() + std::chrono::milliseconds(500);
  while (!living().empty() && Clock::now() < end) std::this_thread::sleep_for(std::chrono::milliseconds(5));
}

void JobRunner::kill_leftovers(Running& job) {
  std::set<pid_t> killed, unreachable;
  bool warned = false;
  const Clock::time_point start = Clock::now();
  while (true) {
    std::set<pid_t> left = living();
    std::erase_if(left, [&unreachable](pid_t process) { return unreachable.contains(process); });
    if (left.empty()) break;
    for (const pid_t process : left) {
      if (kill(process, SIGKILL) == 0)
        killed.insert(process);
      else if (errno == EPERM)
        unreachable.insert(process);
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(2));
    handle_signals(job); // reaps what has ended
    reap(job);
    if (!warned && Clock::now() - start > kBeforeWarning) {
      report_(fmt::format("waiting for process {}, killed but not gone", fmt::join(left, ", ")));
      warned = true;
    }
    if (warned && job.ending.stop_signal) break; // asked to end: wait no longer
  }
  if (!unreachable.empty())
    report_(fmt::format("cannot end process {}, which is another user's", fmt::join(unreachable, ", ")));
  job.ending.leftovers = static_cast<int>(killed.size());
}

} // namespace supervise
