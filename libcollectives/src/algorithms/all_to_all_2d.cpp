// All-to-all in two dimensions: the ranks form a grid that is as square as their number allows. A reduce-scatter within
// each row and one within each column, then all-gathers in reverse, each of them one step in which a rank sends to all
// others of its row or column: recursive halving and doubling with a radix of about the root of m (Peterka et al., "A
// configurable algorithm for parallel image-compositing applications", SC 2009, radix-k).
//
// Cost for n bytes and m = r c ranks: 4 steps with 2 (r + c - 2) messages in all, 2 (m-1)/m n beta + (m-1)/m n gamma. For
// vectors of middle length: nothing is cut into segments, and the scratch memory is n bytes.
#include "parts.hpp"

namespace collectives::detail {
namespace {

/// This rank's row or column, and the elements that its ranks divide among them.
struct GridLine {
  int size, stride; ///< of its ranks in the group
  int rank;         ///< this one's in the group
  Chunk elements;

  [[nodiscard]] int place(int distance) const noexcept { return wrapped(rank / stride % size + distance, size); }
  /// The rank so many places further.
  [[nodiscard]] int peer(int distance) const noexcept { return rank + (place(distance) - place(0)) * stride; }
  /// The elements of that rank.
  [[nodiscard]] Chunk chunk(int distance) const noexcept {
    const Chunk within = chunk_of(elements.count, size, place(distance));
    return {elements.first + within.first, within.count};
  }
};

/// Leaves the sum of this rank's chunk in `output`.
Task reduce_along(Call& call, const Group& group, GridLine line, const std::byte* input, std::byte* output) {
  const Chunk own = line.chunk(0);
  const std::size_t at = call.bytes(own.first), bytes = call.bytes(own.count);
  std::byte* const scratch = call.scratch.reserve(bytes * static_cast<std::size_t>(line.size));
  const auto addend = [&](int distance) { return scratch + bytes * static_cast<std::size_t>(distance); };
  Requests requests;
  for (int distance = 1; distance < line.size; ++distance)
    requests.receive(call, group, addend(distance), bytes, line.peer(-distance), kHalvingStream);
  for (int distance = 1; distance < line.size; ++distance) {
    const Chunk given = line.chunk(distance);
    requests.send(call, group, input + call.bytes(given.first), call.bytes(given.count), line.peer(distance),
                  kHalvingStream);
  }
  co_await until(call, requests);
  copy_bytes(output + at, input + at, bytes);
  for (int distance = 1; distance < line.size; ++distance)
    call.reduction.combine(output + at, output + at, addend(distance), own.count);
}

Task gather_along(Call& call, const Group& group, GridLine line, std::byte* output) {
  const Chunk own = line.chunk(0);
  Requests requests;
  for (int distance = 1; distance < line.size; ++distance) {
    const Chunk missing = line.chunk(-distance);
    requests.receive(call, group, output + call.bytes(missing.first), call.bytes(missing.count), line.peer(-distance),
                     kDoublingStream);
  }
  for (int distance = 1; distance < line.size; ++distance)
    requests.send(call, group, output + call.bytes(own.first), call.bytes(own.count), line.peer(distance),
                  kDoublingStream);
  co_await until(call, requests);
}

Task all_to_all_2d(Call& call, const Group& group, Vector vector) {
  return all_to_all_by_rows(call, group, vector, rows_of_grid(group.size));
}

} // namespace

int rows_of_grid(int ranks) noexcept {
  int rows = 1;
  for (int divisor = 2; divisor <= ranks / divisor; ++divisor)
    if (ranks % divisor == 0) rows = divisor;
  return rows;
}

Task all_to_all_by_rows(Call& call, const Group& group, Vector vector, int rows) {
  const GridLine row{group.size / rows, 1, group.rank, {0, vector.count}};
  const GridLine column{rows, row.size, group.rank, row.chunk(0)};
  co_await reduce_along(call, group, row, vector.input, vector.output);
  co_await reduce_along(call, group, column, vector.output, vector.output);
  call.reduction.finish(vector.output + call.bytes(column.chunk(0).first), column.chunk(0).count);
  co_await gather_along(call, group, column, vector.output);
  co_await gather_along(call, group, row, vector.output);
  call.steps += (row.size > 1 ? 2U : 0U) + (column.size > 1 ? 2U : 0U);
}

AlgorithmRow all_to_all_2d_algorithm() {
  return {.name = "all_to_all_2d", .start = all_to_all_2d};
}

} // namespace collectives::detail
