// Numbers 64-bit keys from 0, in the order in which they first occur. Unlike core::detail::KeyNumbering it is made for
// more keys than the cache holds: a slot has the key itself, and is asked for some keys ahead.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <utility>

#include "core/detail/threads/huge_vector.hpp"
#include "ps/error.hpp"

namespace ps::detail {

/// All functions are local.
class KeyIndex {
 public:
  /// Writes the number of each key to `numbers`.
  void number(std::span<const std::uint64_t> keys, std::uint32_t* numbers) {
    constexpr std::size_t kAtATime = 4096;
    for (std::size_t first = 0; first < keys.size(); first += kAtATime) {
      const std::size_t count = std::min(kAtATime, keys.size() - first);
      reserve(keys_.size() + count);
      number_within_room(keys.subspan(first, count), numbers + first);
    }
  }
  std::uint32_t number_of(std::uint64_t key) {
    std::uint32_t found = 0;
    number({&key, 1}, &found);
    return found;
  }
  /// Nothing for a key that has no number. Some key must have one.
  [[nodiscard]] std::optional<std::uint32_t> find(std::uint64_t key) noexcept {
    const std::uint32_t ordinal = slot_of(key).ordinal;
    return ordinal != 0 ? std::optional(ordinal - 1) : std::nullopt;
  }
  /// It will be looked for soon.
  void prefetch(std::uint64_t key) const noexcept { __builtin_prefetch(&slots_[home_of(key)]); }
  /// By their numbers.
  [[nodiscard]] std::span<const std::uint64_t> keys() const noexcept { return keys_; }

  /// Makes room for so many keys.
  void reserve(std::size_t keys) {
    if (keys <= slots_.size() / 3 * 2) return;
    if (keys >= std::numeric_limits<std::uint32_t>::max() / 2) throw PsError("more than 2^31 keys meet on one rank");
    const core::HugeVector<Slot> old = std::exchange(slots_, core::HugeVector<Slot>(std::bit_ceil(keys / 2 * 3 + 8)));
    shift_ = static_cast<unsigned>(std::countl_zero(slots_.size())) + 1;
    keys_.reserve(slots_.size() / 3 * 2);
    for (const Slot& slot : old) // nearly in the order of the new slots
      if (slot.ordinal != 0) slot_of(slot.key) = slot;
  }
  /// Frees all but keys(). No key may be numbered afterwards.
  void keep_only_keys() { slots_ = core::HugeVector<Slot>(); }

 private:
  struct [[gnu::packed]] Slot {
    std::uint64_t key;
    std::uint32_t ordinal; ///< its number + 1; 0 if the slot is empty
  };

  [[nodiscard]] std::size_t home_of(std::uint64_t key) const noexcept {
    return ((key ^ key >> 32U) * 0x9e3779b97f4a7c15ULL) >> shift_;
  }
  [[nodiscard]] Slot& slot_of(std::uint64_t key) noexcept {
    std::size_t at = home_of(key);
    while (slots_[at].key != key && slots_[at].ordinal != 0) at = (at + 1) & (slots_.size() - 1);
    return slots_[at];
  }

  void number_within_room(std::span<const std::uint64_t> keys, std::uint32_t* numbers) {
    constexpr std::size_t kAhead = 32;
    for (std::size_t i = 0; i < keys.size(); ++i) {
      const Slot* const later = &slots_[home_of(keys[std::min(i + kAhead, keys.size() - 1)])];
      __builtin_prefetch(later);
      __builtin_prefetch(later + 1);
      Slot& slot = slot_of(keys[i]);
      if (slot.ordinal == 0) {
        keys_.push_back(keys[i]);
        slot = {keys[i], static_cast<std::uint32_t>(keys_.size())};
      }
      numbers[i] = slot.ordinal - 1;
    }
  }

  core::HugeVector<Slot> slots_;
  core::UntouchedVector<std::uint64_t> keys_;
  unsigned shift_ = 0;
};

} // namespace ps::detail
