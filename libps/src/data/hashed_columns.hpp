// The columns of a table as sparse rows. A number has its column's position as its key. A category, and a missing value,
// is a feature of its own with the value 1, under a hash of the column's name and the text (Weinberger et al., "Feature
// hashing for large scale multitask learning", ICML 2009). Models store these keys, so the hash must never change.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/exact_sum.hpp"
#include "core/mpi/communicator.hpp"
#include "core/random.hpp"
#include "tables/table.hpp"

namespace ps {

/// Booleans count as 0 and 1. Local, as the next two.
[[nodiscard]] std::optional<double> number_in(const tables::Cell& cell);

/// Null, or NA, N/A, NaN, null, None or ? in any case.
[[nodiscard]] bool is_missing(const tables::Cell& cell);

/// From 2^62 to 2^63 - 1. `seed`: 0 for a column's name, and the result of that for its texts.
[[nodiscard]] inline std::uint64_t hashed_key(std::uint64_t seed, std::string_view text) noexcept {
  std::uint64_t hash = seed + text.size(), word = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    word = word << 8U | static_cast<unsigned char>(text[i]);
    if (i % 8 == 7) hash = core::mix64(hash ^ word);
  }
  return core::mix64(core::mix64(hash) ^ word) >> 2U | std::uint64_t{1} << 62U;
}

/// For each of these columns, whether it holds categories: whether at most a third of the values in its first
/// rows are numbers. Collective.
[[nodiscard]] std::vector<char> find_categories(const core::Communicator& comm, const tables::Table& table,
                                                const std::vector<std::size_t>& columns);

/// Means and deviations of columns, with the same bits on any number of ranks.
class ColumnMoments {
 public:
  /// Local, as add().
  explicit ColumnMoments(std::size_t columns) : sums_(2 * columns), counts_(columns) {}
  void add(std::size_t column, double value) noexcept {
    sums_[2 * column].add(value);
    sums_[2 * column + 1].add(value * value);
    ++counts_[column];
  }
  /// The means over all ranks, and the factors that make the deviations 1; a constant column has the factor 0. Collective.
  void finish(const core::Communicator& comm, std::vector<double>& means, std::vector<double>& factors);

 private:
  std::vector<core::ExactSum> sums_; // of the values and of their squares
  std::vector<std::uint64_t> counts_;
};

} // namespace ps
