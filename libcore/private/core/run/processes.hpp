// The processes of this host, from /proc. Needs no MPI.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <sys/types.h>

namespace core::detail {

struct Process {
  pid_t id = 0;
  pid_t parent = 0;
  std::string name;   ///< as in /proc/ID/comm: up to 15 characters
  bool ended = false; ///< a zombie: its parent has not yet asked how it ended
};

/// Nothing if the process is gone.
[[nodiscard]] std::optional<Process> read_process(pid_t id);

/// All processes below `root`, without it, parents before their children.
[[nodiscard]] std::vector<Process> descendants(pid_t root);

/// Whether the process was started with this variable in its environment. False for another user's.
[[nodiscard]] bool has_variable(pid_t id, const std::string& name);

} // namespace core::detail
