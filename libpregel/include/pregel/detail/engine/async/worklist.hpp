// The vertices that wait to compute on one thread, each at most once.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <numeric>
#include <utility>
#include <vector>

#include "pregel/detail/engine/async/async_options.hpp"
#include "pregel/detail/engine/untyped_vector.hpp"

namespace pregel {
/// \cond INTERNAL

/// What a worklist keeps of a vertex. It lies beside the vertex's message, so that a delivery touches one cache line.
struct WorkState {
  std::uint32_t key = 0; ///< priority: the vertex's, while it is scheduled; lifo: how often it was scheduled
  bool scheduled = false;
  bool has_message = false;
};

/// Vertices by priority, in buckets that are FIFO queues: priorities that agree in their first 11 bits share one. As in
/// delta-stepping (Meyer, Sanders, J. Algorithms 49, 2003) that costs a few computations more than an exact order, and
/// less time than a heap. A vertex that moves forward leaves its old entry behind, which is known by its key. All
/// members are local.
class PriorityBuckets {
 public:
  /// Of the bucket, in the order of priorities; never 0.
  [[nodiscard]] static std::uint32_t key_of(double priority) noexcept {
    const auto bits = std::bit_cast<std::uint64_t>(priority);
    return 1 + static_cast<std::uint32_t>((bits >> 63U != 0 ? ~bits : bits | std::uint64_t{1} << 63U) >> 42U);
  }

  void push(std::uint32_t v, std::uint32_t key) {
    Recent& recent = recent_[place_of(key)];
    if (recent.bucket == nullptr || recent.key != key) recent = {key, &bucket_of(key)};
    recent.bucket->vertices.push_back(v);
    ++entries_;
  }
  /// The first of the `scheduled` vertices, of which there must be one.
  template <class StateOf>
  [[nodiscard]] std::uint32_t pop(std::size_t scheduled, StateOf& state_of) {
    if (entries_ > 8 * scheduled + 4096) drop_old_entries(state_of);
    for (;;) {
      auto& [key, bucket] = *buckets_.begin();
      if (bucket.next == bucket.vertices.size()) {
        drop_first_bucket();
        continue;
      }
      --entries_;
      const std::uint32_t v = bucket.vertices[bucket.next++];
      if (bucket.next >= 4096 && 2 * bucket.next >= bucket.vertices.size()) bucket.forget_served();
      if (state_of(v).scheduled && state_of(v).key == key) return v;
    }
  }
  /// As AsyncWorklist::upcoming().
  [[nodiscard]] std::uint32_t upcoming(std::size_t after) const noexcept {
    const Bucket& first = buckets_.begin()->second;
    return first.next + after < first.vertices.size() ? first.vertices[first.next + after] : 0;
  }

 private:
  static constexpr unsigned kRecentBits = 10;
  static constexpr std::size_t kRecent = std::size_t{1} << kRecentBits;
  struct Bucket {
    detail::TypedVector<std::uint32_t> vertices;
    std::size_t next = 0;

    [[gnu::noinline]] void forget_served() {
      std::copy(vertices.begin() + next, vertices.end(), vertices.begin());
      vertices.resize(vertices.size() - next);
      next = 0;
    }
  };
  struct Recent {
    std::uint32_t key = 0;
    Bucket* bucket = nullptr;
  };
  [[nodiscard]] static std::size_t place_of(std::uint32_t key) noexcept {
    return (key * 0x9e3779b1U) >> (32 - kRecentBits);
  }

  [[gnu::noinline]] Bucket& bucket_of(std::uint32_t key) { return buckets_[key]; }
  [[gnu::noinline]] void drop_first_bucket() {
    recent_[place_of(buckets_.begin()->first)] = {};
    buckets_.erase(buckets_.begin());
  }

  /// Leaves one entry for each scheduled vertex.
  template <class StateOf>
  [[gnu::noinline]] void drop_old_entries(StateOf& state_of) {
    entries_ = 0;
    for (auto& entry : buckets_) {
      detail::TypedVector<std::uint32_t> kept;
      for (std::size_t i = entry.second.next; i < entry.second.vertices.size(); ++i) {
        WorkState& state = state_of(entry.second.vertices[i]);
        if (state.key == entry.first && std::exchange(state.scheduled, false)) kept.push_back(entry.second.vertices[i]);
      }
      for (const std::uint32_t v : kept) state_of(v).scheduled = true;
      entries_ += kept.size();
      entry.second = {std::move(kept), 0};
    }
  }

  std::map<std::uint32_t, Bucket> buckets_;
  std::vector<Recent> recent_ = std::vector<Recent>(kRecent); // spares most searches of the map
  std::size_t entries_ = 0;
};

/// Where vertices outgrow the cache, a long list is served in batches, each in the order of memory: all that wait under
/// fifo, the most urgent eighth by priority (rho-stepping: Dong, Gu, Sun, Zhang, "Efficient stepping algorithms and
/// implementations for parallel shortest paths", SPAA 2021). All members are local.
class AsyncWorklist {
 public:
  /// The priority of a vertex that has no message.
  static constexpr double kLast = std::numeric_limits<double>::infinity();
  /// By priority, one in so many vertices counts as urgent.
  static constexpr std::size_t kUrgentShare = 8;

