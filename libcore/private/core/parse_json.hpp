// Parses JSON text. Each unit that calls nlohmann::json::parse() itself compiles the parser again.
#pragma once

#include <string_view>

#include <nlohmann/json_fwd.hpp>

namespace core::detail {

/// Throws nlohmann::json::parse_error if the text is not JSON.
nlohmann::json parse_json(std::string_view text);

/// Returns a value whose is_discarded() is true if the text is not JSON.
nlohmann::json parse_json_or_discard(std::string_view text);

} // namespace core::detail
