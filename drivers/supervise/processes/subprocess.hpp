// Starts processes, and runs short commands whose output supervise needs: those of Slurm, and trial launches.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include <sys/types.h>

#include "supervise/launch_command.hpp"

namespace supervise {

using Variables = std::map<std::string, std::string>;

struct Invocation {
  Words words;
  Variables variables{}; ///< added to our environment
};

/// Returns a new process, which leads a process group, gets `orphan_signal` if we die, and calls `prepare` before it
/// executes the command. If that fails it writes errno to `failure`, or for -1 a message to its standard error, and exits
/// with 127. The caller must have one thread.
[[nodiscard]] pid_t start_process(Invocation invocation, const std::function<void()>& prepare, int orphan_signal,
                                  int failure = -1);

/// The same with SIGTERM, without input and without blocked signals. `output` gets both streams, and the descriptor
/// `inherited` stays open.
[[nodiscard]] pid_t start_with_output(const Invocation& invocation, int output, int inherited = -1);

struct Reply {
  bool succeeded = false;
  bool timed_out = false;
  std::string output; ///< both streams
};

/// Runs the commands at the same time. Those that have not ended after `seconds` are killed, and so are all when
/// supervise is asked to end.
[[nodiscard]] std::vector<Reply> run_together(const std::vector<Invocation>& invocations, double seconds);

} // namespace supervise
