// How much memory there is.
#pragma once

#include <cstddef>
#include <cstdint>
#include <new>
#include <string>

#include "core/detail/out_of_memory.hpp"
#include "core/mpi/communicator.hpp"

namespace core {

/// What may still be taken of this machine: the least of what the kernel calls available, what is left to the control
/// group of the process, and what is left of Slurm's allocation. The largest number where none of them says. Local.
[[nodiscard]] std::uint64_t available_bytes();

/// Memory and swap of this machine, taken or not; the largest number where the kernel does not say. Local.
[[nodiscard]] std::uint64_t machine_bytes();

/// Throws InputError on all ranks, "WHAT needs 40.0 GB on a machine that has 12.5 GB", when this rank's `bytes` and
/// those of the other ranks of its machine are more than what is available: the kernel grants more than there is, and
/// ends the process when it is used. Collective.
void require_available(const Communicator& comm, std::uint64_t bytes, const std::string& what);

} // namespace core
