// The characters of UTF-8 text.
#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <string>
#include <string_view>

namespace core::detail {

/// The bytes of the first character of `text`, which is not empty; 0 if they are no UTF-8.
[[nodiscard]] inline std::size_t utf8_character_bytes(std::string_view text) noexcept {
  const auto first = static_cast<unsigned char>(text.front());
  if (first < 0x80) return 1;
  const auto more = static_cast<unsigned>(std::countl_one(first)) - 1;
  if (more == 0 || more > 3 || more >= text.size()) return 0;
  unsigned code = first & (0x3fU >> more);
  for (const char c : text.substr(1, more)) {
    if ((static_cast<unsigned char>(c) & 0xc0U) != 0x80) return 0;
    code = code << 6U | (static_cast<unsigned char>(c) & 0x3fU);
  }
  constexpr std::array<unsigned, 3> kLeast{0x80, 0x800, 0x10000};
  const bool is_surrogate = code >= 0xd800 && code < 0xe000;
  return code < kLeast[more - 1] || code > 0x10ffff || is_surrogate ? 0 : more + 1;
}

/// printable(), with bytes that are no UTF-8 written as \\xNN too, so that a program can decode every message.
[[nodiscard]] std::string printable_utf8(std::string_view text);

} // namespace core::detail
