// Rows that are needed only once, as for predictions. They are handed over round by round on the rank that has parsed
// them, and are then forgotten.
#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <vector>

#include "ps/detail/data/dataset.hpp"
#include "tables/cell.hpp"

namespace ps {

/// Its functions are called on all ranks, and may communicate.
template <class T>
struct RowSink {
  /// Gets the rows [first, first + count) of `rows`, with the `carried` cells of each. Unless `has_labels`, the labels of
  /// this rank mean nothing.
  std::function<void(const Examples<T>& rows, std::size_t first, std::size_t count, bool has_labels,
                     std::span<const tables::Cell> carried)>
      take;
  /// The rows that a rank has got since the last call follow those of the lower ranks in the source.
  std::function<void()> end_round;
  std::vector<std::size_t> carried{}; ///< positions of further columns of a table
  std::size_t bytes_of_result = 0;    ///< of a row: the larger, the fewer rows take() gets at once
};

/// Whether load_dataset() would read a table. Collective.
[[nodiscard]] bool is_table(const core::Communicator& comm, const DataOptions& options);

/// As load_dataset() for the columns and classes of a model, but the result has no shares. Images and generated rows are
/// loaded first, within DataOptions::memory_limit. Collective.
template <class T>
[[nodiscard]] Dataset<T> stream_dataset(const core::Communicator& comm, const DataOptions& options,
                                        const RowSink<T>& sink);

} // namespace ps
