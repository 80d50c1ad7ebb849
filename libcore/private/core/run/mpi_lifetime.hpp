// The start and the end of MPI, for a process whose main() is not ours, such as a Python interpreter. Programs call
// run_driver() or run_session() (runtime.hpp), which do both.
#pragma once

#include <optional>

namespace core {

/// MPI_Init_thread with a time limit, after which the process ends with a line that names `program`. `argc` and `argv`
/// may be null. Returns the thread level that MPI provides, or nothing if it has not started. Collective.
[[nodiscard]] std::optional<int> start_mpi(const char* program, int* argc, char*** argv, int thread_level);

/// MPI_Finalize. Where that hangs, as it may after the death of a rank, the process ends with `exit_code`. Collective.
void end_mpi(int exit_code, bool has_lost_ranks);

} // namespace core
