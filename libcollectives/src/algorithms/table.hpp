// What an algorithm works on, and what the library knows of it. Every algorithm is a file of this directory and a line
// of table.cpp; docs/internals/adding_an_all_reduce.md shows how to add one.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <string_view>
#include <vector>

#include "call.hpp"
#include "messages.hpp"

namespace collectives::detail {

/// `count` elements that every rank has; the result goes to `output`, which may be `input`. An algorithm that has
/// halves can be asked for one. Without `gathers`, output has room for this rank's chunk only; without `reduces`, input
/// is this rank's chunk. A broadcast works on the output; the count of an all-to-all is a multiple of the ranks.
struct Vector {
  const std::byte* input = nullptr;
  std::byte* output = nullptr;
  std::size_t count = 0;
  bool reduces = true;
  bool gathers = true;
  int root = 0; ///< of a broadcast
};

/// A row of the table.
struct AlgorithmRow {
  /// Makes the coroutine that does one call on the ranks of `group`, which outlives it. A single rank is left to
  /// all_to_all.
  using Start = Task (*)(Call& call, const Group& group, Vector vector);

  std::string_view name; ///< as options and tuning tables write it
  Start start = nullptr; ///< an all-reduce, or one of its halves
  AlgorithmTraits traits = {};
  Start broadcast = nullptr, all_to_all = nullptr; ///< null where the algorithm has none

  /// Null where the algorithm has no way of its own.
  [[nodiscard]] Start start_of(Collective collective) const noexcept {
    if (collective == Collective::all_reduce) return start;
    if (collective == Collective::broadcast) return broadcast;
    if (collective == Collective::all_to_all) return all_to_all;
    return traits.has_halves ? start : nullptr;
  }
};

/// All rows, that of `automatic` first. They are made on first use. Local.
[[nodiscard]] const std::vector<AlgorithmRow>& algorithm_table();
/// The row of an algorithm. Every call asks for it, so it is found without calling a function. Local.
[[nodiscard]] inline const AlgorithmRow& row_of(Algorithm algorithm) {
  static const AlgorithmRow* const rows = algorithm_table().data();
  return rows[algorithm.number()];
}

// What several algorithms need.

/// The rank at that place of a ring: -1 is the last one.
[[nodiscard]] inline int wrapped(int rank, int size) noexcept {
  return ((rank % size) + size) % size;
}

/// Copies unless it is the same memory.
inline void copy_bytes(std::byte* to, const std::byte* from, std::size_t bytes) noexcept {
  if (to != from && bytes > 0) std::memcpy(to, from, bytes);
}

/// Elements of a segment, at least one.
[[nodiscard]] inline std::size_t segment_elements(const Call& call, std::size_t longest) noexcept {
  const std::size_t most = std::max<std::size_t>(1, call.segment_bytes / call.reduction.element_bytes());
  return std::max<std::size_t>(1, std::min(most, longest));
}

} // namespace collectives::detail
