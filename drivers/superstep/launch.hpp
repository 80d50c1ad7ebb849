// Jobs that this command starts. They run under supervise, which leaves no process of them behind.
#pragma once

#include <functional>
#include <string>

#include "supervise/launch_command.hpp"

namespace command {

using supervise::Words;

struct Outcome {
  int exit_code = 0;
  bool has_timed_out = false;
  double seconds = 0;
  std::string output; ///< both streams

  /// Why it has failed, in one line.
  [[nodiscard]] std::string reason() const;
};

/// Thrown when a launch has ended after SIGINT, SIGTERM or SIGHUP.
struct Interrupted {
  int signal;
};

/// Whether a launcher has started this process.
[[nodiscard]] bool is_a_rank();
/// mpirun on the tasks of the Slurm job, or else on two ranks.
[[nodiscard]] Words default_launcher();
/// The path of one of Superstep's programs, which lie beside this one.
[[nodiscard]] std::string program_path(const std::string& name);

/// Runs `supervise OPTIONS -- JOB` for at most `seconds`. `take_line` gets each line of its output as it comes.
[[nodiscard]] Outcome run_supervised(const Words& options, const Words& job, double seconds,
                                     const std::function<void(const std::string&)>& take_line = {});

} // namespace command
