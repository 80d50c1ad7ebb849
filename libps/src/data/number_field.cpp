#include "data/number_field.hpp"

#include <cmath>

#include <fmt/format.h>

#include "tables/fields.hpp"

namespace ps {

const char* read_any_real(const char* p, const char* end, double& value) noexcept {
  const char* const stop = tables::parse_decimal(p, end, value);
  if (stop == nullptr || !std::isfinite(value)) return nullptr;
  const std::string_view text(p, stop);
  if (value == 0 && text.find_first_of("123456789") < text.find_first_of("eE")) value = 0; // -1e-400 is not -0
  return stop;
}

std::string why_not_a_number(std::string_view field) {
  if (field.empty()) return "is missing";
  double value = 0;
  const char* const end = field.data() + field.size();
  if (tables::parse_decimal(field.data(), end, value) != end || std::isfinite(value))
    return in_quotes(field) + " is not a number";
  const bool is_too_large = std::isinf(value) && field.find_first_of("0123456789") != field.npos;
  return in_quotes(field) + (is_too_large ? " is too large" : " is not finite");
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
