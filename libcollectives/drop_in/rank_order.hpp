// Reductions with the bits of a reducer on one node, for a communicator that has no reducer: MPI's collectives move the
// addends, and the library's kernels fold them in the order of ranks. They need no set-up and about 1 MiB of memory.
#pragma once

#include "mpi_calls.hpp"

namespace collectives::drop_in {

/// MPI_Allreduce, for a kernel without `logic`. Throws core::Error. Collective.
void all_reduce_in_rank_order(const Reduction& call, const Kernel& kernel);
/// MPI_Reduce_scatter_block, likewise.
void reduce_scatter_in_rank_order(const Reduction& call, const Kernel& kernel);

} // namespace collectives::drop_in
