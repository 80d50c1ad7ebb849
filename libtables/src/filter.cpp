#include "tables/filter.hpp"

#include <cmath>
#include <compare>

#include <fmt/format.h>

#include "core/error.hpp"
#include "core/run/option_name.hpp"
#include "tables/fields.hpp"

namespace tables {
namespace {

using As = Comparison::As;

/// Sets how the value is compared, if it is no plain text.
void classify(Comparison& comparison) {
  const Cell value = Cell::of_text(comparison.text);
  if (const std::optional<double> real = real_in(value)) {
    comparison.as = As::number;
    comparison.real = *real;
    comparison.integer = integer_in(value);
  } else if (const std::optional<Ticks> instant = instant_in(value)) {
    comparison.integer = instant;
    comparison.as = As::time;
  } else if (const std::optional<bool> truth = truth_in(value)) {
    comparison.integer = truth;
    comparison.as = As::truth;
  }
}

class ConditionParser {
 public:
  explicit ConditionParser(std::string_view text) : text_(text), rest_(text) {}

  std::vector<Comparison> parse() {
    std::vector<Comparison> all{comparison()};
    while (!at_end()) {
      if (lower_case(word()) != "and") refuse("comparisons are joined by `and`; quote a value that has blanks");
      all.push_back(comparison());
    }
    return all;
  }

 private:
  static constexpr std::string_view kSigns = "<>=!", kQuotes = "'\"`";

  [[noreturn]] void refuse(std::string_view reason) const {
    throw core::InputError(fmt::format("{} \"{}\": {}", core::option_name("where"), text_, reason));
  }
  bool at_end() {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\n"), rest_.size()));
    return rest_.empty();
  }
  bool at_quote() { return !at_end() && kQuotes.find(rest_.front()) != std::string_view::npos; }
  std::string_view take(std::size_t count) {
    const std::string_view taken = rest_.substr(0, count);
    rest_.remove_prefix(taken.size());
    return taken;
  }

  /// In quotes, a doubled quote is a quote.
  std::string word() {
    if (!at_quote()) {
      const std::string_view plain = take(rest_.find_first_of(" \t\n<>=!()&|"));
      if (plain.empty()) refuse("expected comparisons such as score>=0.9, joined by `and`");
      return std::string(plain);
    }
    const char quote = rest_.front();
    std::string quoted;
    while (rest_.starts_with(quote)) {
      const std::size_t end = rest_.find(quote, 1);
      if (end == std::string_view::npos) refuse("a quote is not closed");
      quoted += take(end + 1).substr(1);
    }
    quoted.pop_back();
    return quoted;
  }

  Comparison comparison() {
    Comparison found;
    found.column = word();
    const std::string_view sign = at_end() ? "" : take(rest_.find_first_not_of(kSigns));
    found.if_less = sign == "<" || sign == "<=" || sign == "!=" || sign == "<>";
    found.if_equal = sign == "=" || sign == "==" || sign == "<=" || sign == ">=";
    found.if_greater = sign == ">" || sign == ">=" || sign == "!=" || sign == "<>";
    if (!found.if_less && !found.if_equal && !found.if_greater)
      refuse(fmt::format("expected one of = != < <= > >= after {}", in_quotes(found.column)));
    const bool quoted = at_quote();
    found.text = word();
    if (quoted) return found;
    classify(found);
    if (lower_case(found.text) == "null") refuse("no comparison with null holds; quote the word if it is text");
    if (found.as == As::text && found.text.find_first_of("+-.0123456789") == 0)
      refuse(in_quotes(found.text) + " is no number and no time of ISO 8601; quote it if it is text");
    return found;
  }

  std::string_view text_, rest_;
};

template <class T>
std::optional<std::partial_ordering> order_of(const std::optional<T>& cell, T value) {
  return cell ? std::optional<std::partial_ordering>(*cell <=> value) : std::nullopt;
}

/// Nothing if the cell is of another kind.
std::optional<std::partial_ordering> compare(const Cell& cell, const Comparison& with) {
  const Integer integer = with.integer.value_or(0);
  std::string scratch;
  switch (with.as) {
    case As::time: return order_of(instant_in(cell), integer);
    case As::truth: return order_of(truth_in(cell), integer != 0);
    case As::text: return text_of(cell, scratch) <=> with.text;
    case As::number: break;
  }
  // A float that was stored for 0.9 equals 0.9, as in DuckDB and NumPy.
  if (cell.kind == Cell::Kind::single) return cell.real <=> static_cast<double>(static_cast<float>(with.real));
  if (cell.kind == Cell::Kind::real) return cell.real <=> with.real;
  if (const auto whole = with.integer ? order_of(integer_in(cell), integer) : std::nullopt) return whole;
  return order_of(real_in(cell), with.real);
}

} // namespace

bool Comparison::adapt_to(Content content) {
  if (content == Content::unknown || content == Content::text) return true;
  classify(*this);
  if (content == Content::time) return as == As::time;
  if (content == Content::boolean) return as == As::truth;
  return content != Content::unsupported && as == As::number;
}

bool Comparison::holds(const Batch& batch, std::size_t row, std::size_t position) const {
  const Cell& cell = batch.at(row, position);
  if (cell.is_null()) return false;
  const std::optional<std::partial_ordering> order = compare(cell, *this);
  if (order) return std::is_lt(*order) ? if_less : std::is_gt(*order) ? if_greater : std::is_eq(*order) && if_equal;
  std::string scratch;
  batch.refuse(row, position,
               fmt::format("{} cannot be compared with {} in {}; quote the value to compare text",
                           in_quotes(text_of(cell, scratch)), text, core::option_name("where")));
}

std::vector<Comparison> parse_condition(std::string_view text) {
  return text.empty() ? std::vector<Comparison>() : ConditionParser(text).parse();
}

} // namespace tables
