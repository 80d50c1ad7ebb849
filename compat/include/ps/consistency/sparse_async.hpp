// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "ps/consistency/strategy.hpp"
#include "ps/detail/named_strategy.hpp"
#include "ps/models/compact_linear.hpp"
#include "ps/table/clock_table.hpp"
#include "ps/table/sparse_table.hpp"
#include "ps/training/training_spectator.hpp"

SUPERSTEP_DEPRECATED_HEADER("ps/consistency/strategy.hpp")

namespace ps {

/// The strategy `async` on a sparse table; use make_strategy().
template <class T>
class SparseAsync : public detail::NamedStrategy<T> {
 public:
  /// Collective.
  explicit SparseAsync(const TrainingSite<T>& site) : detail::NamedStrategy<T>(site, "async", true) {}
};

} // namespace ps
