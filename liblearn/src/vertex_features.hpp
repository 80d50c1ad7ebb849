// How the columns of a table of vertices become the inputs of a graph network. It is fitted over all ranks when a network
// is trained, and stored with it.
//
// Input c is column c. Each category is an input behind these, with the value 1. Numbers are standardised, unless they
// are counts, as of words: the table has 100 columns of numbers or more, less than a quarter of these numbers are not
// zero, and at most half of their column. Each such column is divided by the root mean square of what is not zero in
// it, and then the counts of each row by their number.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/mpi/communicator.hpp"

namespace learn {

/// Rows by local vertex. Those of doubles ascend by column.
template <class Value>
struct VertexRows {
  struct Entry {
    std::uint32_t column;
    Value value;
  };
  std::vector<std::size_t> row_begin;
  std::vector<Entry> entries;
};

/// The same on all ranks.
struct FeaturePreparation {
  /// The latter is the rule of 0.3.0: a column is divided by its largest magnitude, and a row by its sum.
  static constexpr std::uint8_t kCount = 2, kShare = 1;

  std::vector<std::string> names;                   ///< of the columns
  std::vector<std::vector<std::string>> categories; ///< by column, ascending; none for numbers
  std::vector<std::uint8_t> is_count{};             ///< 0, kCount or kShare; by column, as the next two
  std::vector<double> centres{},                    ///< of a count: what it is divided by
      factors{};

  /// Local.
  [[nodiscard]] std::size_t inputs() const noexcept;
  /// Sets the last three members. `rows` have what is not zero: NaN for a missing number, and for a category its place
  /// from 1. Without `by_column`, all columns of a sparse table are kShare. Collective.
  void fit(const core::Communicator& comm, const VertexRows<double>& rows, bool by_column);
  /// The inputs for such rows. Local.
  [[nodiscard]] VertexRows<float> apply(const VertexRows<double>& rows) const;
};

} // namespace learn
