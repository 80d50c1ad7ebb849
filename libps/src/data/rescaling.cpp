#include "data/rescaling.hpp"

#include <algorithm>
#include <utility>

#include "data/columns/hashed_columns.hpp"

namespace ps {

OneHotInputs one_hot_inputs(const TableColumns& columns) {
  OneHotInputs inputs;
  std::uint64_t next = columns.features.size();
  for (std::size_t c = 0; c < columns.values.size(); ++c) {
    const std::uint64_t seed = hashed_key(0, columns.features[c]);
    for (const std::string& text : columns.values[c]) inputs[hashed_key(seed, text)] = next++;
  }
  return inputs;
}

std::size_t one_hot_width(const TableColumns& columns) {
  std::size_t width = columns.features.size();
  for (const std::vector<std::string>& values : columns.values) width += values.size();
  return width;
}

Rescaling::Rescaling(const TableColumns& columns, bool lacks_origins, double weight_factor)
    : weight_factor_(weight_factor) {
  if (columns.one_hot) inputs_ = std::make_shared<const OneHotInputs>(one_hot_inputs(columns));
  if (columns.hashed && columns.categories.size() == columns.features.size()) return;
  centres_ = columns.centres;
  factors_ = columns.factors;
  for (std::size_t c = 0; c < centres_.size(); ++c) {
    if (!lacks_origins && !columns.origins.empty()) centres_[c] += columns.origins[c];
    if (!columns.hashed && centres_[c] != 0) centred_.push_back(c);
  }
}

template <class T>
void Rescaling::store_zeros_of_centred(Examples<T>& rows, std::size_t first) const {
  const std::size_t begin = rows.row_begin[first];
  std::vector<std::uint64_t> keys;
  std::vector<T> values;
  const auto is_plain = [&](std::uint64_t key) { return key >= centres_.size() || centres_[key] == 0; };
  keys.reserve((rows.row_begin.size() - 1 - first) * centred_.size() +
               static_cast<std::size_t>(std::ranges::count_if(std::span(rows.keys).subspan(begin), is_plain)));
  values.reserve(keys.capacity());
  for (std::size_t r = first, e = begin; r + 1 < rows.row_begin.size(); ++r) {
    const std::size_t end = rows.row_begin[r + 1];
    for (auto wanted = centred_.begin(); e < end || wanted != centred_.end();) {
      const bool is_stored = e < end && (wanted == centred_.end() || rows.keys[e] <= *wanted);
      keys.push_back(is_stored ? rows.keys[e] : *wanted);
      values.push_back(is_stored ? rows.values[e++] : T{0});
      if (wanted != centred_.end() && *wanted == keys.back()) ++wanted;
    }
    rows.row_begin[r + 1] = begin + keys.size();
  }
  if (begin == 0) {
    rows.keys = std::move(keys);
    rows.values = std::move(values);
    return;
  }
  rows.keys.resize(begin);
  rows.keys.insert(rows.keys.end(), keys.begin(), keys.end());
  rows.values.resize(begin);
  rows.values.insert(rows.values.end(), values.begin(), values.end());
}

template <class T>
void Rescaling::apply(Examples<T>& rows, std::size_t first) const {
  for (std::size_t r = first; r < rows.weights.size(); ++r) rows.weights[r] *= static_cast<T>(weight_factor_);
  if (centres_.empty() && !inputs_) return;
  const std::size_t columns = centres_.size();
  const auto standardise = [&](T& value, std::size_t c) {
    value = static_cast<T>((value - centres_[c]) * factors_[c]);
  };
  if (!rows.is_sparse()) {
    for (std::size_t begin = first * columns; begin + columns <= rows.dense.size(); begin += columns)
      for (std::size_t c = 0; c < columns; ++c) standardise(rows.dense[begin + c], c);
    return;
  }
  rows.store_ones();
  if (!centred_.empty()) store_zeros_of_centred(rows, first);
  for (std::size_t e = rows.row_begin[first]; e < rows.keys.size(); ++e) {
    std::uint64_t& key = rows.keys[e];
    if (key < columns) standardise(rows.values[e], key);
    if (!inputs_ || key < kLeastHashedKey) continue;
    const auto input = inputs_->find(key);
    key = input != inputs_->end() ? input->second : 0;
    if (input == inputs_->end()) rows.values[e] = 0;
  }
}

template void Rescaling::apply(Examples<float>&, std::size_t) const;
template void Rescaling::apply(Examples<double>&, std::size_t) const;

} // namespace ps
