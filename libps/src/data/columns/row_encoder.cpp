#include "data/columns/row_encoder.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

#include <fmt/format.h>

#include "core/mpi/collectives.hpp"
#include "core/reading/table_record.hpp"
#include "core/run/option_name.hpp"
#include "data/number_field.hpp"
#include "tables/vector_cell.hpp"

namespace ps {

template <class T>
double checked_number(const tables::Batch& batch, std::size_t row, std::size_t column, const std::string& advice) {
  const tables::Cell& cell = batch.at(row, column);
  const std::optional<double> value = number_in(cell);
  if (value && std::abs(*value) <= static_cast<double>(std::numeric_limits<T>::max())) return *value;
  std::string scratch;
  const std::string_view text = core::trimmed(text_of(cell, scratch));
  if (text.empty()) batch.refuse(row, column, "the field is empty");
  if (value && std::isfinite(*value)) batch.refuse(row, column, in_quotes(text) + " is too large for single precision");
  const std::string reason = why_not_a_number(text);
  batch.refuse(row, column, reason.ends_with("not a number") ? reason + advice : reason);
}

template <class T>
RowEncoder<T>::RowEncoder(const TableColumns& columns, const DataOptions* training)
    : columns_(columns),
      training_(training),
      is_category_(which_are_categories(columns)),
      origins_(columns.origins),
      unseen_(columns.features.size()),
      filled_(columns.features.size()),
      measures_(training != nullptr && (columns.hashed || training->standardise)),
      moments_(measures_ ? columns.features.size() : 0, weighs_moments()) {
  for (const std::string& name : columns.features) seeds_.push_back(hashed_key(0, name));
  origins_.resize(columns.features.size());
  gaps_.resize(columns.features.size());
  if (measures_) outliers_.grow(columns.features.size());
  for (std::size_t c = 0; c < columns.values.size(); ++c) {
    for (const std::string& text : columns.values[c]) known_.insert(hashed_key(seeds_[c], text));
    gaps_[c] = category_of_gap(columns.values[c]);
  }
  if (training != nullptr && columns.hashed && training->most_categories != 0)
    vocabularies_.assign(columns.features.size(), Vocabulary(training->most_categories));
}

template <class T>
void RowEncoder<T>::encode(const tables::Batch& batch, std::size_t row, double weight, Examples<T>& rows) {
  weight_ = weight;
  const std::size_t count = seeds_.size();
  if (!columns_.hashed) {
    for (std::size_t c = 0; c < count; ++c) rows.dense.push_back(number_at(batch, row, c));
    return;
  }
  bool has_vectors = false;
  for (std::size_t c = 0; c < count; ++c) {
    const tables::Cell& cell = batch.at(row, c);
    // A dense model that has no input for a gap takes the mean.
    const auto has_key_for_gaps = [&] {
      return training_ != nullptr || !columns_.one_hot || !columns_.values[c].empty();
    };
    if (is_category_[c] != 0) {
      const std::string_view text = columns_.unifies ? category_text(cell, scratch_) : text_of(cell, scratch_);
      add_category(c, text.empty() ? std::string_view(gaps_[c]) : text, rows);
    } else if (cell.kind == tables::Cell::Kind::vector) {
      has_vectors = true;
      rows.keys.push_back(c); // a row has a key for each column, and its further entries behind these
      rows.values.push_back(T{0});
    } else if (!number_in(cell) && is_missing(cell) && has_key_for_gaps()) {
      add_category(c, "", rows);
    } else {
      rows.keys.push_back(c);
      rows.values.push_back(number_at(batch, row, c));
    }
  }
  for (std::size_t c = 0; has_vectors && c < count; ++c)
    if (batch.at(row, c).kind == tables::Cell::Kind::vector) add_vector(batch, row, c, rows);
  rows.row_begin.push_back(rows.keys.size());
}

/// An element has the key of the category whose text is its index.
template <class T>
void RowEncoder<T>::add_vector(const tables::Batch& batch, std::size_t row, std::size_t column, Examples<T>& rows) {
  const tables::VectorCell vector(batch.at(row, column));
  for (std::size_t entry = 0; entry < vector.entries(); ++entry) {
    const fmt::format_int index(vector.index(entry));
    const auto value = static_cast<T>(vector.value(entry));
    if (!std::isfinite(value))
      batch.refuse(row, column, fmt::format("element {} is missing or not finite", index.str()));
    if (value == 0) continue;
    rows.keys.push_back(bounded_category(hashed_key(seeds_[column], {index.data(), index.size()}), columns_.hash_bits));
    rows.values.push_back(value);
  }
}

template <class T>
void RowEncoder<T>::add_category(std::size_t column, std::string_view text, Examples<T>& rows) {
  const std::uint64_t key = hashed_key(seeds_[column], text);
  rows.keys.push_back(bounded_category(key, columns_.hash_bits));
  rows.values.push_back(T{1});
  if (!vocabularies_.empty()) vocabularies_[column].add(key, text);
  const bool is_listed = !known_.empty() && is_category_[column] != 0 && !columns_.values[column].empty();
  if (is_listed && !known_.contains(key)) ++unseen_[column];
}

template <class T>
T RowEncoder<T>::number_at(const tables::Batch& batch, std::size_t row, std::size_t column) {
  const tables::Cell& cell = batch.at(row, column);
  std::optional<double> value = number_in(cell);
  if (!value || !(std::abs(*value) <= static_cast<double>(std::numeric_limits<T>::max()))) [[unlikely]] {
    const bool may_hash = training_ != nullptr && training_->hashing != Hashing::never;
    if (may_hash && is_missing(cell)) {
      needs_hashing_ = true;
      throw tables::Enough();
    }
    if (is_missing(cell) && !columns_.means.empty()) {
      value = columns_.means[column];
      ++filled_[column];
    } else {
      std::string advice = "; " + core::option_name("ignore") + " leaves a column out";
      if (may_hash) advice += ", " + core::option_name("categories") + " takes its values as categories";
      value = checked_number<T>(batch, row, column, advice);
    }
  }
  if (measures_ && weight_ != 0) outliers_.add(column, *value);
  const auto number = static_cast<T>(*value - origins_[column]);
  if (weighs_moments())
    moments_.add(column, number, weight_);
  else if (measures_)
    moments_.add(column, number);
  return number;
}

template <class T>
std::vector<std::string> RowEncoder<T>::finish(const core::Communicator& comm, TableColumns& columns) {
  const auto name_of = [&](std::size_t c) { return "column " + in_quotes(columns.features[c]); };
  std::vector<std::string> warnings;
  core::all_reduce(comm, std::span(filled_), core::Reduce::sum);
  for (std::size_t c = 0; c < filled_.size(); ++c) {
    if (filled_[c] == 0) continue;
    warnings.push_back(
        fmt::format("{}: {} missing values count as the mean, because the model has no feature for them; a "
                    "first training with missing values or categories gives it one",
                    name_of(c), filled_[c]));
  }
  if (!measures_) return warnings;
  moments_.finish(comm, columns.centres, columns.factors, columns.hashed ? 0 : training_->penalty);
  columns.values = Vocabulary::unite(comm, std::exchange(vocabularies_, {}));
  columns.means = columns.centres;
  for (std::size_t c = 0; c < origins_.size(); ++c) {
    columns.means[c] += origins_[c];
    if (is_rounding_noise(columns.means[c], columns.factors[c])) columns.factors[c] = 0;
  }
  for (std::string& warning : outliers_.warnings(comm, columns.factors, name_of))
    warnings.push_back(std::move(warning));
  return warnings;
}

std::vector<std::string> warnings_of_unseen(const TableColumns& columns, const std::vector<std::uint64_t>& unseen,
                                            std::size_t rows) {
  std::vector<std::string> warnings;
  for (std::size_t c = 0; c < unseen.size(); ++c) {
    if (2 * unseen[c] <= rows) continue;
    warnings.push_back(
        fmt::format("column {}: {} of {} rows have a category that training has not seen; it has seen {}{}",
                    in_quotes(columns.features[c]), unseen[c], rows, in_quotes(columns.values[c].back()),
                    columns.values[c].size() > 1 ? " and others" : ""));
  }
  return warnings;
}

template class RowEncoder<float>;
template class RowEncoder<double>;
template double checked_number<float>(const tables::Batch&, std::size_t, std::size_t, const std::string&);
template double checked_number<double>(const tables::Batch&, std::size_t, std::size_t, const std::string&);

} // namespace ps
