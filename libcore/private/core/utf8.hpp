// Messages as valid UTF-8.
#pragma once

#include <string>
#include <string_view>

namespace core::detail {

/// printable(), with bytes that are no UTF-8 written as \\xNN too, so that a program can decode every message.
[[nodiscard]] std::string printable_utf8(std::string_view text);

} // namespace core::detail
