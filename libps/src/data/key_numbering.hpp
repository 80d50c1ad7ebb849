// Numbers 64-bit keys from 0, in the order in which they first occur: a small hash table that is cleared for each batch.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "ps/error.hpp"

namespace ps {

/// All functions are local.
class KeyNumbering {
 public:
  /// Forgets all keys. At most `most` different ones will follow.
  void reset(std::size_t most) {
    if (most >> 31U != 0) throw PsError("a batch has more than 2^31 keys");
    slots_.assign(std::bit_ceil(2 * most + 2), 0);
    shift_ = static_cast<unsigned>(std::countl_zero(slots_.size())) + 1;
    if (keys_.size() < most + 2) keys_.resize(most + 2);
    count_ = 0;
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

  /// By their numbers.
  [[nodiscard]] std::span<const std::uint64_t> keys() const noexcept { return std::span(keys_).subspan(1, count_); }

 private:
  std::vector<std::uint32_t> slots_;      // a number + 1, or 0
  std::vector<std::uint64_t> keys_ = {0}; // by these
  std::size_t count_ = 0;
  unsigned shift_ = 0;
};

} // namespace ps
