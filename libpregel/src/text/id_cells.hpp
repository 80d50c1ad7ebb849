// Cells of a table that stand for vertices. All functions are local, and throw a tables::Fault for other cells.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "tables/table.hpp"

namespace pregel {

/// Null, or an empty text.
[[nodiscard]] inline bool is_missing(const tables::Cell& cell) noexcept {
  return cell.is_null() || (cell.is_text() && cell.size == 0);
}

/// A number up to kLargestId, and from 0 on unless it `may_be_negative`.
[[nodiscard]] tables::Integer number_at(const tables::Batch& batch, std::size_t row, std::size_t column,
                                        bool may_be_negative = false);
/// A name, which may lie in `scratch`: no line break and no zero byte.
[[nodiscard]] std::string_view name_at(const tables::Batch& batch, std::size_t row, std::size_t column,
                                       std::string& scratch);

/// The position of the ids in a table of vertices: the column that is called so, else the first. InputError on all ranks
/// if it cannot hold ids.
[[nodiscard]] std::size_t id_column_of(const tables::Table& table);

} // namespace pregel
