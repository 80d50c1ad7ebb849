// The option --spares of pregel and pstrain.
#pragma once

#include <string>

#include <fmt/format.h>

#include "core/error.hpp"
#include "core/mpi/fault_tolerance.hpp"

namespace jobs {

inline constexpr const char* kSparesHelp =
    "keep the last N ranks idle, each to take the place of a rank that dies (needs `mpirun --with-ft ulfm`)";

/// InputError unless a job of so many `ranks` can have the spares. Local.
inline void check_spares(int spares, int ranks, const std::string& on_failure) {
  if (spares == 0) return;
  if (spares >= ranks)
    throw core::InputError(fmt::format("--spares {} leaves none of the {} ranks to work", spares, ranks));
  if (on_failure == "abort") throw core::InputError("--spares does not go with --on-failure abort");
  if (!core::survives_failures())
    throw core::InputError(
        "--spares needs an MPI that survives rank failures: Open MPI 5, started with mpirun --with-ft ulfm");
}

} // namespace jobs
