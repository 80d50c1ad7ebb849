#include "core/run/supervision.hpp"

#include <cerrno>
#include <cstdlib>
#include <string_view>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/files/atomic_file.hpp"
#include "core/mpi/fault_tolerance.hpp"
#include "drill_faults.hpp"
#include "files/retries.hpp"
#include "rank_reports.hpp"

namespace core {
namespace {

int supervisor_stream = -1; // standard error as it was at the start: the program may redirect its own

void tell_supervisor(std::string_view line) noexcept {
  if (supervisor_stream < 0) return;
  [[maybe_unused]] const auto written = write(supervisor_stream, line.data(), line.size());
}

} // namespace

void report_rank_started() noexcept {
  if (supervisor_stream >= 0 || std::getenv(kSupervisedVariable) == nullptr) return;
  supervisor_stream = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 0);
  if (survives_failures()) tell_supervisor(kRankStarted);
}

void report_rank_ended(int exit_code) noexcept {
  finish_drill();
  if (exit_code == 0) {
    if (survives_failures()) tell_supervisor(kRankSucceeded);
    return;
  }
  std::string_view report = kRankFailures.front().second;
  for (const auto& [code, line] : kRankFailures)
    if (code == exit_code) report = line;
  tell_supervisor(report);
}

void write_completion_file(const std::string& directory) {
  const std::string path = directory + "/completed";
  struct stat status {};
  if (retry_lstat(path, status) != 0) {
    if (errno != ENOENT) throw_unreadable(path, errno);
  } else if (!S_ISREG(status.st_mode) || status.st_size != 0) {
    return;
  }
  AtomicFile(path).commit();
}

} // namespace core
