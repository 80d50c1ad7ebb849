// An observer that needs the aggregates of each superstep, where RunReport has only the latest value of each.
#pragma once

#include "pregel/detail/engine/services/run_observer.hpp"
#include "pregel/engine/aggregators.hpp"

namespace pregel::detail {

class AggregatesObserver : public RunObserver {
 public:
  /// Called before superstep_done(), in runs with barriers.
  virtual void aggregates_reduced(const AggregatorBoard& board) = 0;
};

} // namespace pregel::detail
