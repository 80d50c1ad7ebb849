#include "models/layers/products.hpp"

#include <algorithm>

#include <Eigen/Core>

#include "core/avx2_dispatch.hpp"
#ifdef SUPERSTEP_DISPATCHES_AVX2
#include "models/layers/avx2_product.hpp"
#endif

namespace ps {
namespace {

constexpr std::size_t kLanes = 16; // running sums of a dot product: one register of floats where they are widest
constexpr std::size_t kTiny = 32;  // rows + depth + columns below which loops are used; Eigen's own limit is 20

/// Sizes that today's processors have at least: first level 32 KiB, second 1 MiB, third 4 MiB.
void fix_block_sizes() {
  static const bool fixed = [] {
    Eigen::setCpuCacheSizes(32 << 10, 1 << 20, 4 << 20);
    return true;
  }();
  (void)fixed;
}

bool suits_loops(std::size_t rows, std::size_t depth, std::size_t columns) {
  return rows <= 1 || depth <= 1 || columns <= 1 || rows + depth + columns < kTiny;
}

template <class T>
T dot(std::size_t count, const T* a, const T* b) {
  T lanes[kLanes] = {};
  std::size_t i = 0;
  for (; i + kLanes <= count; i += kLanes) {
    for (std::size_t lane = 0; lane < kLanes; ++lane) lanes[lane] += a[i + lane] * b[i + lane];
  }
  for (std::size_t lane = 0; i + lane < count; ++lane) lanes[lane] += a[i + lane] * b[i + lane];
  for (std::size_t half = kLanes / 2; half != 0; half /= 2) {
    for (std::size_t lane = 0; lane < half; ++lane) lanes[lane] += lanes[lane + half];
  }
  return lanes[0];
}

template <class T>
using RowMajor = Eigen::Matrix<T, Eigen::Dynamic, Eigen::Dynamic, Eigen::RowMajor>;

template <class T>
Eigen::Map<const RowMajor<T>> matrix(const T* data, std::size_t rows, std::size_t columns) {
  return {data, static_cast<Eigen::Index>(rows), static_cast<Eigen::Index>(columns)};
}
template <class T>
Eigen::Map<RowMajor<T>> matrix(T* data, std::size_t rows, std::size_t columns) {
  return {data, static_cast<Eigen::Index>(rows), static_cast<Eigen::Index>(columns)};
}

#ifdef SUPERSTEP_DISPATCHES_AVX2
/// c += a · b for the leading columns that avx2_product.hpp can take. Returns their number. Eigen adds in another order
/// in a last, partial strip, so it keeps that one, with enough columns not to treat the rest as a tiny product.
template <class T, class A, class B>
Eigen::Index add_whole_strips(const A& a, const B& b, T* c) {
  constexpr Eigen::Index kStrip = avx2::kStrip<T>, kFewestForEigen = 16;
  const Eigen::Index taken = b.cols() % kStrip == 0 ? b.cols() : (b.cols() - kFewestForEigen) / kStrip * kStrip;
  Eigen::Index block = a.cols(), block_columns = b.cols(), block_rows = a.rows();
  Eigen::internal::computeProductBlockingSizes<T, T>(block, block_columns, block_rows);
  if (taken <= 0 || block > Eigen::Index{avx2::kDeepestBlock}) return 0;
  const auto factor = [](const auto& m) {
    return avx2::Factor<T>{m.data(), static_cast<std::size_t>(m.rowStride()), static_cast<std::size_t>(m.colStride())};
  };
  for (Eigen::Index k = 0; k < a.cols(); k += block)
    avx2::add_block(a.rows(), std::min(block, a.cols() - k), taken, factor(a).from(0, k), factor(b).from(k, 0), c,
                    b.cols());
  return taken;
}
#endif

/// c += a · b.
template <class T, class A, class B>
void add_large_product(const A& a, const B& b, T* c) {
  fix_block_sizes();
  Eigen::Index left = b.cols();
#ifdef SUPERSTEP_DISPATCHES_AVX2
  if (core::use_avx2) left -= add_whole_strips(a, b, c);
#endif
  if (left != 0) matrix(c, a.rows(), b.cols()).rightCols(left).noalias() += a * b.rightCols(left);
}

} // namespace

template <class T>
void add_product(std::size_t rows, std::size_t depth, std::size_t columns, const T* a, const T* b, T* c) {
  if (!suits_loops(rows, depth, columns)) {
    add_large_product(matrix(a, rows, depth), matrix(b, depth, columns), c);
    return;
  }
  for (std::size_t r = 0; r < rows; ++r) {
    if (columns == 1) {
      c[r] += dot(depth, a + r * depth, b);
      continue;
    }
    for (std::size_t k = 0; k < depth; ++k) add_multiple(columns, a[r * depth + k], b + k * columns, c + r * columns);
  }
}

template <class T>
void add_transposed_product(std::size_t rows, std::size_t depth, std::size_t columns, const T* a, const T* b, T* c) {
  if (!suits_loops(rows, depth, columns)) {
    add_large_product(matrix(a, depth, rows).transpose(), matrix(b, depth, columns), c);
    return;
  }
  for (std::size_t k = 0; k < depth; ++k) {
    if (columns == 1) {
      add_multiple(rows, b[k], a + k * rows, c);
      continue;
    }
    for (std::size_t r = 0; r < rows; ++r) add_multiple(columns, a[k * rows + r], b + k * columns, c + r * columns);
  }
}

template <class T>
void set_product_transposed(std::size_t rows, std::size_t depth, std::size_t columns, const T* a, const T* b, T* c) {
  if (!suits_loops(rows, depth, columns)) {
    std::fill_n(c, rows * columns, T{0});
    add_large_product(matrix(a, rows, depth), matrix(b, columns, depth).transpose(), c);
    return;
  }
  for (std::size_t r = 0; r < rows; ++r) {
    for (std::size_t j = 0; j < columns; ++j) c[r * columns + j] = dot(depth, a + r * depth, b + j * depth);
  }
}

template <class T>
T dot_product(std::size_t count, const T* a, const T* b) {
  return dot(count, a, b);
}

template <class T>
void add_rows(std::size_t rows, std::size_t columns, const T* matrix, T* sums) {
  for (std::size_t r = 0; r < rows; ++r) {
    for (std::size_t j = 0; j < columns; ++j) sums[j] += matrix[r * columns + j];
  }
}

template <class T>
void set_rows(std::size_t rows, std::size_t columns, const T* row, T* matrix) {
  for (std::size_t r = 0; r < rows; ++r) std::copy_n(row, columns, matrix + r * columns);
}

#define PS_INSTANTIATE(T)                                                                              \
  template void add_product(std::size_t, std::size_t, std::size_t, const T*, const T*, T*);            \
  template void add_transposed_product(std::size_t, std::size_t, std::size_t, const T*, const T*, T*); \
  template void set_product_transposed(std::size_t, std::size_t, std::size_t, const T*, const T*, T*); \
  template T dot_product(std::size_t, const T*, const T*);                                             \
  template void add_rows(std::size_t, std::size_t, const T*, T*);                                      \
  template void set_rows(std::size_t, std::size_t, const T*, T*);
PS_INSTANTIATE(float)
PS_INSTANTIATE(double)
#undef PS_INSTANTIATE

} // namespace ps
