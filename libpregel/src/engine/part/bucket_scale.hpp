// Turns a program's priorities into buckets. Their width follows the steps that the priority takes along edges, which are
// sampled while the program runs:
//
//   steps as in shortest paths             delta-stepping's width for the typical step
//   many steps of 0, as in widest paths    narrow buckets, since an improvement runs on for long within its own
//   none above 0, as for labels            buckets that grow with the distance from the lowest priority
#pragma once

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdint>

namespace pregel {

/// All members of both are local.
struct PrioritySteps {
  std::int64_t level = 0, rising = 0; ///< counts
  std::int64_t logarithms = 0;        ///< of the rising ones, in sixteenths

  void add(double step) {
    if (step == 0) ++level;
    if (!(step > 0 && std::isfinite(step))) return;
    ++rising;
    logarithms += static_cast<std::int64_t>(std::bit_cast<std::uint64_t>(step) >> 48U);
  }
  /// Buckets for each unit of priority; 0 if no step has risen. `per_step`: as for shortest paths.
  [[nodiscard]] double density(double per_step) const {
    constexpr double kPerStepOfBottlenecks = 64;
    if (rising == 0) return 0;
    const auto typical = std::bit_cast<double>(static_cast<std::uint64_t>(logarithms / rising) << 48U);
    return (4 * level > rising ? kPerStepOfBottlenecks : per_step) / typical;
  }
};

struct BucketScale {
  static constexpr std::uint64_t kFirstBucket = 2; // smaller numbers are signals

  double origin = 0;  ///< the priority at which the first bucket begins
  double density = 0; ///< of the buckets there
  bool grows = true;

  [[nodiscard]] std::uint64_t bucket_of(double priority) const {
    const double place = std::min(0x1p62, std::max(0.0, (priority - origin) * density)); // 0 for NaN
    if (grows)
      return kFirstBucket + ((std::bit_cast<std::uint64_t>(1 + place) - std::bit_cast<std::uint64_t>(1.0)) >> 48U);
    return kFirstBucket + static_cast<std::uint64_t>(static_cast<std::int64_t>(place));
  }
};

} // namespace pregel
