// Radix sorts of 64-bit keys: a few sequential passes, several times faster than comparison sorts at the sizes of a
// loader. `Item` is one of the three arcs below.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>

#include "core/threads/huge_vector.hpp"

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

/// Sorts by bits `low` .. `high`-1 of the keys, least significant digit first; stable. Bits from `high` on must be the
/// same in all keys. `scratch` has room for as many items. Returns where the result is: `items` or `scratch`. Local.
template <class Item>
[[nodiscard]] std::span<Item> radix_sort(std::span<Item> items, Item* scratch, unsigned low, unsigned high);

/// The same for a vector, which holds the result. Local.
template <class Items>
void radix_sort(Items& items, unsigned high, unsigned low = 0) {
  Items scratch(items.size());
  if (radix_sort(std::span(items), scratch.data(), low, high).data() != items.data()) items.swap(scratch);
}

/// Sorts items whose keys are below 2^`bits`, and hands them to `take` in ascending pieces, one for each value of the
/// highest bits; equal keys are in any order. Takes room for two copies of the largest piece, and gives the memory of
/// `items` back as the pieces go. Local.
template <class Item>
void sort_in_pieces(core::HugeVector<Item> items, unsigned bits, const std::function<void(std::span<Item>)>& take);

} // namespace pregel
