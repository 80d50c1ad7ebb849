// If the launcher and MPI share no PMI, each task takes itself for a job of one rank, runs all of the job, and writes
// the same files as the others. Tasks with different commands or working directories are separate jobs by intention.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "events.hpp"

namespace supervise {

/// For one launch.
class SeparateJobs {
 public:
  /// Takes any event of the launch.
  void take(const Event& event);
  /// Whether several tasks run the same command, each as a job of its own.
  [[nodiscard]] bool are_duplicates() const noexcept { return are_duplicates_; }

 private:
  using Task = std::pair<std::string, int>; // its host, and its number by the launcher

  bool are_duplicates_ = false;
  std::map<std::string, Task> first_tasks_; // by the hash of their command
};

} // namespace supervise
