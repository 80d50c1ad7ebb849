#include "field_cells.hpp"

#include <fmt/format.h>

#include "tables/fields.hpp"

namespace pregel::detail {
namespace {

constexpr std::uint32_t kTicksOfAMicrosecond = 1000;

std::optional<std::uint64_t> integer_cell(tables::Integer value) {
  constexpr std::int64_t kLargest = std::numeric_limits<std::int64_t>::max();
  if (value > kLargest || value < -kLargest) return std::nullopt;
  return static_cast<std::uint64_t>(value);
}

} // namespace

std::optional<std::uint64_t> field_cell_in(const tables::Cell& cell, const FieldType& type) {
  const auto is_in_range = [&](double value) { return value >= type.least && value <= type.most; };
  if (type.kind == FieldKind::real) {
    const std::optional<double> value = real_in(cell);
    return value && is_in_range(*value) ? std::optional(to_cell(*value + 0.0)) : std::nullopt; // -0 becomes 0
  }
  if (type.kind == FieldKind::time) {
    constexpr tables::Ticks kYear10000 = 253'402'300'800 * tables::kTicksAUnit; // later ones are in another unit
    const std::optional<tables::Ticks> ticks = time_in(cell);
    if (!ticks || *ticks >= kYear10000 || *ticks <= -kYear10000) return std::nullopt;
    return integer_cell(*ticks / kTicksOfAMicrosecond);
  }
  const std::optional<tables::Integer> whole = whole_number_in(cell);
  if (type.kind != FieldKind::boolean)
    return whole && is_in_range(static_cast<double>(*whole)) ? integer_cell(*whole) : std::nullopt;
  if (whole && (*whole == 0 || *whole == 1)) return integer_cell(*whole);
  return truth_in(cell);
}

std::string why_no_field(const tables::Cell& cell, const FieldType& type) {
  std::string scratch;
  const std::string text = tables::in_quotes(text_of(cell, scratch));
  if (type.kind == FieldKind::boolean) return text + " is not true, false, 1 or 0";
  if (type.kind == FieldKind::time)
    return text + " is not a time such as 2024-01-31T12:30:00, or in seconds since 1970";
  const std::string reason = text + (type.kind == FieldKind::real ? " is not a number" : " is not a whole number");
  const double unbounded = type.kind == FieldKind::real ? std::numeric_limits<double>::infinity() : 0x1p63;
  const bool has_least = type.least > -unbounded, has_most = type.most < unbounded;
  if (has_least && has_most) return fmt::format("{} from {} to {}", reason, type.least, type.most);
  if (has_most) return fmt::format("{} of at most {}", reason, type.most);
  if (real_in(cell).value_or(0) >= 0x1p63) return reason + " below 2^63";
  if (!has_least && real_in(cell).value_or(0) <= -0x1p63) return reason + " above -2^63";
  return has_least ? fmt::format("{} of at least {}", reason, type.least) : reason;
}

bool looks_like_packed_date(const tables::Cell& cell) {
  const tables::Integer whole = instant_in(cell) ? 0 : whole_number_in(cell).value_or(0);
  if (whole < 19000101 || whole > 21001231) return false;
  const auto digits = static_cast<int>(whole);
  return (std::chrono::year(digits / 10000) / (digits / 100 % 100) / (digits % 100)).ok();
}

std::string field_text(std::uint64_t cell, FieldKind kind) {
  std::string scratch;
  switch (kind) {
    case FieldKind::boolean: return cell != 0 ? "true" : "false";
    case FieldKind::integer: return fmt::to_string(from_cell<std::int64_t>(cell));
    case FieldKind::real: return fmt::to_string(from_cell<double>(cell));
    case FieldKind::time:
      if (from_cell<Time>(cell) == Time::max() || from_cell<Time>(cell) == Time::min()) return "";
      return std::string(text_of(
          tables::Cell::of_integer(from_cell<std::int64_t>(cell), tables::Cell::Kind::time, kTicksOfAMicrosecond),
          scratch));
    default: return fmt::to_string(cell);
  }
}

} // namespace pregel::detail
