// Has a job succeeded whose launcher ended with 0? `mpirun --with-ft` returns that even if all ranks were killed,
// and the mpirun of Open MPI 5 also after the loss of a node.
#pragma once

#include <optional>
#include <string>

#include "diagnosis.hpp"
#include "launch_command.hpp"

namespace supervise {

/// Whether the program is one of Superstep's, and is to run a job. With a --checkpoint-dir it then writes DIR/completed.
[[nodiscard]] bool is_job_of_ours(const LaunchCommand& command);

enum class Verdict { succeeded, failed, unknown };

/// The evidence for one launch. Throws std::system_error if the checkpoint directory does not answer.
class Completion {
 public:
  /// Before the launch. Removes the empty DIR/completed of an earlier job.
  explicit Completion(const LaunchCommand& command);
  /// After the launcher has ended with 0.
  [[nodiscard]] Verdict verdict(const RankReports& reports, const Failure& failure) const;

 private:
  const LaunchCommand& command_;
  std::string file_;                  // DIR/completed or a result; empty where none is needed or known
  std::optional<std::string> before_; // the inode and time of a file that had this name already
};

} // namespace supervise
