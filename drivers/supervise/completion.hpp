// Has a job succeeded whose launcher ended with 0? `mpirun --with-ft` returns that even if all ranks were killed.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "launch_command.hpp"

namespace supervise {

/// What Superstep's ranks have said on standard error (rank_reports.hpp).
struct RankReports {
  bool started = false;
  bool succeeded = false;
  int failure = 0; ///< the exit code of a rank that has failed
};

/// Takes these reports out of a stream.
class ReportFilter {
 public:
  /// More of the stream, cut anywhere. Returns what is known to be no report.
  [[nodiscard]] std::string pass(std::string_view text);
  /// What was held back at the end of the stream.
  [[nodiscard]] std::string finish();
  [[nodiscard]] RankReports reports() const noexcept { return reports_; }

 private:
  bool take(std::string_view report);

  std::string held_;
  RankReports reports_;
};

enum class Verdict { succeeded, failed, unknown };

/// The evidence for one launch. Throws std::system_error if the checkpoint directory does not answer.
class Completion {
 public:
  /// Before the launch. Removes the empty DIR/completed of an earlier job.
  explicit Completion(const LaunchCommand& command);
  /// After the launcher has ended with 0.
  [[nodiscard]] Verdict verdict(RankReports reports) const;

 private:
  const LaunchCommand& command_;
  std::string file_;                  // DIR/completed; empty where it is not needed or there is no DIR
  std::optional<std::string> before_; // the inode and time of a file that had this name already
};

} // namespace supervise