  /// For the vertices begin .. end-1.
  AsyncWorklist(Schedule schedule, std::uint32_t begin, std::uint32_t end)
      : schedule_(schedule),
        ring_(schedule == Schedule::priority ? 1 : std::bit_ceil(std::size_t{end - begin} + 1)),
        first_vertex_(begin),
        in_batch_((end - begin) / 64 + 1),
        long_list_(schedule == Schedule::lifo || end - begin <= kCachedVertices
                       ? std::numeric_limits<std::size_t>::max()
                       : in_batch_.size()) {}

  [[nodiscard]] std::size_t size() const noexcept { return size_ + batch_.size(); }
  [[nodiscard]] bool by_priority() const noexcept { return schedule_ == Schedule::priority; }

  /// Guesses at the vertices that pop() returns after so many others, to prefetch for; size() must not be 0.
  template <std::size_t... kAfter>
  [[nodiscard]] std::array<std::uint32_t, sizeof...(kAfter)> upcoming() const noexcept {
    if (!batch_.empty()) return {batch_[batch_.size() - std::min(kAfter + 1, batch_.size())]...};
    if (by_priority()) return {buckets_.upcoming(kAfter)...};
    return {ring_[(first_ + kAfter) & (ring_.size() - 1)]...};
  }

  /// Schedules all its vertices, up to `end`, as one batch. Returns false and does nothing where push() has to.
  template <class StateOf>
  [[nodiscard]] bool push_all(std::uint32_t end, StateOf&& state_of) {
    if (by_priority() || size() != 0 || end - first_vertex_ < long_list_) return false;
    batch_.resize(end - first_vertex_);
    std::iota(batch_.rbegin(), batch_.rend(), first_vertex_);
    for (std::uint32_t v = first_vertex_; v < end; ++v) state_of(v).scheduled = true;
    return true;
  }

  /// Schedules `v`. If it is scheduled already, it can only move forward by a smaller priority.
  void push(std::uint32_t v, WorkState& state, double priority) {
    if (by_priority()) {
      const std::uint32_t key = PriorityBuckets::key_of(priority);
      if (state.scheduled && key >= state.key) return;
      buckets_.push(v, state.key = key);
    } else if (state.scheduled) {
      return;
    } else if (schedule_ == Schedule::lifo && ++state.key % kLifoTurns != 0) {
      at(--first_) = v;
    } else {
      at(first_ + size_) = v;
    }
    size_ += std::exchange(state.scheduled, true) ? 0 : 1;
  }

  /// Takes the next vertex out; size() must not be 0. state_of(v) is the WorkState of v.
  template <class StateOf>
  [[nodiscard]] std::uint32_t pop(StateOf&& state_of) {
    if (batch_.empty() && size_ >= long_list_) fill_batch(state_of);
    const std::uint32_t v = batch_.empty() ? take_first(state_of) : batch_.back();
    if (!batch_.empty()) batch_.pop_back();
    state_of(v).scheduled = false;
    return v;
  }

 private:
  static constexpr std::size_t kCachedVertices = 1U << 17U;
  // A pure stack takes exponential time for shortest paths and PageRank. Every 16th time a vertex goes to the bottom
  // instead, so one computation in 16 is served in FIFO order, whose bound is polynomial.
  static constexpr std::uint32_t kLifoTurns = 16;

  [[nodiscard]] std::uint32_t& at(std::size_t place) noexcept { return ring_[place & (ring_.size() - 1)]; }

  template <class StateOf>
  [[nodiscard]] std::uint32_t take_first(StateOf& state_of) {
    return by_priority() ? buckets_.pop(size_--, state_of) : (--size_, at(first_++));
  }
  /// The vertices stay scheduled, with a key that no message improves and no entry of a bucket has.
  template <class StateOf>
  [[gnu::noinline]] void fill_batch(StateOf& state_of) {
    batch_.resize(by_priority() ? size_ / kUrgentShare : size_);
    for (std::size_t i = 0; i < batch_.size(); ++i) {
      if (by_priority()) __builtin_prefetch(&state_of(buckets_.upcoming(16)), 0, 2);
      const std::uint32_t v = take_first(state_of), place = v - first_vertex_;
      if (by_priority()) state_of(v).key = 0;
      in_batch_[place / 64] |= std::uint64_t{1} << place % 64;
    }
    auto next = batch_.rbegin();
    for (std::uint32_t w = 0; w < in_batch_.size(); ++w) {
      for (std::uint64_t bits = std::exchange(in_batch_[w], 0); bits != 0; bits &= bits - 1)
        *next++ = first_vertex_ + 64 * w + static_cast<std::uint32_t>(std::countr_zero(bits));
    }
  }

  Schedule schedule_;
  std::vector<std::uint32_t> ring_; // fifo and lifo: size_ vertices from first_ on
  PriorityBuckets buckets_;
  std::size_t first_ = 0, size_ = 0; // size_: of the ring or the buckets
  std::uint32_t first_vertex_;
  std::vector<std::uint64_t> in_batch_; // a bit a vertex, to sort a batch
  std::size_t long_list_;               // vertices
  std::vector<std::uint32_t> batch_;    // descending
};

/// \endcond
} // namespace pregel
