// Open MPI 5.0.10 and 5.0.11 crash when they learn of a death while they make a communicator with the dead rank in it.
// Under ULFM the launcher takes that for one more death, and exits with 0 even if no rank is left.
#pragma once

#include <csignal>
#include <string_view>

#include <unistd.h>

#include "core/mpi/fault_tolerance.hpp"

namespace core {

/// While it lives, a crash prints its likely cause and ends the rank with exit code 1, which the launcher passes on.
class CrashInCreation {
 public:
  CrashInCreation() noexcept : previous_(survives_failures() ? std::signal(SIGSEGV, report) : SIG_ERR) {}
  CrashInCreation(const CrashInCreation&) = delete;
  CrashInCreation& operator=(const CrashInCreation&) = delete;
  ~CrashInCreation() {
    if (previous_ != SIG_ERR) (void)std::signal(SIGSEGV, previous_);
  }

 private:
  static void report(int /*signal*/) {
    constexpr std::string_view kLine =
        "error: MPI crashed while it made a communicator, probably because a rank died just then; start the job "
        "again\n";
    [[maybe_unused]] const auto written = write(STDERR_FILENO, kLine.data(), kLine.size());
    _exit(1);
  }

  void (*previous_)(int);
};

} // namespace core
