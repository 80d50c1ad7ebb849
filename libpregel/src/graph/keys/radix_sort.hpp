// Radix sorts of 64-bit keys: a few sequential passes, several times faster than comparison sorts at the sizes of a
// loader. `Item` is one of the arcs below.
#pragma once

#include <bit>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "core/detail/threads/huge_vector.hpp"
#include "core/threads/thread_team.hpp"

namespace pregel {

/// An arc in the loader: (target ordinal, source ordinal) packed into one key, which sorts as the engine wants arcs.
struct PlainArc {
  std::uint64_t key;
};
/// For weights that are exactly floats, such as small integers: 12 bytes to send and sort instead of 16.
struct [[gnu::packed, gnu::aligned(4)]] NarrowWeightedArc {
  std::uint64_t key;
  float weight;
};
struct WeightedArc {
  std::uint64_t key;
  double weight;
};

/// The same with the low half of the key, for PieceSorter's buckets, whose numbers tell the rest.
struct ShortArc {
  std::uint32_t key;
};
struct ShortWeightedArc {
  std::uint32_t key;
  float weight;
};

/// Sorts by bits `low` .. `high`-1 of the keys, least significant digit first; stable. Bits from `high` on must be the
/// same in all keys. `scratch` has room for as many items. Returns where the result is: `items` or `scratch`. Local.
template <class Item>
[[nodiscard]] std::span<Item> radix_sort(std::span<Item> items, Item* scratch, unsigned low, unsigned high);

/// The same for the lowest `bits` of a vector, which holds the result. Local.
template <class Items>
void radix_sort(Items& items, unsigned bits) {
  Items scratch(items.size());
  if (radix_sort(std::span(items), scratch.data(), 0, bits).data() != items.data()) items.swap(scratch);
}

/// Sorts more items than the cache holds, whose keys are below 2^`bits`. They are kept as `Kept`, which may be their
/// short form if holds(bits): less to move, and to sort. Each thread fills a sorter of its own. Members are local.
template <class Item, class Kept = Item>
class alignas(128) PieceSorter {
 public:
  /// Gets a sorted piece, and returns the front of it that is to stay.
  using Clean = std::function<std::span<Kept>(int thread, std::span<Kept>)>;
  /// Gets what has stayed, the bits that complete its keys by `|`, and how many items have stayed before it.
  using Take = std::function<void(int thread, std::span<const Kept>, std::uint64_t high_bits, std::size_t position)>;

  /// One of so many `sorters`, to which add() will bring about `expected` items together.
  PieceSorter(std::size_t expected, unsigned bits, std::size_t sorters = 1);
  /// For these of `all` items, in their own memory, which is copied unless it has capacity for room() more.
  PieceSorter(core::UntouchedVector<Item> items, std::size_t all, unsigned bits) requires std::same_as<Item, Kept>;
  [[nodiscard]] static std::size_t room() noexcept;
  [[nodiscard]] static bool holds(unsigned bits) noexcept { return bits <= kKeyBits + kMostBucketBits; }

  void add(std::span<const Item> items);
  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  /// Hands the items of a sorter for each thread to `take` in pieces, one for each value of the highest bits; equal keys
  /// are in any order. Takes room for two copies of a piece on each thread, and gives the memory of the items back as
  /// the pieces go. Returns how many have stayed.
  static std::size_t sort(std::vector<PieceSorter> sorters, core::ThreadTeam& team, const Clean& clean,
                          const Take& take);

 private:
  static constexpr std::size_t kBlock = std::bit_floor(1024 / sizeof(Kept)); // items
  static constexpr std::size_t kStaged = std::bit_ceil(128 / sizeof(Kept));  // items: whole cache lines
  static constexpr unsigned kKeyBits = 8 * sizeof(Kept::key);
  static constexpr unsigned kMostBucketBits = 14; // their stages take 2 MiB

  void make_buckets(std::size_t expected, unsigned bits);
  [[nodiscard]] std::size_t open_items() const noexcept { return next_.size() * kBlock; }
  std::size_t open_block(std::size_t bucket);
  [[gnu::noinline]] void write_stage(std::size_t bucket);
  void collect(std::span<const Item> items);
  void permute_blocks();
  [[nodiscard]] std::size_t items_in(std::size_t bucket) const noexcept;
  /// Returns the end of the copy.
  Kept* copy_bucket(std::size_t bucket, Kept* to) const;

  // A bucket has the items of one most significant digit: some full blocks, and an open one that is not full.
  core::UntouchedVector<Kept> blocks_;
  std::size_t size_ = 0;
  unsigned shift_ = 0;            // from a key to its bucket
  std::vector<std::size_t> next_; // by bucket: the place of its next full stage
  // Items first go to the small stage of their bucket. All stages stay in the cache and need few entries of the TLB.
  core::UntouchedVector<Kept> stages_;
  std::vector<std::uint32_t> next_staged_; // by bucket: the place of its next item in stages_
  std::vector<std::uint16_t> bucket_of_block_;
  std::vector<std::size_t> first_block_; // after permute_blocks(): by bucket, and one more
};

} // namespace pregel
