// The columns of a table whose parts were written at different times. All functions are local.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "tables/table.hpp"

namespace tables {

/// Adds the columns of the part `path` to `columns`, those of the parts from `first_path` on. They are matched by name,
/// in any order and capitals, and types widen. Returns the position of each of `others`.
std::vector<std::size_t> unite_columns(std::vector<Column>& columns, const std::string& first_path,
                                       const std::vector<Column>& others, const std::string& path);

/// What one file states of its columns, to be sent to other ranks.
[[nodiscard]] std::string packed_columns(const std::vector<Column>& columns);
[[nodiscard]] std::vector<Column> unpacked_columns(std::string_view bytes);

/// The most specific content that fits the text of a column in all `rows`.
[[nodiscard]] Content content_seen(const std::vector<std::vector<std::string>>& rows, std::size_t column);

} // namespace tables
