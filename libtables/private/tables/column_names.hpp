// What the columns of many tables are called. All functions are local.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string_view>

#include "tables/table.hpp"

namespace tables {

enum class Meaning {
  source,
  target,
  vertex, ///< the id in a table of vertices
  weight,
  measure, ///< may be a weight, where nothing is called so
  time,
  change,   ///< whether an edge is inserted or deleted
  relation, ///< the kind of an edge
  row       ///< the number or key of a row
};

/// Capitals and punctuation do not count, nor does a type as in "weight:float" and ":START_ID(Person)".
[[nodiscard]] bool means(std::string_view column, Meaning meaning);
/// The position of the one column that is called so; nothing if there are none or several.
[[nodiscard]] std::optional<std::size_t> only_column(std::span<const Column> columns, Meaning meaning);
/// Whether a data frame has added this column for its row numbers.
[[nodiscard]] bool is_frame_index(std::string_view column);

} // namespace tables
