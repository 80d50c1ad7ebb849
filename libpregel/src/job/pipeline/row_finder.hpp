// Finds the rows of a table for some vertices, wherever these rows are, and fetches their cells.
//
// Each row is announced to the keeper of its vertex (rows_by_key.hpp). A rank asks the keepers where its vertices' rows
// are, and then the ranks that have them for one column after the other.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "pregel/detail/job/pipeline/vertex_table.hpp"
#include "pregel/graph/item_exchange.hpp"

namespace pregel::detail {

/// Members are collective unless marked.
class RowFinder {
 public:
  /// `wanted` are ids of `names`, which may be null; each should occur few times. InputError on all ranks if `table` has
  /// several rows for a vertex.
  RowFinder(const VertexTable& table, std::span<const GlobalId> wanted, const NameDirectory* names);

  /// Positions in `wanted`, ascending. Local.
  [[nodiscard]] const std::vector<std::size_t>& found() const noexcept { return found_; }
  /// Whether every rank has found all of its vertices. Local.
  [[nodiscard]] bool has_found_all() const noexcept { return has_found_all_; }

  /// `column` has a cell for each row of the table. Returns one for each wanted vertex.
  template <class T>
  [[nodiscard]] std::vector<T> fetch(const std::vector<T>& column, T missing) {
    if (is_aligned_) return column;
    std::vector<T> cells(wanted_count_, missing);
    requests_.reply([&](std::size_t j) { return column[asked_[j]]; },
                    [&](std::size_t i, T cell) { cells[found_[i]] = cell; });
    return cells;
  }
  /// The same, with empty texts for the vertices that the table lacks.
  [[nodiscard]] std::vector<std::string> fetch(const std::vector<std::string>& column);

 private:
  struct Place {
    std::int32_t rank = -1; // none
    std::uint32_t row = 0;
  };

  [[nodiscard]] std::vector<Place> places_of(const VertexTable& table, std::span<const GlobalId> wanted,
                                             const NameDirectory* names);

  ItemExchange exchange_;
  Requests requests_{exchange_};         // one for each of found_
  std::span<const std::uint32_t> asked_; // rows of this rank
  std::vector<std::size_t> found_;
  std::size_t wanted_count_;
  bool is_aligned_ = false; // the rows of every rank are those that it wants
  bool has_found_all_ = false;
};

} // namespace pregel::detail
