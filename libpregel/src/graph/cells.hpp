// Reading the columns of a checkpoint. Its checksums tell damage, not who wrote it: that a column has an element for
// each row is checked where it is read.
#pragma once

#include <span>
#include <string>

#include "core/detail/checkpoint/table.hpp"
#include "pregel/error.hpp"

namespace pregel {

/// The column of this name, with one element of `type` a row. core::Error if there is none, or it has lists. Local.
[[nodiscard]] inline const core::checkpoint::Column& column_of(const core::checkpoint::Table& table,
                                                               const std::string& name,
                                                               const core::checkpoint::ElementType& type) {
  const core::checkpoint::Column& column = table.find(name, type);
  if (column.is_list)
    throw GraphError("column " + name + " of table " + table.name() + " has lists, not one element a row");
  return column;
}

/// The elements of a column, one a row; the same errors. Local.
template <class T>
[[nodiscard]] std::span<const T> cells_of(const core::checkpoint::Table& table, const std::string& name) {
  constexpr core::checkpoint::ElementType kType = core::checkpoint::element_type<T>();
  const core::checkpoint::Column& column = column_of(table, name, kType);
  return {reinterpret_cast<const T*>(column.data.data()), column.elements()};
}

} // namespace pregel
