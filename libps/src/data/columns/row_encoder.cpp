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

std::string advice_for_decimal_marks() {
  return fmt::format("choose with {} or {}", core::option_name("decimal-comma"), core::option_name("decimal-point"));
}

/// Among percentages, a bare 0.07 is what a program has made of 7 %. A bare 7 may be that too, or lack its sign.
static void require_percent_sign(const tables::Batch& batch, std::size_t row, std::size_t column, double value) {
  std::string scratch;
  const std::string_view text = core::trimmed(text_of(batch.at(row, column), scratch));
  if (text.contains('%')) return;
  batch.refuse(row, column,
               fmt::format("among percentages, {} may mean {:g} % or {:g} %; write it with its sign", in_quotes(text),
                           value, 100 * value));
}

template <class T>
double checked_number(const tables::Batch& batch, std::size_t row, std::size_t column, const tables::Notation& notation,
                      const std::string& advice) {
  const tables::Cell& cell = batch.at(row, column);
  const std::optional<double> value = number_in(cell, notation);
  if (value && std::abs(*value) <= static_cast<double>(std::numeric_limits<T>::max())) return *value;
  std::string scratch;
  const std::string_view text = core::trimmed(text_of(cell, scratch));
  if (text.empty()) batch.refuse(row, column, "the field is empty");
  if (value && std::isfinite(*value)) batch.refuse(row, column, in_quotes(text) + " is too large for single precision");
  if (notation.is_ambiguous(cell))
    batch.refuse(
        row, column,
        fmt::format("the comma in {} may mark thousands or decimals; {}", in_quotes(text), advice_for_decimal_marks()));
  const std::string reason = why_not_a_number(text);
  const std::string like_others = !notation.unit.empty()         ? " in " + in_quotes(notation.unit)
                                  : notation.decimal_mark == ',' ? " with a decimal comma"
                                                                 : "";
  batch.refuse(row, column, reason.ends_with("not a number") ? reason + like_others + advice : reason);
}

template <class T>
RowEncoder<T>::RowEncoder(const TableColumns& columns, const DataOptions* training)
    : columns_(columns),
      training_(training),
      origins_(columns.origins),
      notations_(columns.features.size()),
      known_(columns),
      measures_(training != nullptr && (columns.hashed || training->standardise)),
      moments_(measures_ ? columns.features.size() : 0, weighs_moments()) {
  const std::vector<char> is_category = which_are_categories(columns);
  for (const std::string& name : columns.features) {
    const std::size_t c = seeds_.size();
    seeds_.push_back(hashed_key(0, name));
    if (is_category[c] != 0)
      kinds_.push_back(std::ranges::contains(columns.texts, name) ? Kind::text : Kind::category);
    else
      kinds_.push_back(columns.limits.contains(c) ? Kind::limited_number : Kind::number);
  }
  origins_.resize(columns.features.size());
  gaps_.resize(columns.features.size());
  for (std::size_t c = 0; c < columns.values.size(); ++c) gaps_[c] = category_of_gap(columns.values[c]);
  if (training != nullptr && columns.hashed && training->most_categories != 0)
    vocabularies_.assign(columns.features.size(), Vocabulary(training->most_categories));
}

