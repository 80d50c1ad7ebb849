#include "graph/keys/word_sort.hpp"

#include <algorithm>
#include <bit>
#include <numeric>

#include "core/detail/threads/batches.hpp"

namespace pregel {

// A counting sort into about as many ranges of words as there are items. Ranges with many items are sorted in the same
// way, and one pass of insertion finishes the others.
void WordSorter::sort_many(std::span<SortItem> items, std::size_t level) {
  constexpr int kMostBits = 13;
  std::uint64_t least = items.front().word, most = least;
  for (const SortItem& item : items) {
    least = std::min(least, item.word);
    most = std::max(most, item.word);
  }
  if (least == most) return;
  const int bits = std::min(static_cast<int>(std::bit_width(items.size())), kMostBits);
  const int shift = std::max(0, static_cast<int>(std::bit_width(most - least)) - bits);
  const auto range_of = [=](const SortItem& item) { return (item.word - least) >> shift; };

  if (bounds_.size() <= level) bounds_.resize(level + 1);
  bounds_[level].assign(((most - least) >> shift) + 3, 0);
  const std::span<std::size_t> bounds = bounds_[level];
  core::in_batches(
      0, items.size(), [&](std::size_t i) { return range_of(items[i]); },
      [&](std::size_t, std::size_t range) { ++bounds[range + 2]; });
  const bool has_full_range = std::ranges::max(bounds) > kFewItems;
  std::partial_sum(bounds.begin(), bounds.end(), bounds.begin());
  copy_.assign(items.begin(), items.end());
  const SortItem* const copy = copy_.data();
  core::in_batches(
      0, items.size(), [&](std::size_t i) { return range_of(copy[i]); },
      [&](std::size_t range) { return bounds[range + 1]++; },
      [&](std::size_t i, std::size_t place) { items[place] = copy[i]; });
  if (shift == 0) return;
  for (std::size_t range = 0; has_full_range && range + 2 < bounds.size(); ++range) {
    const std::size_t size = bounds[range + 1] - bounds[range];
    if (size > kFewItems) sort_many(items.subspan(bounds[range], size), level + 1);
  }
  sort_by_insertion(items);
}

} // namespace pregel
