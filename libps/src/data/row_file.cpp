#include "data/row_file.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

namespace ps {
namespace {

constexpr std::size_t kWriteBytes = std::size_t{64} << 10;

template <class Number>
void append_bytes(std::vector<std::byte>& bytes, const Number* numbers, std::size_t count) {
  const auto added = std::as_bytes(std::span(numbers, count));
  bytes.insert(bytes.end(), added.begin(), added.end());
}

/// Appends `count` numbers from `bytes`, and returns what follows them.
template <class Number>
const std::byte* take_numbers(const std::byte* bytes, std::size_t count, std::vector<Number>& numbers) {
  if (count == 0) return bytes;
  numbers.resize(numbers.size() + count);
  std::memcpy(&numbers[numbers.size() - count], bytes, count * sizeof(Number));
  return bytes + count * sizeof(Number);
}

} // namespace

template <class T>
void RowFile<T>::take(Examples<T>& examples) {
  const std::size_t rows = examples.labels.size();
  if (rows == 0) return;
  examples.store_ones();
  sparse_ = examples.is_sparse();
  head_ = examples.weights.empty() ? 1 : 2;
  features_ = examples.dense.size() / rows;
  std::vector<std::byte> bytes;
  std::vector<std::uint64_t> ends;
  for (std::size_t r = 0; r < rows; ++r) {
    append_bytes(bytes, &examples.labels[r], 1);
    if (head_ > 1) append_bytes(bytes, &examples.weights[r], 1);
    if (sparse_) {
      const std::size_t first = examples.row_begin[r], count = examples.row_begin[r + 1] - first;
      append_bytes(bytes, examples.keys.data() + first, count);
      append_bytes(bytes, examples.values.data() + first, count);
      ends.push_back(entries_ += count);
    } else {
      append_bytes(bytes, examples.dense.data() + r * features_, features_);
    }
    if (bytes.size() < kWriteBytes && r + 1 < rows) continue;
    rows_.append(bytes);
    if (sparse_) ends_.append(std::as_bytes(std::span(ends)));
    bytes.clear();
    ends.clear();
  }
  Examples<T> emptied;
  emptied.rows = examples.rows;
  emptied.row_begin.resize(sparse_ ? 1 : 0);
  emptied.file = std::move(examples.file);
  examples = std::move(emptied);
}

template <class T>
std::uint64_t RowFile<T>::offset_of(std::size_t row) const {
  if (!sparse_) return std::uint64_t{row} * (head_ + features_) * sizeof(T);
  std::array<std::uint64_t, 1> entries{};
  if (row > 0) ends_.read((row - 1) * sizeof(std::uint64_t), std::as_writable_bytes(std::span(entries)));
  return std::uint64_t{row} * head_ * sizeof(T) + entries[0] * kEntryBytes;
}

template <class T>
void RowFile<T>::read(std::size_t first, std::size_t count, Examples<T>& into) {
  std::vector<std::byte> bytes;
  std::uint64_t begin = offset_of(first);
  for (std::size_t row = first; row < first + count; ++row) {
    const std::uint64_t end = offset_of(row + 1);
    bytes.resize(end - begin);
    rows_.read(std::exchange(begin, end), bytes);
    const std::byte* const rest = take_numbers(take_numbers(bytes.data(), 1, into.labels), head_ - 1, into.weights);
    into.labels.back() = std::max(into.labels.back(), least_label_);
    if (second_class_) into.labels.back() = into.labels.back() == *second_class_ ? 1 : 0;
    if (sparse_) {
      const std::size_t entries = (bytes.size() - head_ * sizeof(T)) / kEntryBytes;
      (void)take_numbers(take_numbers(rest, entries, into.keys), entries, into.values);
      into.row_begin.push_back(into.keys.size());
    } else {
      (void)take_numbers(rest, features_, into.dense);
      for (T& number : std::span(into.dense).last(features_)) number /= divisor_;
    }
  }
  rescaling_.apply(into, into.labels.size() - count);
}

template <class T>
void RowFile<T>::read_ahead(std::size_t first, std::size_t count) {
  const std::uint64_t begin = offset_of(first);
  rows_.read_ahead(begin, offset_of(first + count) - begin);
}

template class RowFile<float>;
template class RowFile<double>;

template <class T>
void RowSpiller<T>::added(std::span<Examples<T>> shares, std::size_t share, std::uint64_t limit) {
  if (limit == 0) return;
  const Examples<T>& rows = shares[share];
  const std::size_t kept = rows.labels.size();
  bytes_ += (rows.weights.empty() ? 1 : 2) * sizeof(T);
  if (rows.is_sparse())
    bytes_ += sizeof(std::size_t) + (rows.keys.size() - rows.row_begin[kept - 1]) * (sizeof(std::uint64_t) + sizeof(T));
  else
    bytes_ += rows.dense.size() / kept * sizeof(T);
  if (bytes_ > limit / 2) spill(shares);
}

template <class T>
void RowSpiller<T>::finish(std::span<Examples<T>> shares) {
  if (has_spilled_) spill(shares);
}

template <class T>
void RowSpiller<T>::spill(std::span<Examples<T>> shares) {
  for (Examples<T>& share : shares) {
    if (!share.file) share.file = std::make_shared<RowFile<T>>();
    share.file->take(share);
  }
  bytes_ = 0;
  has_spilled_ = true;
}

template class RowSpiller<float>;
template class RowSpiller<double>;

} // namespace ps
