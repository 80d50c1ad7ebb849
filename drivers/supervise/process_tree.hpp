// Processes below this one, from /proc. With the kernel's "child subreaper" a process whose parent dies becomes a child
// of ours, so all that a job has started stays in sight, in whatever session or process group.
#pragma once

#include <csignal>
#include <optional>
#include <string>
#include <vector>

#include <sys/types.h>

#include "core/run/processes.hpp"

namespace supervise {

using core::detail::descendants;
using core::detail::Process;

/// Orphans among our descendants become our children from now on.
void adopt_orphans();

/// The process that launches ranks, given the first process of the job, which may be a wrapper around it; `root` itself
/// when none is found. A script such as Intel's mpirun passes no signal on, so the launcher that it calls counts.
[[nodiscard]] pid_t find_launcher_process(pid_t root);

// Signals as something to read: those that supervise acts on are blocked and arrive in a file descriptor, so that no
// code runs at a bad moment.

/// Ends the job for good: no restart after one of these.
[[nodiscard]] constexpr bool is_stop_signal(int signal) {
  return signal == SIGINT || signal == SIGTERM || signal == SIGHUP;
}

/// Whether one of these or SIGUSR1 waits in the inbox.
[[nodiscard]] bool is_asked_to_end();

class SignalInbox {
 public:
  /// Blocks SIGINT, SIGTERM, SIGHUP, SIGUSR1, SIGUSR2 and SIGCHLD, and ignores SIGPIPE.
  SignalInbox();
  ~SignalInbox();
  SignalInbox(const SignalInbox&) = delete;
  SignalInbox& operator=(const SignalInbox&) = delete;

  /// Readable when a signal has come.
  [[nodiscard]] int descriptor() const noexcept { return descriptor_; }

  /// The next signal that has come, if any. Does not wait.
  [[nodiscard]] std::optional<int> next();
  /// The next signal other than SIGCHLD that comes within this time.
  [[nodiscard]] std::optional<int> wait(double seconds);

  /// In a new process, before exec: signals are again what they were for us. Async-signal-safe.
  void restore() const noexcept;

 private:
  sigset_t original_mask_{};
  struct sigaction original_pipe_action_ {};
  int descriptor_ = -1;
};

} // namespace supervise
