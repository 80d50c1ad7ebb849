// Rows of features with their labels: what a worker trains on, and the batches it takes from them.
//
// T is float or double. A label is a number: a target (ridge), 0 or 1 (logistic), a class 0 .. C-1 (softmax and
// networks). Features are a dense matrix or, where most are zero, compressed sparse rows.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

namespace ps {

/// Some rows, by reference: a dense matrix or compressed sparse rows. The members of the other form are empty.
template <class T>
struct Batch {
  std::size_t rows = 0;                   ///< number of labels
  std::size_t features = 0;               ///< columns, also those that are zero in all rows
  std::span<const T> dense;               ///< rows x features, row by row
  std::span<const std::size_t> row_begin; ///< row r has the entries [row_begin[r], row_begin[r + 1])
  std::span<const std::uint64_t> keys;    ///< feature of each entry, from 0; ascending within a row, unless hashed
  std::span<const T> values;              ///< value of each entry
  std::span<const T> labels;              ///< one per row
  std::span<const T> weights{};           ///< factor of each row's loss; empty: 1

  /// Local.
  [[nodiscard]] T weight(std::size_t row) const noexcept { return weights.empty() ? T{1} : weights[row]; }
  /// True for compressed sparse rows. Local.
  [[nodiscard]] bool is_sparse() const noexcept { return !row_begin.empty(); }
  /// Rows [first, first + count), with their labels if there are any. Local.
  [[nodiscard]] Batch slice(std::size_t first, std::size_t count) const noexcept {
    Batch part = *this;
    part.rows = count;
    if (is_sparse())
      part.row_begin = row_begin.subspan(first, count + 1);
    else
      part.dense = dense.subspan(first * features, count * features);
    if (!labels.empty()) part.labels = labels.subspan(first, count);
    if (!weights.empty()) part.weights = weights.subspan(first, count);
    return part;
  }
};

namespace detail {
/// Consecutive rows.
struct RowRun {
  std::size_t first, count;
};
} // namespace detail

template <class T>
class RowFile; // src/data/row_file.hpp

/// Rows that own their memory, in the layout of Batch; or rows on disk, which BatchBuilder reads.
template <class T>
struct Examples {
  std::size_t rows = 0;               ///< number of labels
  std::size_t features = 0;           ///< columns, also those that are zero in all rows
  std::vector<T> dense;               ///< rows x features, row by row
  std::vector<std::size_t> row_begin; ///< rows + 1 entries when sparse, else empty
  std::vector<std::uint64_t> keys;    ///< feature of each entry, from 0; ascending within a row, unless hashed
  std::vector<T> values;              ///< value of each entry; with DataOptions::omits_ones none, if all are 1
  std::vector<T> labels;              ///< one per row
  std::shared_ptr<RowFile<T>> file{}; ///< if not null it has all rows, and the vectors have none
  std::vector<T> weights{};           ///< factor of each row's loss; empty: 1

  /// True for compressed sparse rows. Local.
  [[nodiscard]] bool is_sparse() const noexcept { return !row_begin.empty(); }
  /// True if all values are 1, and are not stored. Local.
  [[nodiscard]] bool omits_ones() const noexcept { return values.size() < keys.size(); }
  /// Stores them. Local.
  void store_ones() { values.resize(keys.size(), T{1}); }
  /// All rows, which must be in memory with their values. Local.
  [[nodiscard]] Batch<T> view() const noexcept {
    return {rows, features, dense, row_begin, keys, values, labels, weights};
  }
};

/// Copies chosen rows next to each other. Keeps its memory from batch to batch; a batch is valid until the next call.
template <class T>
class BatchBuilder {
 public:
  /// The rows `which` of `examples`, in that order; a row may occur several times. PsError if rows on disk cannot be
  /// read. Local.
  [[nodiscard]] Batch<T> gather(const Examples<T>& examples, std::span<const std::size_t> which);
  /// Rows [first, first + count); those in memory with their values are not copied. The same error. Local.
  [[nodiscard]] Batch<T> range(const Examples<T>& examples, std::size_t first, std::size_t count);
  /// The rows of the last gather(). Local.
  [[nodiscard]] const Examples<T>& gathered() const noexcept { return rows_; }

 private:
  void begin(const Examples<T>& examples, std::size_t rows);

  Examples<T> rows_;
};

extern template class BatchBuilder<float>;
extern template class BatchBuilder<double>;

} // namespace ps
