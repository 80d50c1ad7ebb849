// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "pregel/text/fields.hpp"
#include "pregel/text/text_lines.hpp"

SUPERSTEP_DEPRECATED_HEADER("pregel/text/text_lines.hpp")

namespace pregel {

/// The form of 0.1: with `kWholeLine`, parse_line() gets the first byte of a line even if it is blank.
template <bool kBlankCounts, bool kWholeLine, class ParseLine, class Explain>
[[nodiscard]] std::optional<BadLine> for_each_line(std::string_view lines, ParseLine&& parse_line, Explain&& explain) {
  const auto parse = [&](const char* p) {
    while (kWholeLine && p != lines.data() && p[-1] != '\n') --p;
    return parse_line(p);
  };
  return for_each_line<kBlankCounts>(lines, parse, explain);
}

} // namespace pregel
