// PieceSorter divides the items by their most significant digit into buckets that fit the cache, and sorts each
// there. The division is in place, by blocks (Axtmann, Witt, Ferizovic, Sanders, "Engineering in-place (shared-memory)
// sorting algorithms", ACM TOPC 9, 2022, section 4.1).
#include "radix_sort.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <numeric>
#include <utility>
#include <vector>

#include "core/run/interruption.hpp"
#include "core/threads/batches.hpp"
#include "core/threads/disk_memory.hpp"

namespace pregel {
namespace {

constexpr unsigned kLongestDigit = 11;        ///< bits; 2048 write streams still fit the second-level cache and the TLB
constexpr std::size_t kItemsOfBucket = 16384; ///< aimed at

} // namespace

template <class Item>
std::span<Item> radix_sort(std::span<Item> items, Item* scratch, unsigned low, unsigned high) {
  const std::size_t count = items.size();
  const unsigned passes = (high - low + kLongestDigit - 1) / kLongestDigit;
  if (passes == 0 || count < 2) return items;
  const unsigned width = (high - low + passes - 1) / passes;
  const std::uint64_t mask = (std::uint64_t{1} << width) - 1;
  std::array<std::size_t, std::size_t{1} << kLongestDigit> next;
  Item *from = items.data(), *to = scratch;
  for (unsigned shift = low; shift < high; shift += width) {
    const auto digit = [=](std::size_t i) { return from[i].key >> shift & mask; };
    std::fill_n(next.begin(), mask + 1, 0);
    core::in_batches(0, count, digit, [&](std::size_t, std::size_t d) { ++next[d]; });
    if (next[digit(0)] == count) continue; // all have the same digit
    for (std::size_t d = 0, start = 0; d <= mask; ++d) start += std::exchange(next[d], start);
    core::in_batches(
        0, count, digit, [&](std::size_t d) { return next[d]++; },
        [=](std::size_t i, std::size_t place) { to[place] = from[i]; });
    std::swap(from, to);
  }
  return {from, count};
}

template <class Item>
PieceSorter<Item>::PieceSorter(std::size_t expected, unsigned bits) {
  make_buckets(expected, bits);
  blocks_.reserve(expected);
}

template <class Item>
PieceSorter<Item>::PieceSorter(core::HugeVector<Item> items, unsigned bits) : blocks_(std::move(items)) {
  make_buckets(blocks_.size(), bits);
  Item* written = blocks_.data(); // over items that have been read
  collect(blocks_, [&](const Item* block) { written = std::copy_n(block, kBlock, written); });
  blocks_.resize(static_cast<std::size_t>(written - blocks_.data()));
}

template <class Item>
void PieceSorter<Item>::make_buckets(std::size_t expected, unsigned bits) {
  const auto wanted = static_cast<unsigned>(std::bit_width(expected / kItemsOfBucket | 1));
  const unsigned width = std::min({wanted, kLongestDigit, bits});
  shift_ = bits - width;
  collected_.resize(std::size_t{1} << width);
  buffers_.resize((collected_.size() + 1) * kBlock); // collect() prefetches beyond the last
  first_block_.resize(collected_.size() + 1);
}

template <class Item>
void PieceSorter<Item>::add(std::span<const Item> items) {
  collect(items, [this](const Item* block) { blocks_.insert(blocks_.end(), block, block + kBlock); });
}

/// Puts the items into the buffers, and calls full(block) for a buffer that has become full.
template <class Item>
template <class Full>
void PieceSorter<Item>::collect(std::span<const Item> items, Full full) {
  size_ += items.size();
  Item* const buffers = buffers_.data();
  core::in_batches(
      0, items.size(), [items, shift = shift_](std::size_t i) { return items[i].key >> shift; },
      [collected = collected_.data()](std::size_t bucket) { return bucket * kBlock + collected[bucket]++ % kBlock; },
      [&](std::size_t i, std::size_t place) {
        buffers[place] = items[i];
        __builtin_prefetch(buffers + place + 128 / sizeof(Item), 1, 2); // all buffers together outgrow the cache
        if (place % kBlock != kBlock - 1) [[likely]]
          return;
        full(buffers + place + 1 - kBlock);
        bucket_of_block_.push_back(static_cast<std::uint16_t>(place / kBlock));
      });
}

/// Moves each block into the run of its bucket, cycle by cycle of that permutation.
template <class Item>
void PieceSorter<Item>::permute_blocks() {
  constexpr std::size_t kBlocksBetweenChecks = 64, kCacheLine = 64;
  for (const std::size_t bucket : bucket_of_block_) ++first_block_[bucket + 1];
  std::partial_sum(first_block_.begin(), first_block_.end(), first_block_.begin());
  std::vector<std::size_t> next = first_block_, comes_from(bucket_of_block_.size());
  for (std::size_t block = 0; block < comes_from.size(); ++block) comes_from[next[bucket_of_block_[block]]++] = block;

  const auto at = [this](std::size_t block) { return blocks_.data() + block * kBlock; };
  std::array<Item, kBlock> held;
  for (std::size_t start = 0, moved = 0; start < comes_from.size(); ++start) {
    if (comes_from[start] == start) continue;
    std::copy_n(at(start), kBlock, held.data());
    std::size_t place = start;
    for (std::size_t from = 0; (from = std::exchange(comes_from[place], place)) != start; place = from) {
      const auto* const ahead = reinterpret_cast<const char*>(at(comes_from[comes_from[from]]));
      for (std::size_t byte = 0; byte < sizeof held; byte += kCacheLine) __builtin_prefetch(ahead + byte);
      std::copy_n(at(from), kBlock, at(place));
      if (++moved % kBlocksBetweenChecks != 0) continue;
      core::interruption_point();
      core::keep_memory_limit();
    }
    std::ranges::copy(held, at(place));
  }
}

/// Replaces the content of `out` by a bucket. Each bucket is taken once, in ascending order.
template <class Item>
void PieceSorter<Item>::take_bucket(std::size_t bucket, core::UntouchedVector<Item>& out) {
  const std::size_t begin = first_block_[bucket] * kBlock, end = first_block_[bucket + 1] * kBlock;
  const std::size_t buffered = collected_[bucket] % kBlock;
  out.clear();
  out.resize(end - begin + buffered);
  std::copy_n(&buffers_[bucket * kBlock], buffered, std::copy_n(blocks_.data() + begin, end - begin, out.data()));
  core::release_front(blocks_, begin, end);
}

template <class Item>
void PieceSorter<Item>::sort(const std::function<void(std::span<Item>)>& take) && {
  permute_blocks();
  core::UntouchedVector<Item> piece, scratch;
  for (std::size_t bucket = 0; bucket < collected_.size(); ++bucket) {
    take_bucket(bucket, piece);
    scratch.clear();
    scratch.resize(piece.size());
    if (!piece.empty()) take(radix_sort(std::span(piece), scratch.data(), 0, shift_));
  }
  core::HugeVector<Item>().swap(blocks_);
  std::vector<Item>().swap(buffers_);
}

template std::span<PlainArc> radix_sort(std::span<PlainArc>, PlainArc*, unsigned, unsigned);
template std::span<WeightedArc> radix_sort(std::span<WeightedArc>, WeightedArc*, unsigned, unsigned);
template class PieceSorter<PlainArc>;
template class PieceSorter<NarrowWeightedArc>;
template class PieceSorter<WeightedArc>;

} // namespace pregel
