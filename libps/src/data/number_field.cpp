#include "data/number_field.hpp"

#include <fmt/format.h>

namespace ps {

std::string why_not_a_number(std::string_view field) {
  if (field.empty()) return "is missing";
  double value = 0;
  const char* const end = field.data() + field.size();
  if (tables::parse_decimal(field.data(), end, value) != end || std::isfinite(value))
    return in_quotes(field) + " is not a number";
  return in_quotes(field) + (field.find_first_of("0123456789") != field.npos ? " is too large" : " is not finite");
}

std::string in_quotes(std::string_view field) {
  constexpr std::size_t kLongest = 40;
  std::string text = "'";
  for (const char c : field.substr(0, kLongest)) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte < 0x20 || byte == 0x7f)
      text += fmt::format("\\x{:02x}", byte);
    else
      text += c;
  }
  return text + (field.size() > kLongest ? "…'" : "'");
}

} // namespace ps
