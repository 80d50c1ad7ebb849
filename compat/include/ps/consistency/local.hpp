// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "ps/consistency/strategy.hpp"
#include "ps/consistency/sync.hpp"
#include "ps/detail/named_strategy.hpp"

SUPERSTEP_DEPRECATED_HEADER("ps/consistency/strategy.hpp")

namespace ps {

/// The strategy `local`; use make_strategy().
template <class T>
class Local : public detail::NamedStrategy<T> {
 public:
  /// Collective.
  explicit Local(const TrainingSite<T>& site) : detail::NamedStrategy<T>(site, "local") {}
};

} // namespace ps
