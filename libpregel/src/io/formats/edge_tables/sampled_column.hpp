// What the first values of a column show. All functions are local.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "tables/cell.hpp"

namespace pregel {

/// From so many rows on, a pattern in the values is no accident.
inline constexpr std::size_t kRowsThatShowAPattern = 12;

class SampledColumn {
 public:
  explicit SampledColumn(const std::vector<std::string>& cells);

  [[nodiscard]] std::size_t rows() const noexcept { return rows_; }
  [[nodiscard]] std::size_t distinct() const noexcept { return values_.size(); }
  /// No value comes twice.
  [[nodiscard]] bool is_key() const noexcept { return rows_ > 1 && values_.size() == rows_; }
  /// Of numbers or times.
  [[nodiscard]] bool ascends() const;
  /// All are seconds since 1970, or thousandths of these and so on, between 1980 and 2100.
  [[nodiscard]] bool has_epoch_times() const;
  [[nodiscard]] bool is_mostly_zero() const;

  /// Both have numbers, or both words, and these not of two fixed lengths, as hashes beside addresses.
  [[nodiscard]] bool is_like(const SampledColumn& other) const noexcept;
  /// The share of its different values that `other` has too.
  [[nodiscard]] double share_in(const SampledColumn& other) const;
  /// The smaller of that share and the other's.
  [[nodiscard]] double overlap(const SampledColumn& other) const;
  /// No row has a larger number than in `other`.
  [[nodiscard]] bool never_exceeds(const SampledColumn& other) const;

 private:
  std::size_t rows_;
  std::set<std::string> values_;       // without nulls
  std::vector<tables::Ticks> numbers_; // by row; empty unless all are numbers or times
  std::size_t zeros_ = 0;
  bool has_words_ = false;
  std::size_t fixed_length_ = 0; // of words that all have one, if it is that of a hash or an address
};

} // namespace pregel
