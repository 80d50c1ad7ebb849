// Sums of doubles over several ranks that are rounded once, for so many sums that a core::ExactSum for each would be too
// large to send. A rank sends a few doubles whose exact sum is that of its own addends. Both functions are local.
#pragma once

#include <cmath>
#include <cstddef>
#include <span>
#include <vector>

#include "core/detail/exact_sum.hpp"

namespace pregel::detail {

/// Replaces `addends` by doubles with the same exact sum: one or two if their magnitudes are alike, and never none.
inline void reduce_to_exact_terms(std::vector<double>& addends) {
  constexpr std::size_t kFewTerms = 3;
  if (addends.size() <= kFewTerms) return;
  core::ExactSum rest;
  for (const double addend : addends) rest.add(addend);
  double term = rest.value();
  if (!std::isfinite(term)) return; // the addends of other ranks may bring the sum back into range
  addends.clear();
  do {
    addends.push_back(term);
    rest.add(-term);
    term = rest.value();
  } while (term != 0);
}

/// Of at least one term.
[[nodiscard]] inline double rounded_sum(std::span<const double> terms) {
  if (terms.size() <= 2) return terms.front() + (terms.size() == 2 ? terms.back() : 0.0) + 0.0; // -0 becomes 0
  core::ExactSum sum;
  for (const double term : terms) sum.add(term);
  return sum.value();
}

} // namespace pregel::detail
