// What hubs add to the memory of an algorithm.
#pragma once

#include <algorithm>
#include <cmath>

#include "pregel/detail/engine/program/algorithm.hpp"

namespace pregel::detail {

/// The most arcs in as many rows as the rank has threads: a bound for buffers in which each thread holds one row. Local.
[[nodiscard]] inline double arcs_of_longest_rows(const GraphShare& share) {
  const double others = share.threads - 1;
  const double squares = std::max(0.0, share.squared_rows - share.longest_row * share.longest_row);
  return std::min(share.arcs, share.longest_row + std::min(others * share.longest_row, std::sqrt(others * squares)));
}

/// The same for buffers that hold each neighbour once. Local.
[[nodiscard]] inline double neighbours_in_longest_rows(const GraphShare& share) {
  return std::min(arcs_of_longest_rows(share), share.threads * share.slots);
}

} // namespace pregel::detail
