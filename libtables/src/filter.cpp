// The left operand of a comparison is a column, unless the right one alone names a column. The right operand is a column
// if it names one and has no single quotes. A value in quotes takes the type of its column, as in SQL; the columns of a
// text have the types that their first rows show.
#include "filter.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "core/run/option_name.hpp"
#include "tables/fields.hpp"
#include "time_zone.hpp"

namespace tables {
namespace {

using As = Comparison::As;
using Quotes = Operand::Quotes;

As as_for(Content content) {
  switch (content) {
    case Content::integer:
    case Content::real: return As::number;
    case Content::time: return As::time;
    case Content::boolean: return As::truth;
    default: return As::text;
  }
}

std::string_view plural_of(As as) {
  switch (as) {
    case As::number: return "numbers";
    case As::time: return "times";
    case As::clock: return "times of day";
    case As::truth: return "booleans";
    case As::text: break;
  }
  return "text";
}

std::string_view sign_of(Relation relation) {
  if (relation.compares_nulls) return "is";
  if (!relation.is_ordering()) return relation.if_equal ? "=" : "!=";
  if (relation.if_less) return relation.if_equal ? "<=" : "<";
  return relation.if_equal ? ">=" : ">";
}

/// A number, a time, a boolean or null, without quotes.
bool is_plain_value(const Operand& operand) {
  return operand.quotes == Quotes::none &&
         (Comparison{.text = operand.text}.classify() || lower_case(operand.text) == "null");
}

/// As 31/01/2024 and 1.2.2024, whose bytes are not in the order of time.
bool is_local_date(std::string_view text) {
  const std::string_view date = text.substr(0, text.find(' '));
  const std::size_t first = date.find_first_of("/.-"), last = date.find_last_of("/.-");
  return date.find_first_not_of("0123456789/.-") == std::string_view::npos && first >= 1 && first <= 2 &&
         last > first && last + 5 == date.size();
}

} // namespace

class Filter::Binder {
 public:
  Binder(Filter& filter, const Table& table, const Scan& scan, std::vector<std::size_t>& columns)
      : filter_(filter), table_(table), scan_(scan), columns_(columns), where_(core::option_name("where")) {}

  Node bind(const Condition& condition) {
    Node node{.kind = condition.kind, .comparison = filter_.comparisons_.size()};
    for (const Condition& term : condition.terms) node.terms.push_back(bind(term));
    if (!condition.terms.empty()) return node;
    comparison_ = {.relation = condition.relation, .text = condition.right.text};
    reading_ = {.choice = {.subject = "filter", .value = "", .basis = Basis::only_sensible}};
    if (condition.kind == Condition::Kind::comparison)
      node = bind_comparison(condition.left, condition.right);
    else
      bind_test(condition);
    filter_.comparisons_.push_back(comparison_);
    filter_.readings_.push_back(reading_);
    return node;
  }

  /// A part may have called the column otherwise.
  void doubt_partial_columns() {
    for (const std::size_t position : partial_) {
      if (tested_for_null_.contains(position)) continue;
      const Column& column = table_.layout().columns[position];
      filter_.doubts_.guess(
          "filter", in_quotes(column.name) + " is null in some parts",
          fmt::format("{}, so {} takes it as null there; add `is null` or `is not null` to make this explicit",
                      column.lacking, where_));
    }
  }

 private:
  /// The column of the left operand.
  struct Subject {
    std::size_t position;
    const Column& column;
    Content content; ///< as declared or cast, else as the first rows show
    bool is_inferred;
  };

  Subject subject_of(const Operand& operand) {
    const std::size_t position = table_.position_of(operand.text);
    table_.require_content(position, {Content::text, Content::integer, Content::real, Content::boolean, Content::time},
                           "compared by " + where_);
    const Column& column = table_.layout().columns[position];
    if (!column.lacking.empty()) partial_.insert(position);
    if (operand.cast == Operand::Cast::text) return {position, column, Content::text, false};
    if (column.content != Content::unknown) return {position, column, column.content, false};
    if (std::ranges::count(scan_.names, position) != 0) return {position, column, Content::text, false};
    return {position, column, column.seen, true};
  }

  std::size_t cell_of(std::size_t position) {
    const auto found = std::ranges::find(columns_, position);
    if (found != columns_.end()) return static_cast<std::size_t>(found - columns_.begin());
    columns_.push_back(position);
    return columns_.size() - 1;
  }

