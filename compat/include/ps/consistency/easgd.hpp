// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "ps/consistency/strategy.hpp"
#include "ps/detail/named_strategy.hpp"
#include "ps/table/clock_table.hpp"
#include "ps/table/dense_table.hpp"
#include "ps/training/training_spectator.hpp"

SUPERSTEP_DEPRECATED_HEADER("ps/consistency/strategy.hpp")

namespace ps {

/// The strategy `easgd`; use make_strategy().
template <class T>
class Easgd : public detail::NamedStrategy<T> {
 public:
  /// Collective.
  explicit Easgd(const TrainingSite<T>& site) : detail::NamedStrategy<T>(site, "easgd") {}
};

} // namespace ps
