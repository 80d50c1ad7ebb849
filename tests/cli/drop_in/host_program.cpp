// host_program CASE...: things that an MPI program can do without the drop-in, and so must be able to do with it.
#include <algorithm>
#include <cmath>
#include <cstdio>
#include <cstring>
#include <map>
#include <random>
#include <string_view>
#include <vector>

#include <dlfcn.h>
#include <mpi.h>
#include <sched.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace {

int rank = 0, ranks = 0;
bool yields_are_slow = false;
int polls = 0;
constexpr int kManyPolls = 50000;

void require(bool holds, const char* what) {
  if (holds) return;
  std::fprintf(stderr, "wrong: %s\n", what);
  MPI_Abort(MPI_COMM_WORLD, 1);
}

MPI_Comm new_communicator() {
  MPI_Comm comm = MPI_COMM_NULL;
  MPI_Comm_dup(MPI_COMM_WORLD, &comm);
  return comm;
}

/// Enough for the drop-in to set up its shared memory, and to touch it.
MPI_Comm after_much_work(MPI_Comm comm) {
  std::vector<float> numbers(1 << 20);
  for (int call = 0; call < 17; ++call) MPI_Allreduce(MPI_IN_PLACE, numbers.data(), 1 << 20, MPI_FLOAT, MPI_SUM, comm);
  return comm;
}

/// The results of reductions in which the order of operands shows.
std::vector<float> results_on(MPI_Comm comm, int largest) {
  std::minstd_rand random(static_cast<unsigned>(rank) + 1);
  std::vector<float> results;
  const auto reduce = [&](const std::vector<float>& input, int count, MPI_Datatype type, MPI_Op op) {
    std::vector<float> all = input, part(input.size());
    MPI_Allreduce(MPI_IN_PLACE, all.data(), count, type, op, comm);
    MPI_Reduce_scatter_block(input.data(), part.data(), count / ranks, type, op, comm);
    results.insert(results.end(), all.begin(), all.end());
    results.insert(results.end(), part.begin(), part.end());
  };
  for (const int count : {7, largest}) {
    std::vector<float> input(static_cast<std::size_t>(count));
    for (float& x : input) x = static_cast<float>(random()) / 1e9F;
    reduce(input, count, MPI_FLOAT, MPI_SUM);
    reduce(input, count, MPI_FLOAT, MPI_PROD);
    reduce(input, count / 2, MPI_C_FLOAT_COMPLEX, MPI_SUM);
    reduce(input, count, MPI_INT16_T, MPI_SUM);
    for (float& x : input) x = x < 0.1F ? NAN : x < 1 ? 0.0F : -0.0F;
    reduce(input, count, MPI_FLOAT, MPI_MAX);
    reduce(input, count / 2, MPI_UNSIGNED_LONG, MPI_MIN);
  }
  return results;
}

void equal_bits() {
  MPI_Comm used = after_much_work(new_communicator());
  for (const int largest : {3001, 300007}) {
    const std::vector<float> first = results_on(new_communicator(), largest);
    for (int call = 0; call < 3; ++call) // a trial of long calls would change sides after two
      require(std::memcmp(first.data(), results_on(used, largest).data(), first.size() * sizeof(float)) == 0,
              "equal bits");
  }
}

void own_window() {
  constexpr MPI_Aint kBytes = 20 << 20;
  for (int i = 0; i < 2; ++i) after_much_work(new_communicator());
  char* base = nullptr;
  MPI_Win window = MPI_WIN_NULL;
  MPI_Win_allocate_shared(rank == 0 ? kBytes : 0, 1, MPI_INFO_NULL, MPI_COMM_WORLD, static_cast<void*>(&base), &window);
  if (rank == 0) std::memset(base, 1, kBytes);
  MPI_Win_free(&window);
}

void free_out_of_step() {
  MPI_Comm comm = after_much_work(new_communicator()), kept_by_some = after_much_work(new_communicator());
  if (rank == 0) MPI_Comm_free(&comm);
  if (rank == 1) MPI_Comm_free(&kept_by_some);
  MPI_Barrier(MPI_COMM_WORLD);
  if (rank != 0) MPI_Comm_free(&comm);
}

/// Rank 1 waits for a message that rank 0 completes only after many polls of MPI, like a long one without single copy.
/// One poll for each sleep would take minutes.
void pending_message() {
  int sum = 1;
  MPI_Allreduce(MPI_IN_PLACE, &sum, 1, MPI_INT, MPI_SUM, MPI_COMM_WORLD);
  yields_are_slow = rank == 0;
  if (rank == 1) MPI_Recv(nullptr, 0, MPI_BYTE, 0, 0, MPI_COMM_WORLD, MPI_STATUS_IGNORE);
  MPI_Allreduce(MPI_IN_PLACE, &sum, 1, MPI_INT, MPI_SUM, MPI_COMM_WORLD);
  yields_are_slow = false;
  require(sum == ranks * ranks, "the sum behind a pending message");
}

