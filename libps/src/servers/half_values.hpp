// The values of a sparse table on their way, with SparseTableOptions::sends_bfloat16.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>

namespace ps::detail {

/// The upper half of a float.
using Half = std::uint16_t;

/// Rounds to the nearest, and a tie to even.
template <class T>
void to_halves(const T* __restrict values, std::size_t count, Half* __restrict halves) noexcept {
  for (std::size_t i = 0; i < count; ++i) {
    const auto bits = std::bit_cast<std::uint32_t>(static_cast<float>(values[i]));
    halves[i] = static_cast<Half>((bits + 0x7fffU + (bits >> 16U & 1U)) >> 16U);
  }
}

template <class T>
void from_halves(const Half* __restrict halves, std::size_t count, T* __restrict values) noexcept {
  for (std::size_t i = 0; i < count; ++i) values[i] = std::bit_cast<float>(std::uint32_t{halves[i]} << 16U);
}

} // namespace ps::detail
