// How many times faster a collective of MPI is with the preloaded drop-in. The drop-in's function and MPI's own take
// turns in one process, so that whatever disturbs the machine meets both. Needs nothing but MPI.
//
//   drop_in_turns allreduce|reducescatter|allgather|broadcast SECONDS TURN BYTES...
//
// A turn is a series of calls that lasts TURN seconds or more; beside a busy job that must be several time slices. A size
// gets rounds for SECONDS, and at least five. Prints "bytes, MPI's seconds, the drop-in's seconds, times faster" for each
// size, as medians over the rounds. The drop-in's first trial is over by then. Without the drop-in both sides are MPI's,
// which shows the noise.
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <string_view>
#include <vector>

#include <dlfcn.h>
#include <mpi.h>

namespace {

/// Looked up in MPI's library, because the drop-in replaces the PMPI names too.
template <class Function>
Function* own_of_mpi(Function* /*replaced*/, const char* name) {
  Dl_info library{};
  dladdr(dlsym(RTLD_NEXT, "PMPI_Comm_rank"), &library);
  return reinterpret_cast<Function*>(dlsym(dlopen(library.dli_fname, RTLD_NOW | RTLD_NOLOAD), name));
}

using Side = std::function<void(const float* input, float* output, int count)>;

/// Empty for an unknown name.
Side side_of(std::string_view collective, bool replaced, int ranks) {
  const auto choose = [replaced](auto* function, const char* name) {
    return replaced ? function : own_of_mpi(function, name);
  };
  if (collective == "allreduce")
    return [f = choose(MPI_Allreduce, "PMPI_Allreduce")](const float* input, float* output, int count) {
      f(input, output, count, MPI_FLOAT, MPI_SUM, MPI_COMM_WORLD);
    };
  if (collective == "reducescatter")
    return [f = choose(MPI_Reduce_scatter_block, "PMPI_Reduce_scatter_block"), ranks](const float* input, float* output,
                                                                                      int count) {
      f(input, output, count / ranks, MPI_FLOAT, MPI_SUM, MPI_COMM_WORLD);
    };
  if (collective == "allgather")
    return [f = choose(MPI_Allgather, "PMPI_Allgather"), ranks](const float* input, float* output, int count) {
      f(input, count / ranks, MPI_FLOAT, output, count / ranks, MPI_FLOAT, MPI_COMM_WORLD);
    };
  if (collective == "broadcast")
    return [f = choose(MPI_Bcast, "PMPI_Bcast")](const float*, float* output, int count) {
      f(output, count, MPI_FLOAT, 0, MPI_COMM_WORLD);
    };
  return {};
}

/// Collective.
double slowest(double seconds) {
  static const auto all_reduce = own_of_mpi(MPI_Allreduce, "PMPI_Allreduce");
  all_reduce(MPI_IN_PLACE, &seconds, 1, MPI_DOUBLE, MPI_MAX, MPI_COMM_WORLD);
  return seconds;
}

double median_of(std::vector<double> values) {
  std::ranges::sort(values);
  return (values[values.size() / 2] + values[(values.size() - 1) / 2]) / 2;
}

void compare(const Side (&sides)[2], double seconds, double turn, int bytes, bool prints) {
  const int count = bytes / static_cast<int>(sizeof(float));
  std::vector<float> input(static_cast<std::size_t>(count), 1), output(input.size());
  const auto time = [&](int side, int calls) {
    MPI_Barrier(MPI_COMM_WORLD);
    const double begin = MPI_Wtime();
    for (int call = 0; call < calls; ++call) sides[side](input.data(), output.data(), count);
    return slowest(MPI_Wtime() - begin) / calls;
  };
  time(1, 14 * std::clamp((128 << 10) / bytes + 2, 2, 17)); // the calls of a trial
  int calls[2] = {1, 1};
  for (const int side : {0, 1}) {
    while (time(side, calls[side]) * calls[side] < turn) calls[side] *= 2;
  }
  std::vector<double> times[2], ratios;
  constexpr int kLeastRounds = 5;
  const double begin = MPI_Wtime();
  for (int round = 0; round < kLeastRounds || slowest(MPI_Wtime() - begin) < seconds; ++round) {
    for (const int side : {round % 2, 1 - round % 2}) times[side].push_back(time(side, calls[side]));
    ratios.push_back(times[0].back() / times[1].back());
  }
  if (prints) std::printf("%d %.3g %.3g %.3f\n", bytes, median_of(times[0]), median_of(times[1]), median_of(ratios));
}

/// The drop-in leaves a communicator alone for its first 64 MiB.
void do_enough_work(const Side& all_reduce) {
  std::vector<float> input(std::size_t{1} << 22), output(input.size());
  for (int call = 0; call < 4; ++call) all_reduce(input.data(), output.data(), static_cast<int>(input.size()));
}

} // namespace

int main(int argc, char** argv) {
  MPI_Init(&argc, &argv);
  int rank = 0, ranks = 0;
  MPI_Comm_rank(MPI_COMM_WORLD, &rank);
  MPI_Comm_size(MPI_COMM_WORLD, &ranks);
  const bool understood = argc > 4 && side_of(argv[1], true, ranks);
  if (understood) {
    do_enough_work(side_of("allreduce", true, ranks));
    for (int word = 4; word < argc; ++word)
      compare({side_of(argv[1], false, ranks), side_of(argv[1], true, ranks)}, std::atof(argv[2]), std::atof(argv[3]),
              std::atoi(argv[word]), rank == 0);
  } else if (rank == 0) {
    std::fputs("usage: drop_in_turns allreduce|reducescatter|allgather|broadcast SECONDS TURN BYTES...\n", stderr);
  }
  MPI_Finalize();
  return understood ? 0 : 2;
}
