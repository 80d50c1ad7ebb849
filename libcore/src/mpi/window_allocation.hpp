// The memory of MPI's windows, and what happens where there is none. `unit` is the size of an element.
#pragma once

#include <cstddef>

#include <mpi.h>

#include "core/detail/mpi/window.hpp"

namespace core::detail {

/// False if the window is to use messages (window_transport.hpp). Where MPI cannot make it, a served window falls back
/// to messages, and any other throws on all ranks. Collective.
[[nodiscard]] bool allocate_one_sided(const Communicator& comm, WindowUse use, std::size_t bytes, int unit, void** base,
                                      MPI_Win* handle);

/// For ranks of one node. Throws on all ranks. Collective.
void allocate_shared(const Communicator& comm, std::size_t bytes, int unit, void** base, MPI_Win* handle);

} // namespace core::detail
