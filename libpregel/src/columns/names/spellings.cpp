#include "columns/names/spellings.hpp"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <optional>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace pregel {
namespace {

constexpr std::size_t kBytesOfUuid = 16, kFewestBytes = 8;

std::string with_hyphens(std::string_view digits) {
  return fmt::format("{}-{}-{}-{}-{}", digits.substr(0, 8), digits.substr(8, 4), digits.substr(12, 4),
                     digits.substr(16, 4), digits.substr(20));
}

std::optional<std::vector<unsigned char>> bytes_in(std::string_view name) {
  const auto may_occur = [](char c) { return c == '-' || std::isxdigit(static_cast<unsigned char>(c)) != 0; };
  if (name.size() < 2 * kFewestBytes || !std::ranges::all_of(name, may_occur)) return std::nullopt;
  std::string digits(name);
  std::erase(digits, '-');
  const bool is_uuid = digits.size() == 2 * kBytesOfUuid && with_hyphens(digits) == name;
  if ((digits != name && !is_uuid) || digits.size() % 2 != 0) return std::nullopt;
  std::vector<unsigned char> bytes(digits.size() / 2);
  for (std::size_t i = 0; i < bytes.size(); ++i) std::from_chars(&digits[2 * i], &digits[2 * i + 1] + 1, bytes[i], 16);
  return bytes;
}

} // namespace

std::vector<std::string> other_spellings(std::string_view name) {
  const std::optional<std::vector<unsigned char>> bytes = bytes_in(name);
  if (!bytes) return {};
  const std::string lower = fmt::format("{:02x}", fmt::join(*bytes, ""));
  const std::string upper = fmt::format("{:02X}", fmt::join(*bytes, ""));
  std::vector<std::string> spellings{lower, upper, std::string(bytes->begin(), bytes->end())};
  if (bytes->size() == kBytesOfUuid) spellings.insert(spellings.end(), {with_hyphens(lower), with_hyphens(upper)});
  std::erase(spellings, name);
  return spellings;
}

} // namespace pregel
