// MPI_Iprobe for a rank that waits.
#pragma once

#include <mpi.h>

namespace core::detail {

/// Whether a message with this tag has arrived from any rank. If none has, all of MPI has had an opportunity to
/// progress, not only this communicator. Local.
bool probe_or_progress(MPI_Comm comm, int tag, MPI_Status* status = MPI_STATUS_IGNORE);

} // namespace core::detail
