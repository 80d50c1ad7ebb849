// The attributes that NetworkX writes behind the ends of an edge, as Python prints a dictionary:
//
//   ann bob {'weight': 2.5, 'kind': 'mail'}
//
// All functions are local.
#pragma once

#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace tables {

/// A line that ends with a dictionary. It borrows the line's text.
struct DictionaryLine {
  std::string_view before;                                            ///< the ends
  std::vector<std::pair<std::string_view, std::string_view>> entries; ///< without quotes; None is empty
};

/// Nothing for other lines.
[[nodiscard]] std::optional<DictionaryLine> split_dictionary_line(std::string_view line);

} // namespace tables
