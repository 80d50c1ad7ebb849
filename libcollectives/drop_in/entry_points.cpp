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

/// The arguments of MPI_Allreduce and MPI_Reduce_scatter_block.
struct Reduction {
  const void* input;
  void* output;
  int count;
  MPI_Datatype type;
  MPI_Op op;
  MPI_Comm comm;
};

int reduce(Collective collective, const Reduction& call, decltype(PMPI_Allreduce)* of_mpi) {
  const auto theirs = [&] { return of_mpi(call.input, call.output, call.count, call.type, call.op, call.comm); };
  const std::optional<ElementType> type = element_type_for(call.type);
  const std::optional<Operation> operation = type ? operation_for(call.op, *type) : std::nullopt;
  if (!operation || call.count <= 0) return theirs();
  return intercept(call.comm, theirs, [&](Dispatcher& dispatcher) {
    const bool scatters = collective == Collective::reduce_scatter, in_place = call.input == MPI_IN_PLACE;
    const auto results = static_cast<std::size_t>(call.count);
    const std::size_t count = results * (scatters ? dispatcher.ranks() : 1);
    const auto ours = [&](AllReducer& reducer) {
      if (!scatters)
        return reducer.all_reduce_erased(in_place ? call.output : call.input, call.output, count, *type, operation);
      if (!in_place) return reducer.reduce_scatter_erased(call.input, call.output, count, *type, operation);
      std::vector<std::byte> chunk(results * element_bytes(*type));
      reducer.reduce_scatter_erased(call.output, chunk.data(), count, *type, operation);
      std::memcpy(call.output, chunk.data(), chunk.size());
    };
    return dispatcher.run({collective, *type, *operation}, count * element_bytes(*type), ours, theirs);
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

bool is_plain(MPI_Datatype type) {
  return type == MPI_BYTE || type == MPI_CHAR || element_type_for(type);
}

void gather_by(AllReducer& reducer, Gathering call, std::size_t bytes) {
  if (call.input == MPI_IN_PLACE) {
    MPI_Aint lower_bound = 0, extent = 0;
    PMPI_Type_get_extent(call.type, &lower_bound, &extent);
    call.input = static_cast<const std::byte*>(call.output) + extent * call.count * reducer.rank();
    call.input_count = call.count;
    call.input_type = call.type;
  } else if (is_plain(call.input_type) && is_plain(call.type)) {
    return reducer.all_gather_erased(call.input, call.output, bytes, 1);
  }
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
  int type_bytes = 0;
  if (call.count <= 0 || PMPI_Type_size(call.type, &type_bytes) != MPI_SUCCESS || type_bytes <= 0) return theirs();
  return intercept(call.comm, theirs, [&](Dispatcher& dispatcher) {
    const std::size_t bytes =
        dispatcher.ranks() * static_cast<std::size_t>(call.count) * static_cast<std::size_t>(type_bytes);
    if (bytes > INT_MAX) return theirs();
    return dispatcher.run(
        {Collective::all_gather}, bytes, [&](AllReducer& reducer) { gather_by(reducer, call, bytes); }, theirs);
  });
}

} // namespace
} // namespace collectives::drop_in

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

[[gnu::alias("PMPI_Init")]] decltype(PMPI_Init) MPI_Init;
[[gnu::alias("PMPI_Init_thread")]] decltype(PMPI_Init_thread) MPI_Init_thread;
[[gnu::alias("PMPI_Allreduce")]] decltype(PMPI_Allreduce) MPI_Allreduce;
[[gnu::alias("PMPI_Reduce_scatter_block")]] decltype(PMPI_Reduce_scatter_block) MPI_Reduce_scatter_block;
[[gnu::alias("PMPI_Allgather")]] decltype(PMPI_Allgather) MPI_Allgather;
}
