// Union-find over the slots of a rank, on several threads.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <numeric>
#include <span>
#include <utility>

#include "core/detail/threads/huge_vector.hpp"
#include "core/threads/thread_team.hpp"
#include "on_threads.hpp"
#include "pregel/detail/graph/input/types.hpp"

namespace pregel {

/// Sets of slots, each named by its smallest slot once compress() has run. All members are local.
class SlotSets {
 public:
  static constexpr std::uint32_t kNoSlot = ~std::uint32_t{0};

  /// For one thread.
  explicit SlotSets(std::uint32_t slots) : parents_(slots), concurrent_(false) {
    std::iota(parents_.begin(), parents_.end(), 0U);
  }
  SlotSets(std::uint32_t slots, core::ThreadTeam& team)
      : parents_(array_on_threads(team, slots, [](std::size_t slot) { return static_cast<std::uint32_t>(slot); })),
        concurrent_(team.size() > 1) {}

  /// Before any join: puts a slot into the set of one that is not larger.
  void hook(std::uint32_t slot, std::uint32_t parent) { parents_[slot] = parent; }
  /// False if both were in one set already. Several threads may join at a time.
  bool join(std::uint32_t a, std::uint32_t b) { return join_roots(a, b) != kNoSlot; }
  /// The same, but returns the slot that has ceased to name a set, or kNoSlot.
  std::uint32_t join_roots(std::uint32_t a, std::uint32_t b) {
    for (a = root(a), b = root(b); a != b; a = root(a), b = root(b)) {
      std::uint32_t high = std::max(a, b);
      if (!concurrent_) {
        at(high).store(std::min(a, b), std::memory_order_relaxed);
        return high;
      }
      if (at(high).compare_exchange_strong(high, std::min(a, b), std::memory_order_relaxed)) return high;
    }
    return kNoSlot;
  }
  /// The name of the slot's set at this moment. Halves the path on its way.
  [[nodiscard]] std::uint32_t root(std::uint32_t slot) {
    for (std::uint32_t above = parent(slot);; above = parent(slot)) {
      const std::uint32_t next = parent(above);
      if (next == above) return above;
      at(std::exchange(slot, next)).store(next, std::memory_order_relaxed);
    }
  }

  /// Joins pairs in batches, for one thread. Most are in one set already, which a loop without a branch finds.
  class Joiner {
   public:
    explicit Joiner(SlotSets& sets) : sets_(sets) {}
    Joiner(const Joiner&) = delete;
    Joiner& operator=(const Joiner&) = delete;
    ~Joiner() { flush(); }

    void add(std::uint32_t a, std::uint32_t b) {
      __builtin_prefetch(&sets_.parents_[b]);
      firsts_[count_] = a;
      seconds_[count_] = b;
      if (++count_ == kBatch) flush();
    }
    /// add() for `a` and each of `others`. Most of a long row are in its set already, which their parents show.
    void add_row(std::uint32_t a, std::span<const Slot> others) {
      const std::uint32_t parent = sets_.parent(a);
      std::size_t count = count_;
      for (const Slot other : others) {
        firsts_[count] = parent;
        const std::uint32_t second = seconds_[count] = sets_.parent(index(other));
        count += second != parent ? 1U : 0U;
        if (count != kBatch) continue;
        count_ = std::exchange(count, 0);
        flush();
      }
      count_ = count;
    }

   private:
    static constexpr std::size_t kBatch = 256;

    [[gnu::noinline]] void flush() {
      std::size_t count = std::exchange(count_, 0);
      for (int level = 0; level < 2; ++level) {
        for (std::size_t i = 0, end = std::exchange(count, 0); i < end; ++i) {
          const std::uint32_t a = sets_.parent(firsts_[i]), b = sets_.parent(seconds_[i]);
          firsts_[count] = a;
          seconds_[count] = b;
          count += a != b ? 1U : 0U;
        }
      }
      for (std::size_t i = 0; i < count; ++i) sets_.join(firsts_[i], seconds_[i]);
    }

    SlotSets& sets_;
    std::array<std::uint32_t, kBatch> firsts_, seconds_;
    std::size_t count_ = 0;
  };

  void compress(core::ThreadTeam& team) {
    team.for_blocks(parents_.size(), 16384, [this](int, std::size_t begin, std::size_t end) {
      constexpr std::size_t kAhead = 32;
      for (std::size_t slot = begin; slot < end; ++slot) {
        __builtin_prefetch(&parents_[parent(std::min(slot + kAhead, end - 1))]);
        std::uint32_t set = parent(parent(parent(slot))); // earlier slots are mostly done, so this is the root
        while (parent(set) != set) set = parent(set);
        at(slot).store(set, std::memory_order_relaxed);
      }
    });
  }
  /// The set of a slot, after compress().
  [[nodiscard]] std::uint32_t of(std::size_t slot) const { return parents_[slot]; }
  /// The same for all.
  [[nodiscard]] std::span<const std::uint32_t> all() const { return parents_; }

  /// Lowers a value of a set to `other`. Several threads may do so at a time.
  template <class T>
  void lower(T& value, T other) const {
    if (!concurrent_) {
      value = std::min(value, other);
      return;
    }
    const std::atomic_ref<T> shared(value);
    for (T seen = shared.load(std::memory_order_relaxed); other < seen;)
      if (shared.compare_exchange_weak(seen, other, std::memory_order_relaxed)) return;
  }

 private:
  std::atomic_ref<std::uint32_t> at(std::size_t slot) { return std::atomic_ref(parents_[slot]); }
  [[nodiscard]] std::uint32_t parent(std::size_t slot) { return at(slot).load(std::memory_order_relaxed); }

  core::UntouchedVector<std::uint32_t> parents_;
  bool concurrent_; // a single thread needs no compare-and-swap, which waits for all loads before it
};

} // namespace pregel
