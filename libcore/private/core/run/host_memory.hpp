// The memory limit of a rank (memory_budget.hpp) as a share of its host's.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>

#include "core/mpi/communicator.hpp"
#include "core/threads/memory_limits.hpp"

namespace core::detail {

/// Limits the peak of the processes of each host to `stated` bytes, in equal shares; end_memory_limit() lifts that.
/// Without `stated`, the limit is what the host allows, and a rank may take what the others leave.
///
/// If no job could run within the limit, throws InputError on all ranks. Its line names a limit for `need()`: what a
/// rank needs for this job. Collective, and so may `need` be.
void share_host_memory(const Communicator& comm, std::optional<std::uint64_t> stated,
                       const std::function<std::uint64_t()>& need = {});

/// Before a step that takes `most` further bytes on this rank, and surely `least`: makes room for it. If `least` does
/// not fit, throws InputError on all ranks, which names a limit for `most` or for expect_need(). Collective.
void require_room(const Communicator& comm, std::uint64_t least, std::uint64_t most, std::string_view step);

} // namespace core::detail
