// The default tolerance of iterative algorithms.
#pragma once

#include <bit>
#include <cstdint>

namespace pregel {

/// A tolerance that the caller has not chosen. It is the next double after 1e-9: an algorithm can use it as it is, and
/// rank_tolerance() can tell it from an explicit 1e-9.
inline constexpr double kDefaultTolerance = std::bit_cast<double>(std::bit_cast<std::uint64_t>(1e-9) + 1);

/// The tolerance of PageRank and personalised PageRank on a graph of so many vertices: `tolerance`, or for
/// kDefaultTolerance the smaller of 1e-9 and a thousandth of the mean rank. Local.
[[nodiscard]] constexpr double rank_tolerance(double tolerance, std::uint64_t vertices) noexcept {
  if (tolerance != kDefaultTolerance) return tolerance;
  return vertices <= 1'000'000 ? 1e-9 : 1e-3 / static_cast<double>(vertices);
}

} // namespace pregel
