// The Slurm job in which we run: what its variables say of its start, and what scontrol says of it now.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "supervise/processes/subprocess.hpp"

namespace supervise::slurm {

struct Node {
  std::string name;
  int tasks = 0;
  int cpus = 0;
};

/// The value of a variable of the environment; empty if it is not set.
[[nodiscard]] std::string variable(const char* name);
/// The names of "n[1-3],m7", or of a file if the text has a slash. Empty if scontrol cannot tell.
[[nodiscard]] Words expand_names(const std::string& list);

/// In a job array it names this task alone, whereas SLURM_JOB_ID may name all. Empty outside of a job.
[[nodiscard]] std::string job_id();
/// The number of the job's tasks; 0 outside of a job.
[[nodiscard]] int tasks();
/// The nodes with which the job began; none outside of a job.
[[nodiscard]] std::vector<Node> first_nodes();
/// The variables of a job that has just these nodes. Slurm does not renew them when it takes a node away.
[[nodiscard]] Variables variables_of(const std::vector<Node>& nodes);

[[nodiscard]] Reply scontrol(Words arguments);
/// A field of `scontrol show job`, such as JobState. Nothing if Slurm does not answer.
[[nodiscard]] std::optional<std::string> job_field(std::string_view key);

} // namespace supervise::slurm
