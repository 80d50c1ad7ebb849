// A driver that ends in every way a driver can end; driver_errors.sh looks at what the shell sees.
#include <csignal>
#include <cstdlib>
#include <new>
#include <stdexcept>
#include <string>
#include <string_view>

#include <unistd.h>

#include "core/deferred_error.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/log.hpp"
#include "core/run/runtime.hpp"

namespace {

core::ExitCode end_as_told(const core::Communicator& world, int argc, char** argv) {
  const std::string_view how = argc > 1 ? argv[1] : "";
  const bool last = world.rank() == world.size() - 1;
  if (how == "well") return core::ExitCode::success;
  if (how == "requeue") return core::ExitCode::requeue;
  if (how == "option") throw core::InputError("unknown option --frobnicate");
  if (how == "agreed") {
    core::agree(world, [&] {
      if (last) throw core::Error("disk full");
    });
  }
  if (how == "agreed-input") {
    core::agree(world, [&] {
      if (last) throw core::InputError("graph.e:7: not a number");
    });
  }
  if (how == "alone-waited-for") { // the others hang in a collective call
    if (last) throw std::runtime_error("lost my way");
    core::barrier(world);
  }
  if (how == "alone-at-the-end" && last) throw std::bad_alloc();
  if (how == "each-its-own") throw core::Error("rank " + std::to_string(world.rank()) + " has its own trouble");
  if (how == "no-exception-class") throw 42;
  if (how == "deferred" && last) {
    try {
      throw core::Error("lost");
    } catch (...) {
      core::defer_current_exception("a destructor");
    }
  }
  if (how == "log") {
    core::log_info("information");
    core::log_warning("warning: careful");
  }
  return core::ExitCode::success;
}

} // namespace

/// The last rank as the launcher counts, before MPI knows.
bool is_last_launched() {
  const char* const rank = std::getenv("OMPI_COMM_WORLD_RANK");
  const char* const size = std::getenv("OMPI_COMM_WORLD_SIZE");
  return rank != nullptr && size != nullptr && std::atoi(rank) + 1 == std::atoi(size);
}

int main(int argc, char** argv) {
  // A rank that does not come: the others wait in MPI_Init.
  const std::string_view how = argc > 1 ? argv[1] : "";
  if (how == "absent" && is_last_launched()) sleep(60);
  if (how == "dead" && is_last_launched()) {
    usleep(200000); // the others are in MPI_Init
    std::raise(SIGKILL);
  }
  return core::run_driver("probe", argc, argv, end_as_told);
}
