// Whether the first line of a text names its columns. All functions are local.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tables/table.hpp"

namespace tables {

using Record = std::vector<std::string>;

struct HeaderEvidence {
  bool is_list = false;
  std::vector<Record> records{};              ///< the first ones; at least one
  std::optional<Record> comment{};            ///< the last one before them, without its sign
  std::optional<Record> first_of_next_part{}; ///< if there is such a part
};

enum class HeaderPlace { first_line, comment, none };

struct HeaderChoice {
  HeaderPlace place = HeaderPlace::none;
  bool is_doubtful = false;
};

[[nodiscard]] HeaderChoice choose_header(const Source& source, const HeaderEvidence& evidence);

[[nodiscard]] inline bool is_number(std::string_view field) {
  return real_in(Cell::of_text(field)).has_value();
}

} // namespace tables
