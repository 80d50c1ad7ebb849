// Eviction of silent workers, by the first server. The workers with the smallest clock wait for no other. If that clock
// stands still for too long while others are ahead, they leave the clock set, and the others go on. An evicted worker
// that turns up again skips the rounds that it has missed, pulls the current parameters, and counts again.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include <fmt/format.h>

#include "core/detail/clock.hpp"
#include "core/run/log.hpp"
#include "ps/detail/strategies/training/measurements.hpp"
#include "strategies/consistency/worker_clocks.hpp"

namespace ps {

/// For one call of Strategy::train().
class Evictor {
 public:
  explicit Evictor(double limit_seconds) : limit_(limit_seconds) {}

  /// To be called often. Returns the number of workers that are outside the clock set. Local.
  std::size_t look(WorkerClocks& clocks, Measurements& measured) {
    const auto members = clocks.members();
    const auto [slowest, fastest] = std::ranges::minmax(members, {}, &WorkerClocks::Member::clock);
    if (slowest.clock != smallest_ || slowest.clock == fastest.clock) standing_still_.lap();
    smallest_ = slowest.clock;
    if (const double seconds = standing_still_.seconds(); seconds > limit_ && smallest_ < fastest.clock) {
      for (const auto& [worker, clock] : members) {
        if (clock != smallest_) continue;
        clocks.evict(worker);
        ++measured.evictions;
        core::log_warning(
            fmt::format("warning: worker {} is evicted: {:.1f} s late in round {}", worker, seconds, clock));
      }
    }
    return clocks.workers() - members.size();
  }

 private:
  double limit_;
  std::int64_t smallest_ = -1;
  core::Stopwatch standing_still_;
};

} // namespace ps
