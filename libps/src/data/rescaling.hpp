// What is done to the numbers of a table once all its rows have been seen.
#pragma once

#include <cstddef>
#include <vector>

#include "ps/data/examples.hpp"

namespace ps {

struct Rescaling {
  std::vector<double> centres, factors; ///< by key, for the small keys of sparse rows
  double weight_factor = 1;

  /// To the rows from `first` on. Local.
  template <class T>
  void apply(Examples<T>& rows, std::size_t first) const {
    for (std::size_t r = first; r < rows.weights.size(); ++r) rows.weights[r] *= static_cast<T>(weight_factor);
    for (std::size_t e = centres.empty() ? rows.keys.size() : rows.row_begin[first]; e < rows.keys.size(); ++e) {
      const std::size_t key = rows.keys[e];
      if (key < centres.size()) rows.values[e] = static_cast<T>((rows.values[e] - centres[key]) * factors[key]);
    }
  }
};

} // namespace ps
