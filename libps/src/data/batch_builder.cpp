#include <algorithm>

#include "data/row_file.hpp"
#include "ps/detail/data/examples.hpp"

namespace ps {
namespace {

template <class Number>
void prefetch(const Number* first, std::size_t count) {
  constexpr std::size_t kLine = 64 / sizeof(Number), kMostLines = 8; // the processor fetches the rest of a longer row
  for (std::size_t i = 0; i < std::min(count, kMostLines * kLine); i += kLine) __builtin_prefetch(first + i);
  if (count != 0) __builtin_prefetch(first + count - 1);
}

/// Shuffled rows miss the cache: first where a row begins, and then the row.
template <class T>
void prefetch_rows_behind(const Examples<T>& examples, std::span<const std::size_t> which) {
  constexpr std::size_t kAhead = 3;
  if (which.size() <= 2 * kAhead) return;
  const std::size_t near = which[kAhead], far = which[2 * kAhead];
  __builtin_prefetch(&examples.labels[far]);
  if (!examples.is_sparse()) return prefetch(examples.dense.data() + near * examples.features, examples.features);
  __builtin_prefetch(&examples.row_begin[far]);
  const std::size_t first = examples.row_begin[near], count = examples.row_begin[near + 1] - first;
  prefetch(examples.keys.data() + first, count);
  if (!examples.omits_ones()) prefetch(examples.values.data() + first, count);
}

} // namespace

template <class T>
void BatchBuilder<T>::begin(const Examples<T>& examples, std::size_t rows) {
  rows_.rows = rows;
  rows_.features = examples.features;
  rows_.labels.clear();
  rows_.weights.clear();
  rows_.dense.clear();
  rows_.row_begin.clear();
  rows_.keys.clear();
  rows_.values.clear();
  if (examples.is_sparse()) rows_.row_begin.push_back(0);
}

template <class T>
Batch<T> BatchBuilder<T>::range(const Examples<T>& examples, std::size_t first, std::size_t count) {
  if (examples.file) {
    begin(examples, count);
    examples.file->read(first, count, rows_);
    rows_.store_ones();
    return rows_.view();
  }
  if (!examples.omits_ones()) return examples.view().slice(first, count);
  begin(examples, count);
  const std::size_t first_entry = examples.row_begin[first];
  for (std::size_t row = first; row < first + count; ++row)
    rows_.row_begin.push_back(examples.row_begin[row + 1] - first_entry);
  rows_.values.resize(rows_.row_begin.back(), T{1});
  Batch<T> rows = examples.view().slice(first, count);
  rows.row_begin = rows_.row_begin;
  rows.keys = rows.keys.subspan(first_entry, rows_.values.size());
  rows.values = rows_.values;
  return rows;
}

template <class T>
Batch<T> BatchBuilder<T>::gather(const Examples<T>& examples, std::span<const std::size_t> which) {
  begin(examples, which.size());
  if (examples.file) examples.file->gather(which, rows_);
  for (std::size_t i = 0; i < which.size() && !examples.file; ++i) {
    const std::size_t row = which[i];
    prefetch_rows_behind(examples, which.subspan(i));
    rows_.labels.push_back(examples.labels[row]);
    if (!examples.weights.empty()) rows_.weights.push_back(examples.weights[row]);
    if (examples.is_sparse()) {
      const auto first = static_cast<std::ptrdiff_t>(examples.row_begin[row]);
      const auto last = static_cast<std::ptrdiff_t>(examples.row_begin[row + 1]);
      rows_.keys.insert(rows_.keys.end(), examples.keys.begin() + first, examples.keys.begin() + last);
      if (!examples.omits_ones())
        rows_.values.insert(rows_.values.end(), examples.values.begin() + first, examples.values.begin() + last);
      rows_.row_begin.push_back(rows_.keys.size());
    } else {
      const auto first = examples.dense.begin() + static_cast<std::ptrdiff_t>(row * examples.features);
      rows_.dense.insert(rows_.dense.end(), first, first + static_cast<std::ptrdiff_t>(examples.features));
    }
  }
  rows_.store_ones();
  return rows_.view();
}

template class BatchBuilder<float>;
template class BatchBuilder<double>;

} // namespace ps
