// libsuperstep_allreduce.so: the MPI functions that it replaces when it is preloaded (docs/drop_in.md).
//
// Each is defined under its PMPI name too, because that is what the Fortran bindings call. MPI's own is the next
// definition in the dynamic linker's order.
#include <climits>
#include <cstring>
#include <exception>
#include <vector>

#include <dlfcn.h>
#include <fmt/format.h>

#include "dispatcher.hpp"
#include "predefined.hpp"

namespace collectives::drop_in {
namespace {

template <class Function>
Function* next_definition(const char* name) {
  return reinterpret_cast<Function*>(dlsym(RTLD_NEXT, name));
}

/// Hands an error to the communicator's handler, and returns MPI's code for it.
int report_error(MPI_Comm comm, const std::exception& error) {
  fmt::print(stderr, "superstep: error: {}\n", error.what());
  PMPI_Comm_call_errhandler(comm, MPI_ERR_OTHER);
  return MPI_ERR_OTHER;
}

int start_after(int code_of_init) {
  try {
    if (code_of_init == MPI_SUCCESS) Dispatcher::start();
    return code_of_init;
  } catch (const std::exception& error) {
    return report_error(MPI_COMM_WORLD, error);
  }
}

/// Returns dispatch(dispatcher), or theirs() if there is none.
template <class Theirs, class Dispatch>
int intercept(MPI_Comm comm, Theirs&& theirs, Dispatch&& dispatch) {
  if (InsideCall::now()) return theirs();
  const InsideCall inside;
  try {
    Dispatcher* const dispatcher = Dispatcher::of(comm);
    return dispatcher != nullptr ? dispatch(*dispatcher) : theirs();
  } catch (const std::exception& error) {
    return report_error(comm, error);
  }
}

/// 0 also where the arguments are wrong, or the type has 2 GiB or more.
std::size_t bytes_of(int count, MPI_Datatype type) {
  int type_bytes = 0;
  if (count <= 0 || type == MPI_DATATYPE_NULL || PMPI_Type_size(type, &type_bytes) != MPI_SUCCESS || type_bytes < 0)
    return 0;
  return static_cast<std::size_t>(count) * static_cast<std::size_t>(type_bytes);
}

/// The arguments of MPI_Allreduce and MPI_Reduce_scatter_block.
struct Reduction {
  const void* input;
  void* output;
  int count;
  MPI_Datatype type;
  MPI_Op op;
  MPI_Comm comm;
};

void all_reduce_by(AllReducer& reducer, const Reduction& call, const Kernel& kernel, std::size_t count) {
  const void* const input = call.input == MPI_IN_PLACE ? call.output : call.input;
  if (kernel.logic == Logic::none)
    reducer.all_reduce_erased(input, call.output, count, kernel.type, kernel.operation);
  else
    reducer.all_reduce_erased(input, call.output, count, element_bytes(kernel.type), function_of(kernel));
}

/// In place MPI wants the result at the beginning of the vector, and the reducer in the place of its addends.
void reduce_scatter_by(AllReducer& reducer, const Reduction& call, const Kernel& kernel, std::size_t count) {
  const bool in_place = call.input == MPI_IN_PLACE;
  const std::size_t element = element_bytes(kernel.type);
  const Chunk own = chunk_of(count, reducer.size(), reducer.rank());
  const void* const input = in_place ? call.output : call.input;
  void* const output = static_cast<std::byte*>(call.output) + (in_place ? own.first * element : 0);
  if (kernel.logic == Logic::none)
    reducer.reduce_scatter_erased(input, output, count, kernel.type, kernel.operation);
  else
    reducer.reduce_scatter_erased(input, output, count, element, function_of(kernel));
  if (output != call.output) std::memcpy(call.output, output, own.count * element);
}

int reduce(Collective collective, const Reduction& call, decltype(PMPI_Allreduce)* of_mpi) {
  const auto theirs = [&] { return of_mpi(call.input, call.output, call.count, call.type, call.op, call.comm); };
  const std::optional<Kernel> kernel = call.count > 0 ? kernel_for(call.type, call.op) : std::nullopt;
  if (!kernel) return theirs();
  return intercept(call.comm, theirs, [&](Dispatcher& dispatcher) {
    const std::size_t results = static_cast<std::size_t>(call.count) * kernel->elements;
    const bool scatters = collective == Collective::reduce_scatter;
    const std::size_t count = results * (scatters ? dispatcher.ranks() : 1);
    const auto ours = [&](AllReducer& reducer) {
      if (scatters)
        reduce_scatter_by(reducer, call, *kernel, count);
      else
        all_reduce_by(reducer, call, *kernel, count);
    };
    return dispatcher.run({collective, *kernel}, count * element_bytes(kernel->type), ours, theirs);
  });
}

/// The arguments of MPI_Allgather. Ranks may describe the same data by different types: so a type cannot decide who
/// carries out the call, and data that may have gaps is packed.
struct Gathering {
  const void* input;
  int input_count;
  MPI_Datatype input_type;
  void* output;
  int count;
  MPI_Datatype type;
  MPI_Comm comm;
};

void gather_by(AllReducer& reducer, Gathering call, std::size_t bytes) {
  if (call.input == MPI_IN_PLACE) {
    MPI_Aint lower_bound = 0, extent = 0;
    PMPI_Type_get_extent(call.type, &lower_bound, &extent);
    call.input = static_cast<const std::byte*>(call.output) + extent * call.count * reducer.rank();
    call.input_count = call.count;
    call.input_type = call.type;
  }
  if (is_plain(call.input_type) && is_plain(call.type))
    return reducer.all_gather_erased(call.input, call.output, bytes, 1);
  std::vector<std::byte> mine(bytes / static_cast<std::size_t>(reducer.size())), all(is_plain(call.type) ? 0 : bytes);
  int packed = 0, unpacked = 0;
  core::check_mpi(PMPI_Pack(call.input, call.input_count, call.input_type, mine.data(), static_cast<int>(mine.size()),
                            &packed, call.comm),
                  "MPI_Pack");
  reducer.all_gather_erased(mine.data(), all.empty() ? call.output : all.data(), bytes, 1);
  if (all.empty()) return;
  core::check_mpi(PMPI_Unpack(all.data(), static_cast<int>(bytes), &unpacked, call.output, call.count * reducer.size(),
                              call.type, call.comm),
                  "MPI_Unpack");
}

int gather(const Gathering& call, decltype(PMPI_Allgather)* of_mpi) {
  const auto theirs = [&] {
    return of_mpi(call.input, call.input_count, call.input_type, call.output, call.count, call.type, call.comm);
  };
  const std::size_t chunk = bytes_of(call.count, call.type);
  if (chunk == 0 || chunk > INT_MAX) return theirs();
  return intercept(call.comm, theirs, [&](Dispatcher& dispatcher) {
    const std::size_t bytes = dispatcher.ranks() * chunk;
    if (bytes > INT_MAX) return theirs();
    return dispatcher.run(
        {Collective::all_gather}, bytes, [&](AllReducer& reducer) { gather_by(reducer, call, bytes); }, theirs);
  });
}

/// The arguments of MPI_Bcast. As in a Gathering, only the number of bytes is the same on all ranks.
struct Broadcast {
  void* data;
  int count;
  MPI_Datatype type;
  int root;
  MPI_Comm comm;
};

void broadcast_by(AllReducer& reducer, const Broadcast& call, std::size_t bytes) {
  if (is_plain(call.type)) return reducer.broadcast_erased(call.data, bytes, 1, call.root);
  std::vector<std::byte> packed(bytes);
  const bool is_root = reducer.rank() == call.root;
  int done = 0;
  if (is_root)
    core::check_mpi(
        PMPI_Pack(call.data, call.count, call.type, packed.data(), static_cast<int>(bytes), &done, call.comm),
        "MPI_Pack");
  reducer.broadcast(std::span(packed), call.root);
  if (!is_root)
    core::check_mpi(
        PMPI_Unpack(packed.data(), static_cast<int>(bytes), &done, call.data, call.count, call.type, call.comm),
        "MPI_Unpack");
}

int broadcast(const Broadcast& call, decltype(PMPI_Bcast)* of_mpi) {
  // MPI lets the root of a short broadcast go on without waiting for the others, which ours on a node does not.
  constexpr std::size_t kLeastBytes = std::size_t{32} << 10;
  const auto theirs = [&] { return of_mpi(call.data, call.count, call.type, call.root, call.comm); };
  const std::size_t bytes = bytes_of(call.count, call.type);
  if (bytes < kLeastBytes || bytes > INT_MAX) return theirs();
  return intercept(call.comm, theirs, [&](Dispatcher& dispatcher) {
    if (static_cast<std::size_t>(call.root) >= dispatcher.ranks()) return theirs(); // for its error
    return dispatcher.run(
        {Collective::broadcast}, bytes, [&](AllReducer& reducer) { broadcast_by(reducer, call, bytes); }, theirs);
  });
}

} // namespace
} // namespace collectives::drop_in