  /// A number in quotes is a column only beside another name in such quotes, as in "1" != "2".
  [[nodiscard]] bool names_column(const Operand& operand, const Operand& beside) const {
    if (operand.quotes == Quotes::single || is_plain_value(operand)) return false;
    if (real_in(Cell::of_text(operand.text)) && beside.quotes != Quotes::of_names) return false;
    return table_.find(operand.text).has_value();
  }

  void doubt(std::string warning) {
    reading_.choice.basis = Basis::guess;
    reading_.choice.evidence = std::move(warning);
  }

  /// `is null` and `like`.
  void bind_test(const Condition& condition) {
    const Subject subject = subject_of(condition.left);
    comparison_.left = cell_of(subject.position);
    comparison_.as = subject.is_inferred ? as_for(subject.content) : As::text;
    const bool is_pattern = condition.kind == Condition::Kind::like;
    if (!is_pattern) tested_for_null_.insert(subject.position);
    reading_.choice.value =
        in_quotes(subject.column.name) + (is_pattern ? " like " + in_quotes(comparison_.text) : " is null");
    reading_.choice.basis = Basis::stated;
  }

  Node bind_comparison(Operand left, Operand right) {
    const bool is_named = table_.find(left.text).has_value();
    const bool is_value = left.quotes == Quotes::single || (is_plain_value(left) && !is_named);
    if (is_value && names_column(right, left)) {
      std::swap(left, right);
      std::swap(comparison_.relation.if_less, comparison_.relation.if_greater);
      comparison_.text = right.text;
    }
    const Subject subject = subject_of(left);
    comparison_.left = cell_of(subject.position);
    Node node{.kind = Condition::Kind::comparison, .comparison = filter_.comparisons_.size()};
    if (right.quotes == Quotes::none && lower_case(right.text) == "null") {
      node.is_unknown = !comparison_.relation.compares_nulls;
      if (!node.is_unknown) node.kind = Condition::Kind::is_null;
    } else if (names_column(right, left) && !is_value_after_all(subject, left, right)) {
      bind_columns(subject, subject_of(right));
    } else {
      bind_value(subject, right, left.cast == Operand::Cast::text);
    }
    if (!is_named && table_.layout().has_header && left.text == "1" && (right.text == "0" || right.text == "1"))
      doubt(fmt::format("in {}, 1 is taken as the column {}; write its name", where_, in_quotes(subject.column.name)));
    reading_.choice.value =
        fmt::format("{} {} {}{}, as {}", in_quotes(subject.column.name), sign_of(comparison_.relation),
                    comparison_.right ? "column " : "", in_quotes(right.text), plural_of(comparison_.as));
    return node;
  }

  /// For a word that names a column, and may also be a value of the left column. Collective.
  bool is_value_after_all(const Subject& subject, const Operand& left, const Operand& right) {
    const bool both_are_quoted = left.quotes == Quotes::of_names && right.quotes == Quotes::of_names;
    if (as_for(subject.content) != As::text || both_are_quoted || right.cast != Operand::Cast::none) return false;
    const auto warning = [&](std::string_view taken) {
      return fmt::format(
          R"({0} is both a column and a value of {1}, and {2} takes it as the {3}; write {0} for the value, )"
          R"(or "{4}" {5} "{6}" for the columns)",
          in_quotes(right.text), in_quotes(subject.column.name), where_, taken, subject.column.name,
          sign_of(comparison_.relation), right.text);
    };
    if (std::ranges::count(table_.first_values(subject.position), right.text) != 0) {
      doubt(warning("value"));
      return true;
    }
    comparison_.notices_text = true;
    reading_.if_noticed = warning("column");
    return false;
  }

  void bind_columns(const Subject& left, const Subject& right) {
    comparison_.right = cell_of(right.position);
    const As of_left = as_for(left.content), of_right = as_for(right.content);
    const bool is_left_open = left.content == Content::unknown, is_right_open = right.content == Content::unknown;
    comparison_.falls_back = left.is_inferred && right.is_inferred;
    if (of_left == of_right || is_left_open || is_right_open) {
      comparison_.as = is_left_open ? of_right : of_left;
    } else if (!comparison_.relation.is_ordering() && (of_left == As::text || of_right == As::text)) {
      comparison_.as = As::text;
    } else {
      table_.refuse(fmt::format("{} cannot compare the {} of column {} with the {} of column {}", where_,
                                plural_of(of_left), in_quotes(left.column.name), plural_of(of_right),
                                in_quotes(right.column.name)));
    }
    if (comparison_.as == As::text && holds_clocks(left) && holds_clocks(right)) comparison_.as = As::clock;
    if (comparison_.as == As::number) note_nan(left);
  }

