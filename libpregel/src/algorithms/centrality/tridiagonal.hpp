// The largest eigenvalue of a symmetric tridiagonal matrix, by bisection, and its eigenvector, by inverse iteration. Both
// cost time in proportion to the size and have the same bits on all ranks.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <span>
#include <vector>

#include "pregel/error.hpp"

namespace pregel {

struct Eigenpair {
  double value;
  std::vector<double> vector; ///< of length 1
};

/// The relative residual at which Lanczos' method has told apart eigenvalues that differ by `tolerance`. A uniform start may
/// hold as little as 1/sqrt(n) of the leading vector, and a neighbouring eigenvalue shows in the residual with that factor.
[[nodiscard]] inline double residual_for(double tolerance, std::uint64_t vertices, double rounding = 1e-14) {
  return std::max(tolerance / std::sqrt(static_cast<double>(vertices)), rounding);
}

/// `entries` has for each row the entry on the diagonal and the one to its right, which is positive. Local.
[[nodiscard]] inline Eigenpair largest_eigenpair(std::span<const double> entries) {
  const std::size_t size = entries.size() / 2;
  if (size == 0) throw GraphError("a matrix without rows has no eigenvalue");
  const auto beside = [&](std::size_t row) { return entries[2 * row + 1]; };
  std::vector<double> pivots(size);
  const auto is_above = [&](double shift) { // factorises shift - matrix
    for (std::size_t i = 0; i < size; ++i) {
      pivots[i] = shift - entries[2 * i] - (i == 0 ? 0 : beside(i - 1) * beside(i - 1) / pivots[i - 1]);
      if (!(pivots[i] > 0)) return false;
    }
    return true;
  };
  double low = 0, high = 1e-100;
  for (const double entry : entries) high = std::max(high, 4 * std::abs(entry));
  for (int halvings = 0; halvings < 54; ++halvings) (is_above((low + high) / 2) ? high : low) = (low + high) / 2;
  is_above(high * (1 + 1e-15));

  std::vector<double> x(size, 1.0);
  for (int iteration = 0; iteration < 3; ++iteration) {
    for (std::size_t i = 1; i < size; ++i) x[i] += x[i - 1] * beside(i - 1) / pivots[i - 1];
    double squares = 0;
    for (std::size_t i = size; i-- > 0;) {
      x[i] = (x[i] + (i + 1 < size ? beside(i) * x[i + 1] : 0)) / pivots[i];
      squares += x[i] * x[i];
    }
    for (double& entry : x) entry /= std::sqrt(squares);
  }
  return {high, std::move(x)};
}

} // namespace pregel