template <class T>
void RowEncoder<T>::encode(const tables::Batch& batch, std::size_t row, double weight, Examples<T>& rows) {
  weight_ = weight;
  const std::size_t count = seeds_.size();
  if (!columns_.hashed) {
    for (std::size_t c = 0; c < count; ++c) rows.dense.push_back(number_at(batch, row, c).value_or(0));
    return;
  }
  bool has_lists = false;
  for (std::size_t c = 0; c < count; ++c) {
    const tables::Cell& cell = batch.at(row, c);
    if (kinds_[c] == Kind::category) {
      std::string_view text = columns_.unifies ? category_text(cell, scratch_) : text_of(cell, scratch_);
      if (text.empty()) text = gaps_[c];
      const std::uint64_t own = hashed_key(seeds_[c], text), key = known_.look_up(c, own, text);
      if (key == own) {
        add_category(c, key, text, rows);
      } else {
        rows.keys.push_back(bounded_category(key, columns_.hash_bits));
        rows.values.push_back(T{1});
      }
    } else if (kinds_[c] == Kind::text) {
      has_lists = true;
    } else if (cell.kind == tables::Cell::Kind::vector) {
      has_lists = true;
      rows.keys.push_back(c); // a row has a key for each column but texts, and its further entries behind these
      rows.values.push_back(T{0});
    } else if (const std::optional<T> number = number_at(batch, row, c)) {
      rows.keys.push_back(c);
      rows.values.push_back(*number);
    } else {
      add_category(c, hashed_key(seeds_[c], ""), "", rows);
    }
  }
  for (std::size_t c = 0; has_lists && c < count; ++c) {
    if (kinds_[c] == Kind::text) {
      for (const std::string_view word : words_.split(text_of(batch.at(row, c), scratch_), columns_.word_pairs))
        add_category(c, hashed_key(seeds_[c], word), word, rows);
    } else if (batch.at(row, c).kind == tables::Cell::Kind::vector) {
      add_vector(batch, row, c, rows);
    }
  }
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
void RowEncoder<T>::add_category(std::size_t column, std::uint64_t key, std::string_view text, Examples<T>& rows) {
  rows.keys.push_back(bounded_category(key, columns_.hash_bits));
  rows.values.push_back(T{1});
  if (!vocabularies_.empty()) vocabularies_[column].add(key, text);
}

template <class T>
std::optional<double> RowEncoder<T>::stand_in(const tables::Batch& batch, std::size_t row, std::size_t column,
                                              bool is_code) {
  const bool may_hash = training_ != nullptr && training_->hashing != Hashing::never;
  const tables::Cell& cell = batch.at(row, column);
  if (is_code || is_missing(cell) || (cell.is_text() && core::trimmed(cell.text()) == notations_[column].unit)) {
    // A dense model that has no input for a gap takes the mean.
    if (columns_.hashed && (training_ != nullptr || !columns_.one_hot || !columns_.values[column].empty()))
      return std::nullopt;
    needs_hashing_ = may_hash;
    if (may_hash) throw tables::Enough();
    if (!columns_.means.empty()) return columns_.means[column];
  }
  std::string advice = "; " + core::option_name("ignore") + " leaves a column out";
  if (may_hash) advice += ", " + core::option_name("categories") + " takes its values as categories";
  return checked_number<T>(batch, row, column, notations_[column],
                           training_ != nullptr && !training_->continues ? advice : "");
}

template <class T>
std::optional<T> RowEncoder<T>::number_at(const tables::Batch& batch, std::size_t row, std::size_t column) {
  std::optional<double> value = number_in(batch.at(row, column), notations_[column]);
  const FeatureLimits* const limits = kinds_[column] == Kind::limited_number ? &columns_.limits.at(column) : nullptr;
  const bool is_code = limits != nullptr && value == limits->code;
  if (notations_[column].unit == "%" && value && !is_code && std::abs(*value) > 1)
    require_percent_sign(batch, row, column, *value);
  if (is_code || !value || !(std::abs(*value) <= static_cast<double>(std::numeric_limits<T>::max()))) [[unlikely]]
    value = stand_in(batch, row, column, is_code);
  if (!value) return std::nullopt;
  if (outliers != nullptr && weight_ != 0) outliers->add(column, *value);
  const auto number = static_cast<T>((limits != nullptr ? limited(*value, *limits) : *value) - origins_[column]);
  if (weighs_moments())
    moments_.add(column, number, weight_);
  else if (measures_)
    moments_.add(column, number);
  return number;
}

template <class T>
void RowEncoder<T>::finish(const core::Communicator& comm, TableColumns& columns) {
  if (!measures_) return;
  moments_.finish(comm, columns.centres, columns.factors, columns.hashed ? 0 : training_->penalty);
  columns.values = Vocabulary::unite(comm, std::exchange(vocabularies_, {}));
  columns.means = columns.centres;
  for (std::size_t c = 0; c < origins_.size(); ++c) {
    columns.means[c] += origins_[c];
    if (is_rounding_noise(columns.means[c], columns.factors[c])) columns.factors[c] = 0;
  }
}

template class RowEncoder<float>;
template class RowEncoder<double>;
template double checked_number<float>(const tables::Batch&, std::size_t, std::size_t, const tables::Notation&,
                                      const std::string&);
template double checked_number<double>(const tables::Batch&, std::size_t, std::size_t, const tables::Notation&,
                                       const std::string&);

} // namespace ps
