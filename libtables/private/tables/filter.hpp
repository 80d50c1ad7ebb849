// Conditions on rows: comparisons joined by `and`, as in
//
//   score >= 0.9 and kind != 'spam' and day < 2024-02-01
//
// The value on the right decides how a cell is compared: as a number, a time, a boolean, or as text byte by byte. As in
// SQL, a null meets no comparison. All functions are local.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "tables/table.hpp"

namespace tables {

struct Comparison {
  enum class As { number, time, truth, text };

  std::string column;
  bool if_less = false, if_equal = false, if_greater = false;
  std::string text; ///< the value, without quotes
  As as = As::text;
  double real = 0;
  std::optional<Integer> integer{}; ///< a number that is whole; the ticks of a time; 0 or 1

  /// Reads a value in quotes as what the column holds. False if the two cannot be compared.
  [[nodiscard]] bool adapt_to(Content content);
  /// Throws a Fault for a cell that cannot be compared.
  [[nodiscard]] bool holds(const Batch& batch, std::size_t row, std::size_t position) const;
};

/// None for an empty text. InputError for what is no condition.
[[nodiscard]] std::vector<Comparison> parse_condition(std::string_view text);

} // namespace tables
