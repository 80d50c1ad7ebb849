// The memory limit of a rank (memory_budget.hpp) as a share of its host's.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/mpi/communicator.hpp"

namespace core::detail {

/// What Slurm has allocated to the job on a node, by the environment; the largest number if it does not say. Local.
[[nodiscard]] std::uint64_t allocated_bytes();

/// Gives each rank an equal share of `stated` bytes of its host, and `exempt_bytes` on top. Without `stated`, the ranks
/// share what is available, or Slurm's allocation if that is less. Collective.
void share_host_memory(const Communicator& comm, std::optional<std::uint64_t> stated, std::uint64_t exempt_bytes);

/// Before a step that takes `most` further bytes on this rank, and surely `least`: makes room for it. If a host cannot
/// have `least`, warns of a stated limit, and otherwise throws InputError on all ranks. Collective.
void require_room(const Communicator& comm, std::uint64_t least, std::uint64_t most, std::string_view step);

} // namespace core::detail
