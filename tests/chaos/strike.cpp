// libsuperstep_strike.so: preloaded into the ranks of a job, it strikes one of them at a chosen call of MPI. It counts
// the calls that involve other ranks, without polls; call 0 is the return of MPI_Init_thread.
//
//   SUPERSTEP_STRIKE="RANK CALL kill|stop|exit"   once in a directory: the file `struck` then names the function
//   SUPERSTEP_STRIKE_MPI_VERSION=TEXT             what MPI_Get_library_version answers
//
// At MPI_Finalize each rank writes its count to the file calls-RANK.
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <fstream>
#include <sstream>
#include <string>

#include <dlfcn.h>
#include <unistd.h>

namespace {

/// MPI's arguments are all integers or pointers, so one signature passes on those of any function.
using Word = std::uintptr_t;
using Function = int (*)(Word, Word, Word, Word, Word, Word, Word, Word, Word, Word, Word, Word, Word);

long calls = -1;

std::string variable(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

std::string own_rank() {
  const std::string rank = variable("OMPI_COMM_WORLD_RANK");
  return rank.empty() ? variable("PMI_RANK") : rank;
}

void count_call(const char* function) {
  std::string rank, how;
  long call = -1;
  std::istringstream(variable("SUPERSTEP_STRIKE")) >> rank >> call >> how;
  if (++calls != call || rank != own_rank() || access("struck", F_OK) == 0) return;
  std::ofstream("struck") << function;
  // The others may not have returned from MPI_Init yet, and a death before that is not recovered from.
  for (int other = 0; other < std::stoi("0" + variable("OMPI_COMM_WORLD_SIZE")); ++other)
    while (access(("calls-" + std::to_string(other)).c_str(), F_OK) != 0) usleep(1000);
  if (how == "exit") std::exit(1);
  (void)std::raise(how == "stop" ? SIGSTOP : SIGKILL);
}

template <class F>
F original(const char* name) {
  return reinterpret_cast<F>(dlsym(RTLD_NEXT, name));
}

} // namespace

// NOLINTBEGIN(readability-identifier-naming): MPI's names
extern "C" {

int MPI_Init_thread(int* argc, char*** argv, int required, int* provided) {
  const int code = original<decltype(&MPI_Init_thread)>("MPI_Init_thread")(argc, argv, required, provided);
  std::ofstream("calls-" + own_rank()) << 0;
  count_call("MPI_Init_thread");
  return code;
}

int MPI_Finalize() {
  count_call("MPI_Finalize");
  std::ofstream("calls-" + own_rank()) << calls;
  return original<decltype(&MPI_Finalize)>("MPI_Finalize")();
}

int MPI_Get_library_version(char* text, int* length) {
  const std::string pretended = variable("SUPERSTEP_STRIKE_MPI_VERSION");
  if (pretended.empty()) return original<decltype(&MPI_Get_library_version)>("MPI_Get_library_version")(text, length);
  *length = static_cast<int>(pretended.copy(text, pretended.size()));
  text[*length] = '\0';
  return 0;
}

#define SUPERSTEP_COUNT(name)                                                                                        \
  int name(Word a, Word b, Word c, Word d, Word e, Word f, Word g, Word h, Word i, Word j, Word k, Word l, Word m) { \
    count_call(#name);                                                                                               \
    return original<Function>(#name)(a, b, c, d, e, f, g, h, i, j, k, l, m);                                         \
  }

SUPERSTEP_COUNT(MPI_Accumulate)
SUPERSTEP_COUNT(MPI_Allgather)
SUPERSTEP_COUNT(MPI_Allgatherv)
SUPERSTEP_COUNT(MPI_Allreduce)
SUPERSTEP_COUNT(MPI_Alltoall)
SUPERSTEP_COUNT(MPI_Alltoallv)
SUPERSTEP_COUNT(MPI_Barrier)
SUPERSTEP_COUNT(MPI_Bcast)
SUPERSTEP_COUNT(MPI_Comm_dup)
SUPERSTEP_COUNT(MPI_Comm_free)
SUPERSTEP_COUNT(MPI_Comm_split)
SUPERSTEP_COUNT(MPI_Comm_split_type)
SUPERSTEP_COUNT(MPI_Exscan)
SUPERSTEP_COUNT(MPI_Fetch_and_op)
SUPERSTEP_COUNT(MPI_Gatherv)
SUPERSTEP_COUNT(MPI_Get)
SUPERSTEP_COUNT(MPI_Get_accumulate)
SUPERSTEP_COUNT(MPI_Iallgather)
SUPERSTEP_COUNT(MPI_Ialltoall)
SUPERSTEP_COUNT(MPI_Ialltoallv)
SUPERSTEP_COUNT(MPI_Ibarrier)
SUPERSTEP_COUNT(MPI_Irecv)
SUPERSTEP_COUNT(MPI_Isend)
SUPERSTEP_COUNT(MPI_Put)
SUPERSTEP_COUNT(MPI_Raccumulate)
SUPERSTEP_COUNT(MPI_Recv)
SUPERSTEP_COUNT(MPI_Rget)
SUPERSTEP_COUNT(MPI_Rget_accumulate)
SUPERSTEP_COUNT(MPI_Send)
SUPERSTEP_COUNT(MPI_Wait)
SUPERSTEP_COUNT(MPI_Waitall)
SUPERSTEP_COUNT(MPI_Win_allocate)
SUPERSTEP_COUNT(MPI_Win_allocate_shared)
SUPERSTEP_COUNT(MPI_Win_flush)
SUPERSTEP_COUNT(MPI_Win_flush_all)
SUPERSTEP_COUNT(MPI_Win_free)
SUPERSTEP_COUNT(MPI_Win_lock_all)
SUPERSTEP_COUNT(MPI_Win_unlock_all)
SUPERSTEP_COUNT(MPIX_Comm_agree)
SUPERSTEP_COUNT(MPIX_Comm_revoke)
SUPERSTEP_COUNT(MPIX_Comm_shrink)

} // extern "C"
// NOLINTEND(readability-identifier-naming)
