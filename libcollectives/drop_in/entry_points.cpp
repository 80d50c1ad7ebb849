// libsuperstep_allreduce.so: the MPI functions that it replaces when it is preloaded (docs/reference/drop_in.md).
//
// Each is defined under its PMPI name too, because that is what the Fortran bindings call. MPI's own is the next
// definition in the dynamic linker's order.
#include <climits>
#include <exception>

#include <dlfcn.h>
#include <fmt/format.h>
#include <unwind.h>

#include "dispatcher.hpp"
#include "mpi_calls.hpp"
#include "predefined.hpp"
#include "rank_order.hpp"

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

/// The private copy of libgcc fills its tables when it first unwinds. Until then it aborts if an exception of the
/// program, as from its handler of MPI's errors, passes through this library.
void initialize_unwinder() {
  _Unwind_Backtrace([](_Unwind_Context*, void*) { return _URC_END_OF_STACK; }, nullptr);
}

int start_after(int code_of_init) {
  initialize_unwinder();
  try {
    if (code_of_init == MPI_SUCCESS) Dispatcher::start();
    return code_of_init;
  } catch (const std::exception& error) {
    return report_error(MPI_COMM_WORLD, error);
  }
}

/// The arguments that decide who carries out a call.
struct Signature {
  MPI_Comm comm{};
  int count = 0;
  MPI_Datatype type{};
  MPI_Op op{};
  friend bool operator==(const Signature&, const Signature&) = default;
};

/// A thread's latest call of one function of MPI, so that an equal call reaches MPI by a few comparisons and a jump.
/// The whole way takes 45 ns on a Xeon of 2 GHz, which is 6 % of MPI's shortest all-reduce there.
template <class Function>
class LatestCall {
 public:
  /// True where the call is MPI's, and has been counted.
  [[nodiscard]] bool repeats(const Signature& call) const noexcept {
    return call == signature_ && generation_ == generation && !InsideCall::now() &&
           (trial_ == nullptr || trial_->count_call_of_mpi());
  }
  /// `trial` is null where all such calls are MPI's. Types of the program are not kept: their handles are used again.
  void keep(const Signature& call, Trial* trial) {
    if (call.type == MPI_DATATYPE_NULL || (call != signature_ && !is_plain(call.type))) return;
    signature_ = call;
    generation_ = generation;
    trial_ = trial;
  }

  Function* of_mpi = nullptr; ///< set before a call is kept

 private:
  Signature signature_;
  std::uint64_t generation_ = 0;
  Trial* trial_ = nullptr;
};
constinit thread_local LatestCall<decltype(PMPI_Allreduce)> latest_all_reduce, latest_reduce_scatter;
constinit thread_local LatestCall<decltype(PMPI_Allgather)> latest_all_gather;
constinit thread_local LatestCall<decltype(PMPI_Bcast)> latest_broadcast;

/// Has the call carried out by ours(reducer) or theirs(). bytes_for(ranks) are those of the whole vector; 0 leaves it to
/// MPI.
template <class Latest, class Bytes, class Ours, class Theirs>
int dispatch(Latest& latest, const Signature& call, const CallKind& kind, Buffers buffers, Bytes&& bytes_for,
             Ours&& ours, Theirs&& theirs) {
  if (InsideCall::now()) return theirs();
  try {
    Dispatcher* const dispatcher = Dispatcher::of(call.comm);
    const std::size_t bytes = dispatcher != nullptr ? bytes_for(dispatcher->ranks()) : 0;
    const Rule rule = bytes == 0 ? Rule::mpi : dispatcher->rule_for(kind.kernel, bytes);
    if (rule == Rule::mpi) {
      latest.keep(call, nullptr);
      return theirs();
    }
    const int code = dispatcher->run(kind, rule, bytes, buffers, ours, theirs);
    if (Trial* const trial = dispatcher->latest_trial(); trial != nullptr && !trial->ours_won())
      latest.keep(call, trial);
    return code;
  } catch (const std::exception& error) {
    return report_error(call.comm, error);
  }
}

int reduce(Collective collective, LatestCall<decltype(PMPI_Allreduce)>& latest, const Reduction& call) {
  const std::optional<Kernel> kernel = call.count > 0 ? kernel_for(call.type, call.op) : std::nullopt;
  const auto theirs = [&] { return latest.of_mpi(call.input, call.output, call.count, call.type, call.op, call.comm); };
  if (!kernel) return theirs();
  const bool scatters = collective == Collective::reduce_scatter;
  const std::size_t results = static_cast<std::size_t>(call.count) * kernel->elements * element_bytes(kernel->type);
  return dispatch(
      latest, {call.comm, call.count, call.type, call.op}, {collective, *kernel}, {call.input, call.output},
      [&](std::size_t ranks) { return results * (scatters ? ranks : 1); },
      [&](AllReducer* reducer) {
        if (reducer != nullptr) return (scatters ? reduce_scatter_by : all_reduce_by)(*reducer, call, *kernel);
        (scatters ? reduce_scatter_in_rank_order : all_reduce_in_rank_order)(call, *kernel);
      },
      theirs);
}

