// What defaults are fitted to, and what a constant prediction achieves.
#pragma once

#include <cstdint>
#include <vector>

#include "core/mpi/communicator.hpp"
#include "ps/detail/data/dataset.hpp"

namespace ps {

/// Of the rows of all workers, with the same bits on any number of ranks.
struct DataSummary {
  std::vector<std::uint64_t> class_rows; ///< rows of each class; empty for a regression
  std::vector<double> class_weights;     ///< the sum of their weights
  double mean = 0,                       ///< of the targets of a regression, weighted
      variance = 0;                      ///< around that
  double row_squares = 0;                ///< the mean sum of a row's squared features

  /// The share of each class. One without rows gets half a row. Local.
  [[nodiscard]] std::vector<double> class_shares() const;
  /// The mean loss on the rows of `other`, if their prediction is the mean or the shares of these rows. Local.
  [[nodiscard]] double constant_loss(const DataSummary& other) const;
};

/// One pass over the rows. Collective.
template <class T>
[[nodiscard]] DataSummary summarise(const core::Communicator& comm, const Dataset<T>& data);

} // namespace ps
