// What a simulated rank gets instead of the system's clock, sleeps and host name, and of some of SMPI's functions. The
// linker sends each call of NAME in a program to __wrap_NAME (cmake/SuperstepSimulation.cmake), so the libraries use
// std::chrono and std::this_thread as in any other build.
//
// All ranks take turns on the first thread of the process. Threads that they start are unknown to the simulator and
// keep the system's time.
#include <chrono>
#include <cstring>
#include <ctime>

#include <mpi.h>
#include <simgrid/host.h>
#include <simgrid/s4u/Actor.hpp>
#include <simgrid/s4u/Exec.hpp>
#include <simgrid/s4u/Host.hpp>
#include <smpi/smpi_helpers_internal.h>
#include <unistd.h>

namespace {

using SteadyClock = std::chrono::steady_clock;

bool runs_ranks() {
  thread_local const bool is_first_thread = gettid() == getpid();
  return is_first_thread;
}

/// Where the platform has a host of this name (scripts/simulate.sh --shared-cores), all ranks compute on it. Each rank
/// loads a copy of the program; the first one speaks for all.
[[maybe_unused]] const bool kSharesCores = [] {
  namespace s4u = simgrid::s4u;
  s4u::Host* const cores = s4u::Host::by_name_or_null("shared-cores");
  if (cores != nullptr && s4u::this_actor::get_host()->get_name() == "host0")
    s4u::Exec::on_start_cb([cores](const s4u::Exec& work) { const_cast<s4u::Exec&>(work).set_host(cores); });
  return cores != nullptr;
}();

} // namespace

// NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming): the linker's names
extern "C" {

SteadyClock::time_point __real__ZNSt6chrono3_V212steady_clock3nowEv() noexcept;
int __real_nanosleep(const timespec* duration, timespec* left);
int __real_sched_yield();
int __real_MPI_Test(MPI_Request* request, int* done, MPI_Status* status);

/// steady_clock::now(). Simulated time begins where the system's is, so that times of other threads make sense.
SteadyClock::time_point __wrap__ZNSt6chrono3_V212steady_clock3nowEv() noexcept {
  if (!runs_ranks()) return __real__ZNSt6chrono3_V212steady_clock3nowEv();
  static const SteadyClock::time_point start = __real__ZNSt6chrono3_V212steady_clock3nowEv();
  return start + std::chrono::round<SteadyClock::duration>(std::chrono::duration<double>(MPI_Wtime()));
}

int __wrap_nanosleep(const timespec* duration, timespec* left) {
  return runs_ranks() ? smpi_nanosleep(duration, left) : __real_nanosleep(duration, left);
}

/// The other ranks run only while simulated time passes.
int __wrap_sched_yield() {
  const timespec microsecond{0, 1000};
  return runs_ranks() ? smpi_nanosleep(&microsecond, nullptr) : __real_sched_yield();
}

int __wrap_gethostname(char* name, std::size_t room) {
  std::strncpy(name, runs_ranks() ? sg_host_self_get_name() : "simulator", room);
  return 0;
}

/// SMPI's does not set `done` for a null request, unless it is asked for a status.
int __wrap_MPI_Test(MPI_Request* request, int* done, MPI_Status* status) {
  *done = 1;
  return __real_MPI_Test(request, done, status);
}

/// SMPI lacks it, and ranks that take turns on one thread see each other's writes without.
int __wrap_MPI_Win_sync(MPI_Win /*window*/) {
  return MPI_SUCCESS;
}

/// SMPI's gives wrong addresses to MPI_Win_shared_query. In one process the memory of any window is shared.
int __wrap_MPI_Win_allocate_shared(MPI_Aint bytes, int unit, MPI_Info info, MPI_Comm comm, void* base,
                                   MPI_Win* window) {
  return MPI_Win_allocate(bytes, unit, info, comm, base, window);
}

} // extern "C"
// NOLINTEND(bugprone-reserved-identifier,readability-identifier-naming)
