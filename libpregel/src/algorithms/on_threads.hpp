// Loops over arrays on all threads, for kernels that must not have a serial part. All functions are local.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>
#include <type_traits>
#include <utility>
#include <vector>

#include "core/detail/threads/huge_vector.hpp"
#include "core/threads/thread_team.hpp"
#include "pregel/detail/graph/thresholds.hpp"

namespace pregel {

/// The size of the blocks in which threads take `count` cheap items: each thread gets several, and none is so small that
/// starting the threads would take longer.
[[nodiscard]] inline std::size_t block_for(const core::ThreadTeam& team, std::size_t count) {
  constexpr std::size_t kLeast = 1024, kMost = 65536, kBlocksOfAThread = 8;
  const std::size_t share =
      team.size() == 1 ? count : count / (kBlocksOfAThread * static_cast<std::size_t>(team.size()));
  return detail::batch_size(detail::Threshold::part_blocks, count, std::clamp(share, kLeast, kMost));
}

/// Calls body(i) for each i below `count`.
template <class Body>
void for_each_on_threads(core::ThreadTeam& team, std::size_t count, const Body& body) {
  team.for_blocks(count, block_for(team, count), [&](int, std::size_t begin, std::size_t end) {
    for (std::size_t i = begin; i < end; ++i) body(i);
  });
}

/// element_at(i) for each i below `count`.
template <class ElementAt>
[[nodiscard]] auto array_on_threads(core::ThreadTeam& team, std::size_t count, const ElementAt& element_at) {
  core::UntouchedVector<std::decay_t<decltype(element_at(count))>> array(count);
  for_each_on_threads(team, count, [&](std::size_t i) { array[i] = element_at(i); });
  return array;
}

/// A `Total` for each block, to which add(total, i) adds its items; then merge(all, total) for the blocks in their order.
template <class Total, class Add, class Merge>
[[nodiscard]] Total fold_on_threads(core::ThreadTeam& team, std::size_t count, const Add& add, const Merge& merge) {
  const std::size_t block = block_for(team, count);
  std::vector<Total> totals(count / block + 1);
  team.for_blocks(count, block, [&](int, std::size_t begin, std::size_t end) {
    Total total{};
    for (std::size_t i = begin; i < end; ++i) add(total, i);
    totals[begin / block] = std::move(total);
  });
  Total all{};
  for (const Total& total : totals) merge(all, total);
  return all;
}

/// The sum of the integers term_at(i).
template <class TermAt>
[[nodiscard]] auto sum_on_threads(core::ThreadTeam& team, std::size_t count, const TermAt& term_at) {
  using Sum = std::decay_t<decltype(term_at(count))>;
  return fold_on_threads<Sum>(
      team, count, [&](Sum& sum, std::size_t i) { sum += term_at(i); }, [](Sum& all, Sum some) { all += some; });
}

/// Gives each item a range of size_at(i) places, in their order. Calls make_room(all places), and then place(i, its first).
template <class SizeAt, class MakeRoom, class Place>
void place_on_threads(core::ThreadTeam& team, std::size_t count, const SizeAt& size_at, const MakeRoom& make_room,
                      const Place& place) {
  const std::size_t block = block_for(team, count);
  std::vector<std::size_t> firsts(count / block + 1);
  team.for_blocks(count, block, [&](int, std::size_t begin, std::size_t end) {
    std::size_t size = 0;
    for (std::size_t i = begin; i < end; ++i) size += size_at(i);
    firsts[begin / block] = size;
  });
  std::size_t total = 0;
  for (std::size_t& first : firsts) total += std::exchange(first, total);
  make_room(total);
  team.for_blocks(count, block, [&](int, std::size_t begin, std::size_t end) {
    for (std::size_t i = begin, next = firsts[begin / block]; i < end; ++i) {
      const std::size_t size = size_at(i);
      place(i, next);
      next += size;
    }
  });
}

/// element_at(i) for each i below `count` for which keeps(i) holds, in their order.
template <class Keeps, class ElementAt>
[[nodiscard]] auto select_on_threads(core::ThreadTeam& team, std::size_t count, const Keeps& keeps,
                                     const ElementAt& element_at) {
  core::UntouchedVector<std::decay_t<decltype(element_at(count))>> kept;
  place_on_threads(
      team, count, [&](std::size_t i) { return keeps(i) ? 1U : 0U; }, [&](std::size_t all) { kept.resize(all); },
      [&](std::size_t i, std::size_t place) {
        if (keeps(i)) kept[place] = element_at(i);
      });
  return kept;
}

/// Elements in a few buckets; those of a bucket keep their order.
template <class T>
class Buckets {
 public:
  /// element_at(i) goes to bucket_at(i), for each i below `count`. It is left out if that is `buckets`.
  template <class BucketAt, class ElementAt>
  Buckets(core::ThreadTeam& team, std::size_t count, std::size_t buckets, const BucketAt& bucket_at,
          const ElementAt& element_at)
      : starts_(buckets + 1) {
    const std::size_t block = std::max(block_for(team, count), count / (4 * static_cast<std::size_t>(team.size())) + 1);
    std::vector<std::vector<std::size_t>> next((count + block - 1) / block); // by block and bucket
    team.for_blocks(count, block, [&](int, std::size_t begin, std::size_t end) {
      std::vector<std::size_t>& counts = next[begin / block] = std::vector<std::size_t>(buckets + 1);
      for (std::size_t i = begin; i < end; ++i) ++counts[bucket_at(i)];
    });
    std::size_t total = 0;
    for (std::size_t bucket = 0; bucket < buckets; ++bucket) {
      for (std::vector<std::size_t>& of_block : next) total += std::exchange(of_block[bucket], total);
      starts_[bucket + 1] = total;
    }
    elements_.resize(total);
    team.for_blocks(count, block, [&](int, std::size_t begin, std::size_t end) {
      std::vector<std::size_t>& places = next[begin / block];
      for (std::size_t i = begin; i < end; ++i)
        if (const std::size_t bucket = bucket_at(i); bucket != buckets) elements_[places[bucket]++] = element_at(i);
    });
  }

  [[nodiscard]] std::size_t size() const noexcept { return starts_.size() - 1; }
  [[nodiscard]] std::span<T> operator[](std::size_t bucket) noexcept {
    return std::span(elements_).first(starts_[bucket + 1]).subspan(starts_[bucket]);
  }
  /// Those of all buckets, one after the other.
  [[nodiscard]] std::span<const T> all() const noexcept { return elements_; }

 private:
  std::vector<std::size_t> starts_;
  core::UntouchedVector<T> elements_;
};

/// Updates of integers that several threads may make at a time. A single thread makes plain ones, which are faster.
class SharedUpdates {
 public:
  explicit SharedUpdates(const core::ThreadTeam& team) noexcept : is_concurrent_(team.size() > 1) {}

  /// Returns the value before.
  template <class T>
  T add(T& value, std::type_identity_t<T> more) const noexcept {
    if (is_concurrent_) return std::atomic_ref(value).fetch_add(more, std::memory_order_relaxed);
    return std::exchange(value, value + more);
  }
  template <class T>
  void lower(T& value, T other) const noexcept {
    if (!is_concurrent_) {
      value = std::min(value, other);
      return;
    }
    const std::atomic_ref shared(value);
    for (T seen = shared.load(std::memory_order_relaxed); other < seen;)
      if (shared.compare_exchange_weak(seen, other, std::memory_order_relaxed)) return;
  }

 private:
  bool is_concurrent_;
};

} // namespace pregel
