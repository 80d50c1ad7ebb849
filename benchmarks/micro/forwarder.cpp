// The least that a preloaded library can cost: it replaces two functions of MPI and only passes their calls on.
#include <dlfcn.h>
#include <mpi.h>

namespace {

const auto next_all_reduce = reinterpret_cast<decltype(&PMPI_Allreduce)>(dlsym(RTLD_NEXT, "PMPI_Allreduce"));
const auto next_broadcast = reinterpret_cast<decltype(&PMPI_Bcast)>(dlsym(RTLD_NEXT, "PMPI_Bcast"));

} // namespace

extern "C" int MPI_Allreduce(const void* input, void* output, int count, MPI_Datatype type, MPI_Op op, MPI_Comm comm) {
  return next_all_reduce(input, output, count, type, op, comm);
}

extern "C" int MPI_Bcast(void* data, int count, MPI_Datatype type, int root, MPI_Comm comm) {
  return next_broadcast(data, count, type, root, comm);
}
