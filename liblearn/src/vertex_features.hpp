// How the columns of a table of vertices become the inputs of a graph network. It is fitted over all ranks when a network
// is trained, and stored with it.
//
// Input c is column c. Each category is an input behind these, with the value 1. If at least a quarter of all numbers are
// not zero, each column is standardised. Else, as for word counts, each is divided by its largest magnitude, and then the
// numbers of each row by the sum of their magnitudes. A missing number then counts as 0.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/mpi/communicator.hpp"

namespace learn {

/// Rows by local vertex, each ascending by column.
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
  std::vector<std::string> names;                   ///< of the columns
  std::vector<std::vector<std::string>> categories; ///< by column, ascending; none for numbers
  bool standardises = false;
  std::vector<double> centres{},
      factors{}; ///< by column; without `standardises`, the largest magnitudes and no factors

  /// Local.
  [[nodiscard]] std::size_t inputs() const noexcept;
  /// Sets the last three members. `rows` have what is not zero: NaN for a missing number, and for a category its place
  /// from 1. Collective.
  void fit(const core::Communicator& comm, const VertexRows<double>& rows);
  /// The inputs for such rows. Local.
  [[nodiscard]] VertexRows<float> apply(const VertexRows<double>& rows) const;
};

} // namespace learn
