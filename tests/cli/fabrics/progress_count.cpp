// Prints in how many of 100 calls of each way to wait Open MPI has run its progress callbacks, which serve windows.
#include <cstdio>
#include <functional>

#include <dlfcn.h>

#include "core/detail/mpi/request.hpp"
#include "core/error.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/runtime.hpp"

namespace {

int callbacks = 0;

int count_callback() {
  ++callbacks;
  return 0;
}

int calls_with_progress(const std::function<void()>& call) {
  int found = 0;
  for (int i = 0; i < 100; ++i) {
    const int before = callbacks;
    call();
    if (callbacks > before) ++found;
  }
  return found;
}

} // namespace

int main(int argc, char** argv) {
  return core::run_driver("progress_count", argc, argv, [](const core::Communicator& world, int, char**) {
    using Register = int (*)(int (*)());
    const auto add = reinterpret_cast<Register>(dlsym(RTLD_DEFAULT, "opal_progress_register"));
    if (add == nullptr || add(count_callback) != 0) throw core::Error("this is not Open MPI");
    const int of_progress = calls_with_progress(core::progress);
    const int of_probe = calls_with_progress([&] { (void)core::probe<int>(world, 1); });
    if (world.rank() == 0) std::printf("%d %d\n", of_progress, of_probe);
    core::barrier(world);
    return core::ExitCode::success;
  });
}
