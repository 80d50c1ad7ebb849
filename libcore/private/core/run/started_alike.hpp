// Whether the ranks of a job were started alike. A launcher accepts different arguments for some ranks
// (`mpirun -n 1 PROGRAM --iterations 5 : -n 1 PROGRAM --iterations 50`), and machines may have different versions of a
// program or different environments. Ranks with different settings wait for each other for ever, or compute a wrong
// result.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>

#include "core/mpi/communicator.hpp"

namespace core {

/// What a rank was told to do, as text by name: options, and what else has to be equal. What is left out was not given.
using Settings = std::map<std::string, std::string>;

/// Throws InputError on all ranks unless all have the same settings; it names what differs, the values and their ranks.
/// Costs one MPI_Allreduce of two words when all are equal. Collective.
void require_same_settings(const Communicator& comm, const Settings& settings);

/// What differs between ranks, of which each has an entry: "--damping is 0.85 on ranks 0 and 2, 0.5 on rank 1". Nothing
/// if they are all equal. Local.
[[nodiscard]] std::optional<std::string> difference_of(std::span<const Settings> ranks);

/// Identifies the build of this program: the build id that the linker has put into it or, without one, the version,
/// commit, compiler and flags. Local.
[[nodiscard]] std::string build_identity();

/// A warning for a process that its launcher counts among several while MPI_COMM_WORLD has only one rank: several jobs
/// then run side by side and write the same files. That happens when `srun` or another MPI's `mpirun` starts a program
/// that cannot communicate with it. Only the first of the processes gets the warning. `ranks`: size of MPI_COMM_WORLD;
/// `variable` returns the value of an environment variable, or null. Local.
[[nodiscard]] std::optional<std::string> warning_of_separate_jobs(int ranks, const char* (*variable)(const char* name));

} // namespace core
