// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "core/mpi/communicator.hpp"
#include "core/mpi/fault_tolerance.hpp"
#ifdef SUPERSTEP_HAVE_ULFM
#include <mpi-ext.h>
#endif

SUPERSTEP_DEPRECATED_HEADER("core/mpi/fault_tolerance.hpp")

namespace core {

/// Makes pending and future communication on `comm` fail on every rank, where MPI has ULFM. Local.
[[deprecated("core::Session revokes by itself")]] inline void revoke(
    [[maybe_unused]] const Communicator& comm) noexcept {
#ifdef SUPERSTEP_HAVE_ULFM
  (void)MPIX_Comm_revoke(comm.native());
#endif
}

} // namespace core
