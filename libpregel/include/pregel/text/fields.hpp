// The fields of a text line: ids, weights, names, and what ends them. tables/fields.hpp describes them.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "pregel/input/types.hpp"
#include "tables/fields.hpp"

namespace pregel {

using tables::end_of_field, tables::ends_field, tables::is_blank, tables::skip_blanks;
using tables::in_quotes, tables::split_columns, tables::why_not_a_weight, tables::why_not_an_id;
using tables::kFieldPadding, tables::kLargestId;
using tables::parse_field, tables::parse_value, tables::parse_weight;

namespace detail {
using tables::detail::DigitGroup, tables::detail::kPowersOfTen, tables::detail::read_digits;
using tables::detail::value_of_digits;
} // namespace detail

/// The name in double quotes with which a line begins, without them; a doubled quote is a quote. Nothing for other
/// lines. Local.
[[nodiscard]] std::optional<std::string> quoted_name(std::string_view line);

} // namespace pregel
