#include "run/mpi_settings/ulfm_setup.hpp"

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <sys/resource.h>

#include "core/detail/files/temporary_name.hpp"
#include "core/mpi/fault_tolerance.hpp"
#include "core/run/log.hpp"
#include "mpi/rank_deaths.hpp"

namespace core {
namespace {

/// The library that is loaded counts, which need not be the one of the build.
void warn_of_crashing_mpi() {
  std::array<char, MPI_MAX_LIBRARY_VERSION_STRING> text{};
  int length = 0;
  if (MPI_Get_library_version(text.data(), &length) != MPI_SUCCESS) return;
  for (const std::string_view version : {"5.0.10", "5.0.11"}) {
    if (!std::string_view(text.data()).starts_with(fmt::format("Open MPI v{}", version))) continue;
    log_warning(fmt::format(
        "warning: Open MPI {} crashes if a rank dies while a communicator is made, as in a recovery; use 5.0.7 to "
        "5.0.9, or run the job under supervise",
        version));
  }
}

/// 0 if the launcher has not set the variable.
rlim_t number_from_launcher(const char* variable) {
  const char* const text = std::getenv(variable);
  return text != nullptr ? std::strtoul(text, nullptr, 10) : 0;
}

} // namespace

void make_room_for_sockets() {
  constexpr rlim_t kMostSocketsPerRank = 8; // one for each network, and two while both sides connect at once
  constexpr rlim_t kFewestOtherFiles = 64, kUsualLimit = 1024;
  const rlim_t ranks = std::max({number_from_launcher("OMPI_COMM_WORLD_SIZE"), number_from_launcher("PMI_SIZE"),
                                 number_from_launcher("SLURM_STEP_NUM_TASKS")});
  rlimit files{};
  if (ranks < 2 || getrlimit(RLIMIT_NOFILE, &files) != 0) return;
  files.rlim_cur = std::clamp(kUsualLimit + kMostSocketsPerRank * ranks, files.rlim_cur, files.rlim_max);
  (void)setrlimit(RLIMIT_NOFILE, &files); // any process may go up to its hard limit

  const rlim_t remote = ranks - std::min(ranks, number_from_launcher("OMPI_COMM_WORLD_LOCAL_SIZE"));
  const bool is_too_low = remote > 0 && files.rlim_max < remote + kFewestOtherFiles;
  if (!is_too_low || !survives_failures() || number_from_launcher("OMPI_COMM_WORLD_LOCAL_RANK") != 0) return;
  fmt::print(
      stderr,
      "warning: over TCP, ULFM needs a socket for each of {} ranks on other hosts, but a rank may open only {} files; "
      "raise `ulimit -Hn`, or start fewer ranks with more threads\n",
      remote, files.rlim_max);
}

void prepare_for_deaths() {
  static bool is_prepared = false;
  if (!survives_failures() || std::exchange(is_prepared, true)) return;
  remove_temporary_files_on_signals();
  watch_rank_deaths();
  // Open MPI's TCP transport may write to the socket of a dead rank, and the signal would end the survivor too.
  (void)std::signal(SIGPIPE, SIG_IGN);
  if (Communicator::world().rank() == 0) warn_of_crashing_mpi();
}

} // namespace core
