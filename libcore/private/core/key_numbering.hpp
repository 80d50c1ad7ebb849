// Numbers 64-bit keys from 0, in the order in which they first occur.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/error.hpp"

namespace core::detail {

/// All functions are local.
class KeyNumbering {
 public:
  static constexpr std::size_t kMostKeys = 0xffff'fffe;

  /// Forgets all keys. At most `most` different ones will follow.
  void reset(std::size_t most) {
    if (most > kMostKeys) throw Error("more than 2^32-2 keys meet in one batch or on one rank");
    slots_.assign(std::bit_ceil(2 * most + 2), 0);
    shift_ = static_cast<unsigned>(std::countl_zero(slots_.size())) + 1;
    if (keys_.size() < most + 2) keys_.resize(most + 2);
    count_ = 0;
    most_ = most;
  }

  /// Writes the number of each key to `numbers`, and returns their end.
  template <class Number>
  Number* number(std::span<const std::uint64_t> keys, Number* numbers) noexcept {
    // Whether a key is new cannot be predicted, so that takes no branch: an empty slot leads to a copy of the key itself.
    std::uint32_t* const slots = slots_.data();
    std::uint64_t* const known = keys_.data();
    const std::size_t mask = slots_.size() - 1;
    const unsigned shift = shift_;
    auto count = static_cast<std::uint32_t>(count_);
    for (const std::uint64_t key : keys) {
      std::size_t at = ((key ^ key >> 32U) * 0x9e3779b97f4a7c15ULL) >> shift;
      known[0] = known[count + 1] = key;
      while (known[slots[at]] != key) at = (at + 1) & mask;
      const std::uint32_t is_new = slots[at] == 0 ? 1 : 0;
      count += is_new;
      slots[at] += -is_new & count;
      *numbers++ = slots[at] - 1;
    }
    count_ = count;
    return numbers;
  }

  [[nodiscard]] std::uint32_t number_of(std::uint64_t key) noexcept {
    std::uint32_t found = 0;
    number({&key, 1}, &found);
    return found;
  }

  /// number_of() for a caller that does not know how many keys will come.
  [[nodiscard]] std::uint32_t add(std::uint64_t key) {
    if (count_ == most_) grow();
    return number_of(key);
  }

  /// By their numbers.
  [[nodiscard]] std::span<const std::uint64_t> keys() const noexcept { return std::span(keys_).subspan(1, count_); }

 private:
  [[gnu::noinline]] void grow() {
    const std::vector<std::uint64_t> known(keys().begin(), keys().end());
    reset(std::max(count_ + 1, std::min(2 * count_ + 1, kMostKeys)));
    for (const std::uint64_t key : known) (void)number_of(key);
  }

  std::vector<std::uint32_t> slots_;      // a number + 1, or 0
  std::vector<std::uint64_t> keys_ = {0}; // by these
  std::size_t count_ = 0, most_ = 0;
  unsigned shift_ = 0;
};

} // namespace core::detail
