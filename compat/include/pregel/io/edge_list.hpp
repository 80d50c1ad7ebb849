// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "pregel/formats/edge_list.hpp"
#include "pregel/io/text_lines.hpp"

SUPERSTEP_DEPRECATED_HEADER("pregel/formats/edge_list.hpp")

namespace pregel {

/// Calls sink(vertex, value) for each line; a value may be infinite.
template <class Id, class Sink>
[[nodiscard]] std::optional<BadLine> parse_value_lines(std::string_view lines, Sink&& sink) {
  const auto parse_line = [&](const char* p) -> const char* {
    Id vertex{};
    double value = 0;
    p = parse_field(p, vertex);
    if (p == nullptr) return nullptr;
    p = parse_value(skip_blanks(p), value);
    if (p == nullptr) return nullptr;
    p = finish_line(p);
    if (p == nullptr) return nullptr;
    return sink(vertex, value) ? p : nullptr;
  };
  return for_each_line(lines, parse_line, [](std::string_view line) {
    return why_not_columns(line, {Column::vertex, Column::value}, std::is_same_v<Id, std::string_view>);
  });
}

} // namespace pregel
