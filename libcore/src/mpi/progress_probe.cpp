// A probe that finds nothing drives all of most MPIs. But Open MPI over UCX then drives windows and nonblocking
// collectives only in one call of a hundred, and our ranks sleep between calls.
#include "core/mpi/progress_probe.hpp"

#include <dlfcn.h>

#include "core/error.hpp"
#include "core/mpi/wait_marks.hpp"

namespace core::detail {
namespace {

#ifdef OPEN_MPI
/// Open MPI deregisters the components that it has not selected.
bool may_use_ucx() {
  using FindGroup = int (*)(const char*, const char*, const char*);
  const auto find_group = reinterpret_cast<FindGroup>(dlsym(RTLD_DEFAULT, "mca_base_var_group_find"));
  return find_group == nullptr || find_group("ompi", "pml", "ucx") >= 0;
}

/// Each look at a request that is not complete drives all of Open MPI.
void drive_what_probes_leave_out() {
  static const bool is_needed = may_use_ucx();
  if (!is_needed) return;
  const auto query = [](void*, MPI_Status*) -> int { return MPI_SUCCESS; };
  const auto release = [](void*) -> int { return MPI_SUCCESS; };
  const auto cancel = [](void*, int) -> int { return MPI_SUCCESS; };
  MPI_Request request = MPI_REQUEST_NULL;
  check_mpi(MPI_Grequest_start(query, release, cancel, nullptr, &request), "MPI_Grequest_start");
  int done = 0;
  check_mpi(MPI_Request_get_status(request, &done, MPI_STATUS_IGNORE), "MPI_Request_get_status");
  check_mpi(MPI_Grequest_complete(request), "MPI_Grequest_complete");
  check_mpi(MPI_Request_free(&request), "MPI_Request_free");
}
#else
void drive_what_probes_leave_out() {}
#endif

} // namespace

bool probe_or_progress(MPI_Comm comm, int tag, MPI_Status* status) {
  const MpiCall call;
  int found = 0;
  check_mpi(MPI_Iprobe(MPI_ANY_SOURCE, tag, comm, &found, status), "MPI_Iprobe");
  if (found == 0) drive_what_probes_leave_out();
  return found != 0;
}

} // namespace core::detail