using collectives::Collective;
using namespace collectives::drop_in;

extern "C" {

int PMPI_Init(int* argc, char*** argv) {
  return start_after(next_definition<decltype(PMPI_Init)>("PMPI_Init")(argc, argv));
}

int PMPI_Init_thread(int* argc, char*** argv, int required, int* provided) {
  return start_after(next_definition<decltype(PMPI_Init_thread)>("PMPI_Init_thread")(argc, argv, required, provided));
}

int PMPI_Allreduce(const void* input, void* output, int count, MPI_Datatype type, MPI_Op op, MPI_Comm comm) {
  static const auto of_mpi = next_definition<decltype(PMPI_Allreduce)>("PMPI_Allreduce");
  return reduce(Collective::all_reduce, {input, output, count, type, op, comm}, of_mpi);
}

int PMPI_Reduce_scatter_block(const void* input, void* output, int count, MPI_Datatype type, MPI_Op op, MPI_Comm comm) {
  static const auto of_mpi = next_definition<decltype(PMPI_Reduce_scatter_block)>("PMPI_Reduce_scatter_block");
  return reduce(Collective::reduce_scatter, {input, output, count, type, op, comm}, of_mpi);
}

int PMPI_Allgather(const void* input, int input_count, MPI_Datatype input_type, void* output, int count,
                   MPI_Datatype type, MPI_Comm comm) {
  static const auto of_mpi = next_definition<decltype(PMPI_Allgather)>("PMPI_Allgather");
  return gather({input, input_count, input_type, output, count, type, comm}, of_mpi);
}

int PMPI_Bcast(void* data, int count, MPI_Datatype type, int root, MPI_Comm comm) {
  static const auto of_mpi = next_definition<decltype(PMPI_Bcast)>("PMPI_Bcast");
  return broadcast({data, count, type, root, comm}, of_mpi);
}

[[gnu::alias("PMPI_Init")]] decltype(PMPI_Init) MPI_Init;
[[gnu::alias("PMPI_Init_thread")]] decltype(PMPI_Init_thread) MPI_Init_thread;
[[gnu::alias("PMPI_Allreduce")]] decltype(PMPI_Allreduce) MPI_Allreduce;
[[gnu::alias("PMPI_Reduce_scatter_block")]] decltype(PMPI_Reduce_scatter_block) MPI_Reduce_scatter_block;
[[gnu::alias("PMPI_Allgather")]] decltype(PMPI_Allgather) MPI_Allgather;
[[gnu::alias("PMPI_Bcast")]] decltype(PMPI_Bcast) MPI_Bcast;
}
