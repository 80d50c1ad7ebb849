// Whether a line of a text names its columns. All functions are local.
#pragma once

#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "tables/table.hpp"

namespace tables {

using Record = std::vector<std::string>;

enum class FirstLine {
  names,  ///< the usual ones, or those that the user has chosen
  header, ///< words above values of another form
  unknown,
  record
};

/// What a `line` is, by itself and by the `rows` below it.
[[nodiscard]] FirstLine judge_line(const Source& source, const Record& line, std::span<const Record> rows);
/// Whether an id of the `line` comes again. Joined files repeat their header, which does not count.
[[nodiscard]] bool has_recurring_id(const Source& source, const Record& line, std::span<const Record> rows);
[[nodiscard]] std::set<std::string> in_small_letters(const Record& line);
/// Whether a column is chosen by a name, which only a header can have.
[[nodiscard]] bool chooses_by_name(const Source& source);

[[nodiscard]] inline bool is_number(std::string_view field) {
  return real_in(Cell::of_text(field)).has_value();
}
/// A number or a time in any spelling, as 0,5 and 31/01/2024.
[[nodiscard]] bool is_numeric(std::string_view field);

} // namespace tables
