// Preloaded into the tests of a build with MPICH, which has no counterpart of Open MPI's mpi_yield_when_idle. With more
// ranks than cores, every message would otherwise wait for a polling rank's time slice to end.
#include <dlfcn.h>
#include <sched.h>

extern "C" unsigned ucp_worker_progress(void* worker) {
  static const auto progress = reinterpret_cast<decltype(&ucp_worker_progress)>(
      dlsym(dlopen("libucp.so.0", RTLD_LAZY | RTLD_NOLOAD), "ucp_worker_progress"));
  const unsigned events = progress(worker);
  if (events == 0) sched_yield();
  return events;
}
