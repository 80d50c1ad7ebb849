// Collective calls with MPI's arguments, carried out by a reducer. All functions are collective, and throw core::Error.
#pragma once

#include <mpi.h>

#include "collectives/all_reduce.hpp"
#include "predefined.hpp"

namespace collectives::drop_in {

/// The arguments of MPI_Allreduce and MPI_Reduce_scatter_block.
struct Reduction {
  const void* input;
  void* output;
  int count;
  MPI_Datatype type;
  MPI_Op op;
  MPI_Comm comm;
};
void all_reduce_by(AllReducer& reducer, const Reduction& call, const Kernel& kernel);
void reduce_scatter_by(AllReducer& reducer, const Reduction& call, const Kernel& kernel);

/// The arguments of MPI_Allgather, of less than 2 GiB. Ranks may describe the same data by different types: so a type
/// cannot decide who carries out the call, and data that may have gaps is packed.
struct Gathering {
  const void* input;
  int input_count;
  MPI_Datatype input_type;
  void* output;
  int count;
  MPI_Datatype type;
  MPI_Comm comm;
};
void all_gather_by(AllReducer& reducer, Gathering call);

/// The arguments of MPI_Bcast, of less than 2 GiB. As in a Gathering, only the number of bytes is the same on all ranks.
struct Broadcast {
  void* data;
  int count;
  MPI_Datatype type;
  int root;
  MPI_Comm comm;
};
void broadcast_by(AllReducer& reducer, const Broadcast& call);

} // namespace collectives::drop_in
