// A user's program that starts MPI by itself, before main(), and checks the checkpoints in ck. With an argument it forks.
#include <fstream>

#include <mpi.h>
#include <unistd.h>

#include "core/detail/checkpoint/store.hpp"

namespace {

[[gnu::constructor]] void start() {
  std::ofstream("starts", std::ios::app) << "started\n";
  MPI_Init(nullptr, nullptr);
}

} // namespace

int main(int argc, char** /*argv*/) {
  if (argc > 1 && fork() == 0) _exit(0);
  core::checkpoint::Store("ck", "superstep", 0).require_harmless();
  return MPI_Finalize();
}
