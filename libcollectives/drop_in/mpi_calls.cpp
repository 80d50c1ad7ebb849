#include "mpi_calls.hpp"

#include <cstdint>
#include <cstring>
#include <span>
#include <vector>

namespace collectives::drop_in {
namespace {

void pack(const void* data, int count, MPI_Datatype type, std::span<std::byte> packed, MPI_Comm comm) {
  int done = 0;
  core::check_mpi(PMPI_Pack(data, count, type, packed.data(), static_cast<int>(packed.size()), &done, comm),
                  "MPI_Pack");
}

void unpack(std::span<const std::byte> packed, void* data, int count, MPI_Datatype type, MPI_Comm comm) {
  int done = 0;
  core::check_mpi(PMPI_Unpack(packed.data(), static_cast<int>(packed.size()), &done, data, count, type, comm),
                  "MPI_Unpack");
}

/// Whether the input overlaps the output elsewhere than in its own place. The standard forbids it; Open MPI accepts it.
bool is_aliased(const Gathering& call, std::size_t chunk, const AllReducer& reducer) {
  const auto input = reinterpret_cast<std::uintptr_t>(call.input),
             output = reinterpret_cast<std::uintptr_t>(call.output);
  return input != output + chunk * static_cast<std::size_t>(reducer.rank()) && output < input + chunk &&
         input < output + chunk * static_cast<std::size_t>(reducer.size());
}

} // namespace

void all_reduce_by(AllReducer& reducer, const Reduction& call, const Kernel& kernel) {
  const void* const input = call.input == MPI_IN_PLACE ? call.output : call.input;
  const std::size_t count = static_cast<std::size_t>(call.count) * kernel.elements;
  if (kernel.logic == Logic::none)
    reducer.all_reduce_erased(input, call.output, count, kernel.type, kernel.operation);
  else
    reducer.all_reduce_erased(input, call.output, count, element_bytes(kernel.type), function_of(kernel));
}

/// In place MPI wants the result at the beginning of the vector, and the reducer in the place of its addends.
void reduce_scatter_by(AllReducer& reducer, const Reduction& call, const Kernel& kernel) {
  const bool in_place = call.input == MPI_IN_PLACE || call.input == call.output;
  const std::size_t results = static_cast<std::size_t>(call.count) * kernel.elements;
  const std::size_t count = results * static_cast<std::size_t>(reducer.size()), element = element_bytes(kernel.type);
  const void* const input = in_place ? call.output : call.input;
  void* const output = static_cast<std::byte*>(call.output) +
                       (in_place ? results * element * static_cast<std::size_t>(reducer.rank()) : 0);
  if (kernel.logic == Logic::none)
    reducer.reduce_scatter_erased(input, output, count, kernel.type, kernel.operation);
  else
    reducer.reduce_scatter_erased(input, output, count, element, function_of(kernel));
  if (output != call.output) std::memcpy(call.output, output, results * element);
}

void all_gather_by(AllReducer& reducer, Gathering call) {
  const std::size_t chunk = bytes_of(call.count, call.type), bytes = chunk * static_cast<std::size_t>(reducer.size());
  if (call.input == MPI_IN_PLACE) {
    MPI_Aint lower_bound = 0, extent = 0;
    PMPI_Type_get_extent(call.type, &lower_bound, &extent);
    call.input = static_cast<const std::byte*>(call.output) + extent * call.count * reducer.rank();
    call.input_count = call.count;
    call.input_type = call.type;
  }
  const bool packs = !is_plain(call.input_type) || is_aliased(call, chunk, reducer);
  std::vector<std::byte> mine(packs ? chunk : 0), all(is_plain(call.type) ? 0 : bytes);
  if (!mine.empty()) pack(call.input, call.input_count, call.input_type, mine, call.comm);
  reducer.all_gather_erased(mine.empty() ? call.input : mine.data(), all.empty() ? call.output : all.data(), bytes, 1);
  if (!all.empty()) unpack(all, call.output, call.count * reducer.size(), call.type, call.comm);
}

void broadcast_by(AllReducer& reducer, const Broadcast& call) {
  const std::size_t bytes = bytes_of(call.count, call.type);
  if (is_plain(call.type)) return reducer.broadcast_erased(call.data, bytes, 1, call.root);
  std::vector<std::byte> packed(bytes);
  if (reducer.rank() == call.root) pack(call.data, call.count, call.type, packed, call.comm);
  reducer.broadcast(std::span(packed), call.root);
  if (reducer.rank() != call.root) unpack(packed, call.data, call.count, call.type, call.comm);
}

} // namespace collectives::drop_in
