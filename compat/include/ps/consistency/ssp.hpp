// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "ps/consistency/async.hpp"
#include "ps/consistency/strategy.hpp"
#include "ps/detail/named_strategy.hpp"

SUPERSTEP_DEPRECATED_HEADER("ps/consistency/strategy.hpp")

namespace ps {

/// The strategy `ssp`; use make_strategy().
template <class T>
class Ssp : public detail::NamedStrategy<T> {
 public:
  /// Collective.
  explicit Ssp(const TrainingSite<T>& site) : detail::NamedStrategy<T>(site, "ssp") {}
};

} // namespace ps
