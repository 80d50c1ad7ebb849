// A matrix product for AVX2 with the bits of Eigen's for SSE2.
//
// Eigen chooses its instructions at compile time, and its order of addition changes with them, so a second copy of it
// would make results depend on the processor. For SSE2 it takes the result in strips of 32 bytes, and sums each entry of
// a whole strip from zero, along one block of the depth after the other. This kernel adds in the same order.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstring>

namespace ps::avx2 {

/// Columns of a strip: one register.
template <class T>
inline constexpr std::size_t kStrip = 32 / sizeof(T);
/// The longest block of the depth: Eigen fits a strip of a block into its first-level cache of 32 KiB.
inline constexpr std::size_t kDeepestBlock = 1024;

/// A factor of a product, row-major or transposed.
template <class T>
struct Factor {
  const T* data;
  std::size_t row_step, column_step;

  /// The part that begins at an entry.
  [[nodiscard]] Factor from(std::size_t row, std::size_t column) const {
    return {data + row * row_step + column * column_step, row_step, column_step};
  }
};

/// Adds a · panel to `kRows` rows and `kStrips` strips of c. All sums stay in registers.
template <std::size_t kRows, std::size_t kStrips, class T>
[[gnu::target("avx2"), gnu::always_inline]] inline void add_tile(std::size_t depth, Factor<T> a, const T* panel, T* c,
                                                                 std::size_t c_step) {
  using Vector [[gnu::vector_size(32)]] = T;
  Vector sums[kRows * kStrips] = {};
  for (std::size_t k = 0; k < depth; ++k) {
#pragma GCC unroll 8
    for (std::size_t i = 0; i < kRows * kStrips; ++i) {
      Vector strip;
      std::memcpy(&strip, panel + (k * kStrips + i % kStrips) * kStrip<T>, sizeof strip);
      sums[i] += *a.from(i / kStrips, k).data * strip;
    }
  }
#pragma GCC unroll 8
  for (std::size_t i = 0; i < kRows * kStrips; ++i) {
    T* const place = c + i / kStrips * c_step + i % kStrips * kStrip<T>;
    Vector strip;
    std::memcpy(&strip, place, sizeof strip);
    strip += sums[i];
    std::memcpy(place, &strip, sizeof strip);
  }
}

/// c += a · b for `kStrips` strips of b, which are first copied to a contiguous panel.
template <std::size_t kStrips, class T>
[[gnu::target("avx2")]] void add_panel(std::size_t rows, std::size_t depth, Factor<T> a, Factor<T> b, T* c,
                                       std::size_t c_step) {
  constexpr std::size_t kColumns = kStrips * kStrip<T>, kRows = 4;
  alignas(64) std::array<T, kDeepestBlock * kColumns> panel;
  for (std::size_t k = 0; k < depth; ++k) {
    if (b.column_step == 1) {
      std::memcpy(&panel[k * kColumns], b.from(k, 0).data, kColumns * sizeof(T));
    } else {
      for (std::size_t j = 0; j < kColumns; ++j) panel[k * kColumns + j] = *b.from(k, j).data;
    }
  }
  std::size_t r = 0;
  for (; r + kRows <= rows; r += kRows)
    add_tile<kRows, kStrips>(depth, a.from(r, 0), panel.data(), c + r * c_step, c_step);
  for (; r < rows; ++r) add_tile<1, kStrips>(depth, a.from(r, 0), panel.data(), c + r * c_step, c_step);
}

/// c += a · b for one block of the depth. `columns` are whole strips; the rows of c are `c_step` apart. Local.
template <class T>
void add_block(std::size_t rows, std::size_t depth, std::size_t columns, Factor<T> a, Factor<T> b, T* c,
               std::size_t c_step) {
  constexpr std::size_t kRowsInCache = 128;
  for (std::size_t r = 0; r < rows; r += kRowsInCache) {
    const std::size_t count = std::min(kRowsInCache, rows - r);
    std::size_t j = 0;
    for (; j + 2 * kStrip<T> <= columns; j += 2 * kStrip<T>)
      add_panel<2>(count, depth, a.from(r, 0), b.from(0, j), c + r * c_step + j, c_step);
    if (j < columns) add_panel<1>(count, depth, a.from(r, 0), b.from(0, j), c + r * c_step + j, c_step);
  }
}

} // namespace ps::avx2