  void bind_value(const Subject& subject, const Operand& value, bool is_cast_to_text) {
    const As of_column = as_for(subject.content);
    const bool is_typed = value.quotes == Quotes::none || value.cast == Operand::Cast::time;
    if (!is_cast_to_text && value.cast != Operand::Cast::text) comparison_.classify();
    if (value.cast == Operand::Cast::time && comparison_.as != As::time)
      table_.refuse(fmt::format("{}: {} is no time of ISO 8601", where_, in_quotes(value.text)));
    if (of_column == As::truth && comparison_.as == As::number && (value.text == "0" || value.text == "1")) {
      comparison_.as = As::truth;
      comparison_.truth = value.text == "1";
    }
    const bool is_flag = subject.content == Content::integer && comparison_.as == As::truth;
    if (!subject.is_inferred && of_column != As::text) {
      if (comparison_.as != of_column && !is_flag)
        table_.refuse(fmt::format("column {} has the type {}, which {} cannot compare with {}",
                                  in_quotes(subject.column.name), subject.column.type, where_, in_quotes(value.text)));
    } else if (!is_typed) {
      adapt_quoted_value(subject);
    }
    const std::optional<double> clock = clock_in(Cell::of_text(value.text));
    if (clock && value.cast != Operand::Cast::text && holds_clocks(subject)) {
      comparison_.as = As::clock;
      comparison_.number = {*clock};
    }
    if (comparison_.as == As::text) bind_text(subject, value, is_cast_to_text);
    if (comparison_.as == As::time) bind_zone(subject);
    if (comparison_.as == As::number) note_nan(subject);
  }

  /// Of a text, by its first rows. Collective.
  [[nodiscard]] bool holds_clocks(const Subject& subject) const {
    const auto fits = [](const std::string& text) {
      return text.empty() || is_word_for_null(Cell::of_text(text)) || clock_in(Cell::of_text(text));
    };
    return subject.is_inferred && subject.content == Content::text &&
           std::ranges::all_of(table_.first_values(subject.position), fits);
  }

  /// For a column of strings or of a text.
  void adapt_quoted_value(const Subject& subject) {
    const bool has_its_type = comparison_.as == as_for(subject.content) || subject.content == Content::unknown;
    const bool is_code = has_leading_zero(Cell::of_text(comparison_.text)) && !comparison_.relation.is_ordering();
    // A column whose times are not all of ISO 8601 has no order that its bytes would show.
    const bool needs_times = comparison_.as == As::time && comparison_.relation.is_ordering();
    if (!subject.is_inferred || is_code || !(has_its_type || needs_times)) comparison_.as = As::text;
    comparison_.falls_back = !subject.column.from_folders; // all of their values are known
  }

  void bind_text(const Subject& subject, const Operand& value, bool is_cast_to_text) {
    if (subject.column.type == "uuid") comparison_.text = lower_case(comparison_.text);
    if (is_cast_to_text) return;
    const bool is_ordering = comparison_.relation.is_ordering();
    if (value.quotes == Quotes::none && value.text.find_first_of("+-.0123456789") == 0)
      table_.refuse(fmt::format("{}: {} is no number and no time of ISO 8601; quote it if it is text", where_,
                                in_quotes(value.text)));
    const bool is_other_type = as_for(subject.content) != As::text && !is_word_for_null(Cell::of_text(value.text));
    const bool begins_time = subject.content == Content::time && value.text.find_first_not_of("0123456789") >= 4;
    if (is_other_type && is_ordering && !begins_time)
      table_.refuse(fmt::format(
          "{}: column {} holds {}, and {} is none of these, nor a column; to compare text, write "
          "COLUMN::text",
          where_, in_quotes(subject.column.name), plural_of(as_for(subject.content)), in_quotes(value.text)));
    if (is_ordering && is_local_date(value.text)) {
      doubt(fmt::format("{} compares {} byte by byte, as only ISO 8601 is read as a time; COLUMN::text confirms that",
                        where_, in_quotes(value.text)));
    } else if (value.quotes != Quotes::single && reading_.choice.basis != Basis::guess) {
      comparison_.notices_text = true;
      reading_.unless_noticed = fmt::format(
          "{} in {} is taken as text, but is no value of {}; correct it if it is a column, or write it in "
          "single quotes",
          in_quotes(value.text), where_, in_quotes(subject.column.name));
    }
  }