// Out of line, so that the functions that come here need no stack when they repeat a call.

[[gnu::noinline]] int all_reduce(const void* input, void* output, int count, MPI_Datatype type, MPI_Op op,
                                 MPI_Comm comm) {
  static const auto of_mpi = next_definition<decltype(PMPI_Allreduce)>("PMPI_Allreduce");
  latest_all_reduce.of_mpi = of_mpi;
  return reduce(Collective::all_reduce, latest_all_reduce, {input, output, count, type, op, comm});
}

[[gnu::noinline]] int reduce_scatter(const void* input, void* output, int count, MPI_Datatype type, MPI_Op op,
                                     MPI_Comm comm) {
  static const auto of_mpi = next_definition<decltype(PMPI_Reduce_scatter_block)>("PMPI_Reduce_scatter_block");
  latest_reduce_scatter.of_mpi = of_mpi;
  return reduce(Collective::reduce_scatter, latest_reduce_scatter, {input, output, count, type, op, comm});
}

[[gnu::noinline]] int all_gather(const void* input, int input_count, MPI_Datatype input_type, void* output, int count,
                                 MPI_Datatype type, MPI_Comm comm) {
  static const auto of_mpi = next_definition<decltype(PMPI_Allgather)>("PMPI_Allgather");
  latest_all_gather.of_mpi = of_mpi;
  const std::size_t chunk = bytes_of(count, type);
  return dispatch(
      latest_all_gather, {comm, count, type}, {Collective::all_gather}, {input, output},
      [&](std::size_t ranks) { return chunk <= INT_MAX && chunk * ranks <= INT_MAX ? chunk * ranks : 0; },
      [&](AllReducer* reducer) {
        all_gather_by(*reducer, {input, input_count, input_type, output, count, type, comm});
      },
      [&] { return of_mpi(input, input_count, input_type, output, count, type, comm); });
}

[[gnu::noinline]] int broadcast(void* data, int count, MPI_Datatype type, int root, MPI_Comm comm) {
  // MPI lets the root of a short broadcast go on without waiting for the others, which ours on a node does not.
  constexpr std::size_t kLeastBytes = std::size_t{32} << 10;
  static const auto of_mpi = next_definition<decltype(PMPI_Bcast)>("PMPI_Bcast");
  latest_broadcast.of_mpi = of_mpi;
  const std::size_t bytes = bytes_of(count, type);
  return dispatch(
      latest_broadcast, {comm, count, type}, {Collective::broadcast}, {MPI_IN_PLACE, data},
      [&](std::size_t) { return bytes >= kLeastBytes && bytes <= INT_MAX ? bytes : 0; },
      [&](AllReducer* reducer) {
        broadcast_by(*reducer, {data, count, type, root, comm});
      },
      [&] { return of_mpi(data, count, type, root, comm); });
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
  const auto next = latest_all_reduce.repeats({comm, count, type, op}) ? latest_all_reduce.of_mpi : all_reduce;
  return next(input, output, count, type, op, comm);
}

int PMPI_Reduce_scatter_block(const void* input, void* output, int count, MPI_Datatype type, MPI_Op op, MPI_Comm comm) {
  const auto next =
      latest_reduce_scatter.repeats({comm, count, type, op}) ? latest_reduce_scatter.of_mpi : reduce_scatter;
  return next(input, output, count, type, op, comm);
}

int PMPI_Allgather(const void* input, int input_count, MPI_Datatype input_type, void* output, int count,
                   MPI_Datatype type, MPI_Comm comm) {
  const auto next = latest_all_gather.repeats({comm, count, type}) ? latest_all_gather.of_mpi : all_gather;
  return next(input, input_count, input_type, output, count, type, comm);
}

int PMPI_Bcast(void* data, int count, MPI_Datatype type, int root, MPI_Comm comm) {
  const auto next = latest_broadcast.repeats({comm, count, type}) ? latest_broadcast.of_mpi : broadcast;
  return next(data, count, type, root, comm);
}

[[gnu::alias("PMPI_Init")]] decltype(PMPI_Init) MPI_Init;
[[gnu::alias("PMPI_Init_thread")]] decltype(PMPI_Init_thread) MPI_Init_thread;
[[gnu::alias("PMPI_Allreduce")]] decltype(PMPI_Allreduce) MPI_Allreduce;
[[gnu::alias("PMPI_Reduce_scatter_block")]] decltype(PMPI_Reduce_scatter_block) MPI_Reduce_scatter_block;
[[gnu::alias("PMPI_Allgather")]] decltype(PMPI_Allgather) MPI_Allgather;
[[gnu::alias("PMPI_Bcast")]] decltype(PMPI_Bcast) MPI_Bcast;
}
