// A header path of 0.1.
#pragma once

#include <concepts>
#include <string>
#include <string_view>

#include "core/detail/deprecated_header.hpp"
#include "pregel/formats/graph_format.hpp"
#include "pregel/formats/graph_writer.hpp"
#include "pregel/formats/readers.hpp"
#include "pregel/io/text_lines.hpp"

SUPERSTEP_DEPRECATED_HEADER("pregel/formats/graph_writer.hpp")

namespace pregel {

/// The form of 0.1. It is a template so that a string literal is not ambiguous.
[[nodiscard]] GraphFormat format_to_write(std::same_as<std::string_view> auto path) {
  return format_to_write(std::string(path));
}

} // namespace pregel
