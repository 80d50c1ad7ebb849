// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "ps/consistency/lockstep_strategy.hpp"
#include "ps/consistency/strategy.hpp"
#include "ps/consistency/topology.hpp"
#include "ps/detail/named_strategy.hpp"
#include "ps/training/state_tables.hpp"

SUPERSTEP_DEPRECATED_HEADER("ps/consistency/strategy.hpp")

namespace ps {

/// The strategy `gossip`; use make_strategy().
template <class T>
class Gossip : public detail::NamedStrategy<T> {
 public:
  /// Collective.
  explicit Gossip(const TrainingSite<T>& site) : detail::NamedStrategy<T>(site, "gossip") {}
};

} // namespace ps
