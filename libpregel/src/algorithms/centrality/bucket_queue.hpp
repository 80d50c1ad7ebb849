// The open vertices of a search. A heap spends most of Dijkstra's time on branches that cannot be predicted, so near
// distances lie unsorted in buckets. A vertex may then be settled too early, and again later. Where that happens often, the
// bucket moves to the heap, which also has all that lies outside the buckets.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <functional>
#include <limits>
#include <queue>
#include <vector>

namespace pregel {

/// All members are local.
class BucketQueue {
 public:
  struct Entry {
    double distance;
    std::uint32_t slot;
    bool operator>(const Entry& other) const { return distance > other.distance; }
  };

  /// Of an empty queue. `width` is that of a bucket, and a normal number.
  void reset(double width) {
    width_ = width;
    per_width_ = 1 / width;
    base_ = first_ = 0;
  }

  void push(const Entry& entry) {
    const double place = place_of(entry);
    if (!(place >= first_ && place < kBuckets)) return heap_.push(entry);
    const auto bucket = static_cast<std::uint32_t>(place);
    buckets_[bucket].push_back(entry);
    filled_[bucket / 64] |= std::uint64_t{1} << (bucket % 64);
  }

  /// Calls take(entry), which may push, for the entries up to about `bound`. Returns the bound that the next one needs, or
  /// infinity if there is none.
  template <class Take>
  double drain(double bound, const Take& take) {
    for (;;) {
      const auto word = std::ranges::find_if(filled_, [](std::uint64_t bits) { return bits != 0; });
      if (!heap_.empty() && place_of(heap_.top()) < first_) {
        if (heap_.top().distance > bound) return heap_.top().distance;
        take(pop());
      } else if (word != filled_.end()) {
        const auto bucket = static_cast<std::uint32_t>(64 * (word - filled_.begin()) + std::countr_zero(*word));
        if (const double start = base_ + bucket * width_; start > bound) return start;
        drain_bucket(bucket, take);
      } else if (!heap_.empty()) {
        base_ = heap_.top().distance;
        first_ = 0;
        while (!heap_.empty() && place_of(heap_.top()) < kBuckets) push(pop());
      } else {
        return std::numeric_limits<double>::infinity();
      }
    }
  }

 private:
  static constexpr std::uint32_t kBuckets = 256;

  [[nodiscard]] double place_of(const Entry& entry) const { return (entry.distance - base_) * per_width_; }
  Entry pop() {
    const Entry top = heap_.top();
    heap_.pop();
    return top;
  }

  template <class Take>
  void drain_bucket(std::uint32_t bucket, const Take& take) {
    std::vector<Entry>& entries = buckets_[bucket];
    const std::size_t most = 4 * entries.size() + 64;
    std::size_t next = 0;
    while (next < std::min(entries.size(), most)) take(Entry(entries[next++]));
    if (next < entries.size()) first_ = bucket + 1;
    while (next < entries.size()) heap_.push(entries[next++]);
    entries.clear();
    filled_[bucket / 64] &= ~(std::uint64_t{1} << (bucket % 64));
  }

  std::array<std::vector<Entry>, kBuckets> buckets_;
  std::array<std::uint64_t, kBuckets / 64> filled_{};
  std::priority_queue<Entry, std::vector<Entry>, std::greater<>> heap_;
  double base_ = 0, width_ = 1, per_width_ = 1;
  double first_ = 0; // bucket that is in use
};

} // namespace pregel