void large_count_type() {
  MPI_Datatype pair = MPI_DATATYPE_NULL;
#if MPI_VERSION >= 4
  MPI_Type_contiguous_c(2, MPI_INT, &pair);
#else
  MPI_Type_contiguous(2, MPI_INT, &pair);
#endif
  MPI_Type_commit(&pair);
  for (const int count : {1, 10000}) {
    std::vector<int> data(2 * static_cast<std::size_t>(count), rank);
    MPI_Bcast(data.data(), count, pair, 1, MPI_COMM_WORLD);
    require(std::ranges::count(data, 1) == 2 * count, "a broadcast of a large-count type");
  }
}

void aliased_buffers() {
  std::vector<int> data(static_cast<std::size_t>(ranks), rank);
  MPI_Allgather(data.data(), 1, MPI_INT, data.data(), 1, MPI_INT, MPI_COMM_WORLD);
  MPI_Reduce_scatter_block(data.data(), data.data(), 1, MPI_INT, MPI_SUM, MPI_COMM_WORLD);
  require(data[0] == rank * ranks, "aliased buffers");
}

void throwing_handler() {
  MPI_Comm comm = new_communicator();
  MPI_Errhandler handler = MPI_ERRHANDLER_NULL;
  struct Failure {
    static void raise(MPI_Comm*, int*, ...) { throw Failure(); }
  };
  MPI_Comm_create_errhandler(Failure::raise, &handler);
  MPI_Comm_set_errhandler(comm, handler);
  std::vector<int> data(10000);
  try {
    MPI_Bcast(data.data(), 10000, MPI_INT, ranks, comm);
  } catch (const Failure&) {
    return;
  }
  require(false, "the exception of the error handler");
}

/// Ranks that have mock_gpu.c put first nothing on the device, then the input, then the output.
void device_buffers() {
  constexpr int kChunk = 10000;
  const auto allocate = reinterpret_cast<void* (*)()>(dlsym(RTLD_DEFAULT, "device_memory"));
  const auto copy = reinterpret_cast<void* (*)(void*, const void*, std::size_t)>(
      dlsym(RTLD_DEFAULT, allocate != nullptr ? "device_copy" : "memcpy"));
  void* const device = allocate != nullptr ? allocate() : nullptr;
  const std::vector<float> ones(static_cast<std::size_t>(kChunk * ranks), 1);
  for (int round = 0; round < 3; ++round) {
    std::vector<float> host_input(ones.size()), host_output(ones.size());
    void* const input = device != nullptr && round == 1 ? device : host_input.data();
    void* const output = device != nullptr && round == 2 ? device : host_output.data();
    const auto expect = [&](int value) {
      std::vector<float> found(kChunk);
      copy(found.data(), output, kChunk * sizeof(float));
      require(std::ranges::count(found, static_cast<float>(value)) == kChunk, "a result with device buffers");
    };
    copy(input, ones.data(), ones.size() * sizeof(float));
    MPI_Allreduce(input, output, kChunk, MPI_FLOAT, MPI_SUM, MPI_COMM_WORLD);
    expect(ranks);
    MPI_Allgather(input, kChunk, MPI_FLOAT, output, kChunk, MPI_FLOAT, MPI_COMM_WORLD);
    expect(1);
    MPI_Reduce_scatter_block(input, output, kChunk, MPI_FLOAT, MPI_SUM, MPI_COMM_WORLD);
    expect(ranks);
    MPI_Bcast(rank == round ? input : output, kChunk, MPI_FLOAT, round, MPI_COMM_WORLD);
    if (rank != round) expect(1);
  }
}

} // namespace

// Replacements that the drop-in calls.
extern "C" {

/// As beside a busy job, where the drop-in sleeps instead of yielding.
int sched_yield() noexcept {
  return yields_are_slow ? usleep(3000) : static_cast<int>(syscall(SYS_sched_yield));
}

int MPI_Iprobe(int source, int tag, MPI_Comm comm, int* arrived, MPI_Status* status) {
  if (!yields_are_slow || polls == kManyPolls) return PMPI_Iprobe(source, tag, comm, arrived, status);
  *arrived = 0;
  return ++polls == kManyPolls ? MPI_Send(nullptr, 0, MPI_BYTE, 1, 0, MPI_COMM_WORLD) : MPI_SUCCESS;
}

#if MPI_VERSION < 4
/// As MPI 4 does for a large-count type.
int PMPI_Type_get_envelope(MPI_Datatype, int*, int*, int*, int*) {
  require(false, "MPI_Type_get_envelope");
  return MPI_ERR_TYPE;
}
#endif
}

int main(int argc, char** argv) {
  const std::map<std::string_view, void (*)()> cases{{"equal_bits", equal_bits},
                                                     {"own_window", own_window},
                                                     {"free_out_of_step", free_out_of_step},
                                                     {"pending_message", pending_message},
                                                     {"large_count_type", large_count_type},
                                                     {"aliased_buffers", aliased_buffers},
                                                     {"throwing_handler", throwing_handler},
                                                     {"device_buffers", device_buffers}};
  MPI_Init(&argc, &argv);
  MPI_Comm_rank(MPI_COMM_WORLD, &rank);
  MPI_Comm_size(MPI_COMM_WORLD, &ranks);
  for (int word = 1; word < argc; ++word) cases.at(argv[word])();
  return MPI_Finalize();
}
