#include "core/error.hpp"

#include <utf8.h>

#include "core/utf8.hpp"

namespace core {

static std::string escaped_byte(unsigned byte) {
  constexpr std::string_view kHex = "0123456789abcdef";
  return {'\\', 'x', kHex[byte >> 4U], kHex[byte & 15U]};
}

std::string printable(std::string_view text) {
  const auto byte = [&](std::size_t i) { return i < text.size() ? static_cast<unsigned char>(text[i]) : 0U; };
  const auto begins_c1 = [&](std::size_t i) { return byte(i) == 0xc2 && (byte(i + 1) & 0xe0U) == 0x80; }; // in UTF-8
  std::string shown;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const unsigned c = byte(i);
    if ((c < 0x20 && c != '\n' && c != '\t') || c == 0x7f || begins_c1(i) || begins_c1(i - 1))
      shown += escaped_byte(c);
    else
      shown += text[i];
  }
  return shown;
}

std::string detail::printable_utf8(std::string_view text) {
  std::string valid;
  for (auto next = text.begin(); next != text.end();) {
    const auto invalid = utf8::find_invalid(next, text.end());
    valid.append(next, invalid);
    if (invalid == text.end()) break;
    valid += escaped_byte(static_cast<unsigned char>(*invalid));
    next = invalid + 1;
  }
  return printable(valid);
}

static std::string bounded(std::string line) {
  constexpr std::size_t kLongest = 2000, kKept = 900;
  if (line.size() <= kLongest) return line;
  const auto character_at = [&](std::size_t i) {
    for (int k = 0; k < 3 && (static_cast<unsigned char>(line[i]) & 0xc0U) == 0x80; ++k) --i;
    return i;
  };
  return line.substr(0, character_at(kKept)) + " … " + line.substr(character_at(line.size() - kKept));
}

Error::Error(const std::string& message, ExitCode code)
    : std::runtime_error(bounded(detail::printable_utf8(message))), exit_code_(code) {}

InputError::InputError(const std::string& message) : Error(message, ExitCode::bad_input) {}

} // namespace core
