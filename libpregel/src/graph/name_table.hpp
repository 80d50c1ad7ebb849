// The distinct names that one thread has met, numbered in order of first sight.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>
#include <string_view>
#include <utility>

#include "core/error.hpp"
#include "core/random.hpp"
#include "pregel/graph/detail/string_pack.hpp"

namespace pregel {

/// An open-addressing table: an edge list repeats each name, and only its number is kept for each edge. A slot has 32
/// bits of a name's hash above its number plus one, so the table grows without a look at the names. Local.
class NameTable {
 public:
  /// The number of `name`, a new one if it is new.
  [[nodiscard]] std::uint64_t index_of(std::string_view name) {
    reserve(1);
    return find_or_add(name, hash_of(name));
  }
  /// The same for many. A look-up misses the cache three times in a row; here the misses of several overlap.
  void indices_of(std::span<const std::string_view> names, std::span<std::uint64_t> indices) {
    constexpr std::size_t kAtATime = 32;
    reserve(names.size());
    for (std::size_t first = 0; first < names.size(); first += kAtATime) {
      const std::span<std::uint64_t> hashes = indices.subspan(first, std::min(kAtATime, names.size() - first));
      for (std::size_t i = 0; i < hashes.size(); ++i)
        __builtin_prefetch(&slots_[home_of(hashes[i] = hash_of(names[first + i]))]);
      std::array<const std::uint64_t*, kAtATime> offsets; // NOLINT(*-member-init): of the names that are likely
      std::size_t likely = 0;
      for (const std::uint64_t hash : hashes) {
        const std::uint64_t slot = slots_[home_of(hash)];
        if (slot != 0 && (slot & kHashBits) == hash)
          __builtin_prefetch(offsets[likely++] = &names_.offsets[index_in(slot)]);
      }
      for (std::size_t i = 0; i < likely; ++i) __builtin_prefetch(names_.bytes.data() + *offsets[i]);
      for (std::size_t i = 0; i < hashes.size(); ++i) hashes[i] = find_or_add(names[first + i], hashes[i]);
    }
  }

  /// Empties the table.
  [[nodiscard]] detail::StringPack take_names() {
    slots_ = Slots();
    return std::exchange(names_, {});
  }

 private:
  using Slots = core::HugeVector<std::uint64_t>;
  static constexpr std::uint64_t kHashBits = ~std::uint64_t{0} << 32U;

  [[nodiscard]] static std::uint64_t hash_of(std::string_view name) noexcept {
    std::uint64_t hash = name.size(), word = 0;
    if (name.size() < sizeof word) {
      for (const char c : name) hash = hash << 8U | static_cast<unsigned char>(c);
      return core::mix64(hash) & kHashBits;
    }
    for (std::size_t i = 0; i < name.size(); i += sizeof word) {
      std::memcpy(&word, name.data() + std::min(i, name.size() - sizeof word), sizeof word);
      const core::Uint128 product = core::Uint128{hash ^ word} * 0x9e3779b97f4a7c15U;
      hash = static_cast<std::uint64_t>(product ^ product >> 64U);
    }
    return core::mix64(hash) & kHashBits;
  }
  [[nodiscard]] static std::uint64_t index_in(std::uint64_t slot) noexcept { return (slot & ~kHashBits) - 1; }
  [[nodiscard]] std::size_t home_of(std::uint64_t hash) const noexcept { return hash >> shift_; }
  [[nodiscard]] std::size_t after(std::size_t position) const noexcept { return (position + 1) & (slots_.size() - 1); }

  std::uint64_t find_or_add(std::string_view name, std::uint64_t hash) {
    std::size_t position = home_of(hash);
    for (; slots_[position] != 0; position = after(position)) {
      const std::uint64_t slot = slots_[position];
      if ((slot & kHashBits) == hash && names_[index_in(slot)] == name) return index_in(slot);
    }
    names_.add(name);
    slots_[position] = hash | names_.size();
    return names_.size() - 1;
  }

  /// Room for so many more names, with the table at most half full.
  void reserve(std::size_t more) {
    const std::size_t needed = 2 * (names_.size() + more) + 2;
    if (needed <= slots_.size()) return;
    if (needed > ~kHashBits) throw core::InputError("a thread has read 2^31 names: use more ranks or threads");
    const Slots old = std::exchange(slots_, Slots(std::bit_ceil(needed)));
    shift_ = std::countl_zero(slots_.size()) + 1;
    for (const std::uint64_t slot : old) {
      if (slot == 0) continue;
      std::size_t position = home_of(slot & kHashBits);
      while (slots_[position] != 0) position = after(position);
      slots_[position] = slot;
    }
  }

  detail::StringPack names_;
  Slots slots_; // a power of two
  int shift_ = 0;
};

} // namespace pregel
