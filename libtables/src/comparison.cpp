#include "comparison.hpp"

#include <cmath>
#include <compare>
#include <limits>
#include <tuple>

#include <fmt/format.h>

#include "core/reading/table_record.hpp"
#include "core/run/option_name.hpp"
#include "tables/decimal_commas.hpp"
#include "tables/fields.hpp"

namespace tables {
namespace {

using Order = std::optional<std::weak_ordering>; // nothing if a cell is of another type

std::optional<ExactNumber> exact_number_in(const Cell& cell) {
  const std::optional<double> real = real_in(cell);
  if (real && std::abs(*real) < kFirstInexactInteger) return ExactNumber{*real};
  if (real) {
    const bool has_point = cell.is_text() && cell.text().ends_with(".0");
    return ExactNumber{*real, integer_in(has_point ? Cell::of_text(cell.text().substr(0, cell.size - 2)) : cell)};
  }
  if (cell.kind == Cell::Kind::boolean) return ExactNumber{static_cast<double>(cell.integer)};
  if (is_nan(cell)) return ExactNumber{std::numeric_limits<double>::quiet_NaN()};
  return std::nullopt;
}

std::optional<ExactNumber> exact_number_in(const Cell& cell, Spelling spelling) {
  const auto number = spelling.has_decimal_commas && cell.is_text() ? with_decimal_point(cell.text()) : std::nullopt;
  return exact_number_in(number ? Cell::of_text(*number) : cell);
}

/// NaN equals itself and is above all numbers, as in DuckDB, PostgreSQL, Spark and polars.
std::weak_ordering order_of(const ExactNumber& a, const ExactNumber& b) {
  if (a.whole && b.whole) return *a.whole <=> *b.whole;
  if (std::isnan(a.real) || std::isnan(b.real)) return std::isnan(a.real) <=> std::isnan(b.real);
  if (a.real == b.real) return std::weak_ordering::equivalent;
  return a.real < b.real ? std::weak_ordering::less : std::weak_ordering::greater;
}

bool satisfies(std::weak_ordering order, Relation relation) {
  if (std::is_eq(order)) return relation.if_equal;
  return std::is_lt(order) ? relation.if_less : relation.if_greater;
}

Truth truth_of(bool holds) {
  return holds ? Truth::yes : Truth::no;
}

/// Of two numbers that round to the same double. Only their digits can tell decimals apart, and integers beyond 64 bits.
std::weak_ordering order_of_digits(std::string_view one, std::string_view other, bool may_have_fractions) {
  const auto is_plain = [&](std::string_view text) {
    return !text.empty() && text.find_first_not_of(may_have_fractions ? "0123456789." : "0123456789",
                                                   text.starts_with('-') ? 1 : 0) == text.npos;
  };
  if (!is_plain(one) || !is_plain(other)) return std::weak_ordering::equivalent;
  const auto magnitude = [](std::string_view text) {
    text.remove_prefix(std::min(text.find_first_not_of("-0"), text.size()));
    const std::size_t point = std::min(text.find('.'), text.size());
    return std::tuple(point, text.substr(0, point), text.substr(point, text.substr(point).find_last_not_of(".0") + 1));
  };
  return one.starts_with('-') ? magnitude(other) <=> magnitude(one) : magnitude(one) <=> magnitude(other);
}

/// `other` is null for the comparison's own value, here and below.
Order order_numbers(const Comparison& with, const Cell& cell, const Cell* other) {
  if (with.falls_back && (has_leading_zero(cell) || (other != nullptr && has_leading_zero(*other)))) return {};
  const std::optional<ExactNumber> a = exact_number_in(cell, with.of_left);
  std::optional<ExactNumber> b = other != nullptr ? exact_number_in(*other, with.of_right) : with.number;
  if (!a || !b) return {};
  // A float that was stored for 0.9 equals 0.9, as in DuckDB and NumPy.
  if (cell.kind == Cell::Kind::single && other == nullptr) b->real = static_cast<double>(static_cast<float>(b->real));
  const std::weak_ordering order = order_of(*a, *b);
  if (std::is_neq(order) || !cell.is_text() || (other != nullptr && !other->is_text())) return order;
  return order_of_digits(cell.text(), other != nullptr ? other->text() : with.text,
                         with.of_left.is_exact && (other == nullptr || with.of_right.is_exact));
}

Order order_times(const Comparison& with, const Cell& cell, const Cell* other, std::uint64_t& noticed) {
  const std::optional<Moment> a = moment_in(cell, with.of_left.dates);
  const std::optional<Moment> b = other != nullptr ? moment_in(*other, with.of_right.dates) : Moment{with.ticks};
  if (!a || !b) return {};
  if (!with.by_clock) return a->ticks <=> b->ticks;
  const std::weak_ordering by_clock = a->ticks + a->ahead.value_or(0) <=> b->ticks;
  if (satisfies(by_clock, with.relation) != satisfies(a->ticks <=> b->ticks, with.relation)) ++noticed;
  return by_clock;
}

Order order_clocks(const Comparison& with, const Cell& cell, const Cell* other) {
  const std::optional<double> a = clock_in(cell), b = other != nullptr ? clock_in(*other) : with.number.real;
  if (!a || !b) return {};
  return order_of({*a}, {*b});
}

std::optional<bool> flag_in(const Cell& cell) {
  const std::optional<Integer> number = integer_in(cell);
  if (number == 0 || number == 1) return number == 1;
  return truth_in(cell);
}

Order order_truths(const Comparison& with, const Cell& cell, const Cell* other) {
  const std::optional<bool> a = flag_in(cell), b = other != nullptr ? flag_in(*other) : with.truth;
  if (!a || !b) return {};
  return *a <=> *b;
}

std::weak_ordering order_texts(const Comparison& with, const Cell& cell, const Cell* other) {
  std::string scratch, other_scratch;
  return text_of(cell, scratch) <=> (other != nullptr ? text_of(*other, other_scratch) : with.text);
}

Order order_cells(const Comparison& with, const Cell& cell, const Cell* other, std::uint64_t& noticed) {
  switch (with.as) {
    case Comparison::As::number: return order_numbers(with, cell, other);
    case Comparison::As::time: return order_times(with, cell, other, noticed);
    case Comparison::As::clock: return order_clocks(with, cell, other);
    case Comparison::As::truth: return order_truths(with, cell, other);
    case Comparison::As::text: break;
  }
  if (with.notices_text && cell.is_text() && cell.text() == with.text) ++noticed;
  return order_texts(with, cell, other);
}

void require_clear_date(const Batch& batch, std::size_t row, std::size_t column, DateOrder order) {
  const Cell& cell = batch.at(row, column);
  if (cell.is_text() && !moment_in(cell, order) && is_local_date(cell.text()))
    batch.refuse(row, column, why_no_date(cell.text(), order));
}

Truth holds_with_null(Relation relation, bool both_are_null) {
  return relation.compares_nulls ? truth_of(both_are_null) : Truth::unknown;
}

std::size_t key_of(std::string_view text) noexcept {
  return std::hash<std::string_view>()(text);
}

std::size_t key_of(double number) noexcept {
  return std::hash<double>()(number);
}

std::size_t key_of_float(double number) noexcept {
  return std::hash<float>()(static_cast<float>(number));
}

std::size_t key_of(Ticks ticks) noexcept {
  return static_cast<std::size_t>(ticks);
}

/// The bytes of the first character.
std::size_t first_character(std::string_view text) noexcept {
  std::size_t bytes = 1;
  while (bytes < text.size() && (static_cast<unsigned char>(text[bytes]) & 0xc0U) == 0x80) ++bytes;
  return bytes;
}

} // namespace

bool Comparison::classify() {
  const Cell value = Cell::of_text(text);
  if (text.starts_with("0x") && is_long_code(value)) return false;
  if (const std::optional<ExactNumber> found = real_in(value) ? exact_number_in(value) : std::nullopt) {
    as = As::number;
    number = *found;
  } else if (const std::optional<Moment> moment = moment_in(value)) {
    as = As::time;
    ticks = moment->ticks;
    by_clock = !moment->ahead;
  } else if (const std::optional<bool> flag = truth_in(value)) {
    as = As::truth;
    truth = *flag;
  }
  return as != As::text;
}

Truth Comparison::holds(const Batch& batch, std::size_t row, std::uint64_t& noticed) const {
  const Cell& cell = batch.at(row, left);
  if (as == As::number && !right && !falls_back && !of_left.has_decimal_commas && !of_left.is_exact &&
      cell.kind != Cell::Kind::single) { // the usual case, in short
    const std::optional<double> real = real_in(cell);
    if (real && std::abs(*real) < kFirstInexactInteger)
      return truth_of(*real == number.real  ? relation.if_equal
                      : *real < number.real ? relation.if_less
                                            : relation.if_greater);
  }
  const Cell* const other = right ? &batch.at(row, *right) : nullptr;
  const bool other_is_null = other != nullptr && other->is_null();
  if (cell.is_null() || other_is_null) return holds_with_null(relation, cell.is_null() && other_is_null);
  if (const Order order = order_cells(*this, cell, other, noticed)) return truth_of(satisfies(*order, relation));
  if (as == As::time) {
    require_clear_date(batch, row, left, of_left.dates);
    if (right) require_clear_date(batch, row, *right, of_right.dates);
  }
  if (falls_back && !relation.is_ordering()) return truth_of(satisfies(order_texts(*this, cell, other), relation));
  const bool other_says_null = other != nullptr && is_word_for_null(*other);
  if (is_word_for_null(cell) || other_says_null)
    return holds_with_null(relation, is_word_for_null(cell) && other_says_null);
  if (as == As::number && cell.is_text() && !real_in(cell) && with_decimal_point(cell.text()))
    batch.refuse(row, left, why_not_a_real(cell.text(), "value to compare"));
  std::string scratch, other_scratch;
  batch.refuse(
      row, left,
      fmt::format("{} cannot be compared with {} in {}; to compare text, write COLUMN::text",
                  in_quotes(text_of(cell, scratch)),
                  other != nullptr ? in_quotes(text_of(*other, other_scratch)) : text, core::option_name("where")));
}

bool Comparison::reads_like(const Comparison& other) const noexcept {
  return left == other.left && as == other.as && of_left == other.of_left && falls_back == other.falls_back &&
         by_clock == other.by_clock;
}

std::vector<std::size_t> Comparison::keys_of_value() const {
  std::vector<std::size_t> keys;
  if (as == As::text || falls_back) keys.push_back(key_of(text));
  if (as == As::number || as == As::clock) keys.push_back(key_of(number.real));
  if (as == As::number) keys.push_back(key_of_float(number.real));
  if (as == As::time) keys.push_back(key_of(ticks));
  if (as == As::truth) keys.push_back(truth ? 1 : 0);
  return keys;
}

void Comparison::for_each_key(const Cell& cell, core::FunctionRef<void(std::size_t)> visit) const {
  if (std::string scratch; as == As::text || falls_back) visit(key_of(text_of(cell, scratch)));
  if (const auto found = as == As::number ? exact_number_in(cell, of_left) : std::nullopt)
    visit(cell.kind == Cell::Kind::single ? key_of_float(found->real) : key_of(found->real));
  if (const auto moment = as == As::time ? moment_in(cell, of_left.dates) : std::nullopt) {
    visit(key_of(moment->ticks));
    visit(key_of(moment->ticks + moment->ahead.value_or(0)));
  }
  if (const auto clock = as == As::clock ? clock_in(cell) : std::nullopt) visit(key_of(*clock));
  if (const auto flag = as == As::truth ? flag_in(cell) : std::nullopt) visit(*flag ? 1 : 0);
}

std::optional<double> clock_in(const Cell& cell) {
  std::string_view text = cell.is_text() ? core::trimmed(cell.text()) : "";
  const std::size_t colon = text.find(':');
  if (colon < 1 || colon > 2 || text.find_first_not_of("0123456789:.") != std::string_view::npos) return std::nullopt;
  const std::optional<Integer> hours = integer_in(Cell::of_text(text.substr(0, colon)));
  text.remove_prefix(colon + 1);
  const std::optional<Integer> minutes = integer_in(Cell::of_text(text.substr(0, 2)));
  if (!hours || !minutes || text.size() < 2 || (text.size() > 2 && text[2] != ':')) return std::nullopt;
  const std::optional<double> seconds = text.size() == 2 ? 0 : real_in(Cell::of_text(text.substr(3)));
  if (!seconds) return std::nullopt;
  return static_cast<double>(60 * (60 * *hours + *minutes)) + *seconds;
}

bool is_like(std::string_view text, std::string_view pattern) noexcept {
  std::optional<std::string_view> after_wildcard; // of the pattern, behind its last %
  std::string_view retry;                         // the text that this % has left
  while (!text.empty()) {
    if (pattern.starts_with('%')) {
      pattern.remove_prefix(1);
      after_wildcard = pattern;
      retry = text;
    } else if (pattern.starts_with('_') || pattern.starts_with(text.front())) {
      text.remove_prefix(pattern.starts_with('_') ? first_character(text) : 1);
      pattern.remove_prefix(1);
    } else if (after_wildcard) {
      retry.remove_prefix(first_character(retry));
      text = retry;
      pattern = *after_wildcard;
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of('%') == std::string_view::npos;
}

} // namespace tables
