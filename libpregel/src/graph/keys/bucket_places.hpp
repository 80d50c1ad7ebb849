// The counts of a stable counting sort on several threads.
#pragma once

#include <cstddef>
#include <span>
#include <utility>
#include <vector>

namespace pregel {

/// The items come in consecutive shares. Each share counts its items by bucket; finish() turns each count into the place
/// of the first of these items. Members are local.
class BucketPlaces {
 public:
  BucketPlaces(std::size_t shares, std::size_t buckets)
      : shares_(shares), buckets_(buckets), stride_(buckets + kCountsOfACacheLine), counts_(shares * stride_) {}

  [[nodiscard]] std::span<std::size_t> of_share(std::size_t share) noexcept {
    return {counts_.data() + share * stride_, buckets_};
  }

  /// Returns where each bucket begins, and the number of all items.
  [[nodiscard]] std::vector<std::size_t> finish() {
    std::vector<std::size_t> bounds{0};
    std::size_t place = 0;
    for (std::size_t bucket = 0; bucket < buckets_; ++bucket) {
      for (std::size_t share = 0; share < shares_; ++share) place += std::exchange(of_share(share)[bucket], place);
      bounds.push_back(place);
    }
    return bounds;
  }

 private:
  static constexpr std::size_t kCountsOfACacheLine = 16;

  std::size_t shares_, buckets_, stride_;
  std::vector<std::size_t> counts_;
};

} // namespace pregel
