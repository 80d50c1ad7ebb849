// Between the cells of tables and those of fields (pregel/detail/columns/field_types.hpp). All functions are local.
#pragma once

#include <optional>
#include <string>

#include "pregel/detail/columns/field_types.hpp"
#include "tables/cell.hpp"

namespace pregel::detail {

/// For booleans, numbers and times; nothing if `cell` has no value of that type. A number as a time is in seconds since 1970.
[[nodiscard]] std::optional<std::uint64_t> field_cell_in(const tables::Cell& cell, const FieldType& type);
/// Why not, as "'x' is not a whole number from 0 to 255".
[[nodiscard]] std::string why_no_field(const tables::Cell& cell, const FieldType& type);
/// Whether it is a number such as 20240131, which as seconds would be a time in 1970.
[[nodiscard]] bool looks_like_packed_date(const tables::Cell& cell);
/// The reverse of field_cell_in(), also for the number of a vertex.
[[nodiscard]] std::string field_text(std::uint64_t cell, FieldKind kind);

} // namespace pregel::detail