  void bind_zone(const Subject& subject) {
    const std::string zone = zone_of_type(subject.column.type);
    if (comparison_.by_clock && !zone.empty()) {
      const std::optional<Ticks> instant = instant_at_clock(comparison_.ticks, zone);
      if (!instant)
        table_.refuse(
            fmt::format("{}: the time zone {} of column {} is not known here, or {} is no single time in it; "
                        "add the offset, as in 2024-02-01T00:00-05:00",
                        where_, zone, in_quotes(subject.column.name), comparison_.text));
      comparison_.ticks = *instant;
      comparison_.by_clock = false;
      reading_.choice.evidence = "in the column's zone, " + zone;
    }
    reading_.if_noticed = fmt::format("{} in {} is taken as the local time of each row, not as UTC; add Z or an offset",
                                      comparison_.text, where_);
  }

  void note_nan(const Subject& subject) {
    reading_.if_noticed = fmt::format(
        "column {} has NaN, which {} takes as larger than all numbers, as SQL does; "
        "`and COLUMN < inf` leaves it out",
        in_quotes(subject.column.name), where_);
  }

  Filter& filter_;
  const Table& table_;
  const Scan& scan_;
  std::vector<std::size_t>& columns_;
  std::string where_;
  std::set<std::size_t> partial_, tested_for_null_; // columns
  Comparison comparison_;                           // that is being bound, as the next
  Reading reading_;
};

Filter::Filter(const Table& table, const Scan& scan, const Condition& condition, std::vector<std::size_t>& columns) {
  if (condition.kind == Condition::Kind::all && condition.terms.empty()) return;
  Binder binder(*this, table, scan, columns);
  root_ = binder.bind(condition);
  binder.doubt_partial_columns();
}

Truth Filter::evaluate(const Node& node, const Batch& batch, std::size_t row, std::span<std::uint64_t> noticed) const {
  if (node.kind == Condition::Kind::comparison)
    return node.is_unknown ? Truth::unknown : comparisons_[node.comparison].holds(batch, row, noticed[node.comparison]);
  if (node.kind == Condition::Kind::all || node.kind == Condition::Kind::any) {
    const Truth decisive = node.kind == Condition::Kind::all ? Truth::no : Truth::yes;
    Truth result = node.kind == Condition::Kind::all ? Truth::yes : Truth::no;
    for (const Node& term : node.terms) {
      const Truth truth = evaluate(term, batch, row, noticed);
      if (truth == decisive) return truth;
      if (truth == Truth::unknown) result = truth;
    }
    return result;
  }
  if (node.kind == Condition::Kind::negation) {
    const Truth truth = evaluate(node.terms.front(), batch, row, noticed);
    if (truth == Truth::unknown) return truth;
    return truth == Truth::yes ? Truth::no : Truth::yes;
  }
  const Comparison& test = comparisons_[node.comparison];
  const Cell& cell = batch.at(row, test.left);
  if (node.kind == Condition::Kind::is_null) {
    const bool says_null = test.as != As::text && is_word_for_null(cell) && !is_nan(cell);
    return cell.is_null() || says_null ? Truth::yes : Truth::no;
  }
  if (cell.is_null()) return Truth::unknown;
  std::string scratch;
  return is_like(text_of(cell, scratch), test.text) ? Truth::yes : Truth::no;
}

Plan Filter::plan(std::span<const std::uint64_t> noticed) const {
  constexpr std::size_t kMostShown = 20; // a list after `in` may be long
  Plan plan = doubts_;
  for (std::size_t i = 0; i < readings_.size(); ++i) {
    Choice choice = readings_[i].choice;
    const std::string& warning = noticed[i] != 0 ? readings_[i].if_noticed : readings_[i].unless_noticed;
    if (!warning.empty()) choice = {choice.subject, choice.value, Basis::guess, warning};
    if (i < kMostShown || choice.basis == Basis::guess) plan.choices.push_back(std::move(choice));
  }
  return plan;
}

} // namespace tables
