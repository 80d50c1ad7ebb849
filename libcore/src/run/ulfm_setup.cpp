#include "run/ulfm_setup.hpp"

#include <array>
#include <csignal>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "core/files/temporary_name.hpp"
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

} // namespace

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
