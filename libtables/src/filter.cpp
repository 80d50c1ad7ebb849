// The left operand of a comparison is a column, unless the right one alone names a column. The right operand is a column
// if it names one and has no single quotes. A value in quotes takes the type of its column, as in SQL; the columns of a
// text have the types that their first rows show.
#include "filter.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "core/run/option_name.hpp"
#include "tables/decimal_commas.hpp"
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

/// Whether all are dates or missing, and some are not of ISO 8601.
bool are_local_dates(const std::vector<std::string>& values) {
  const auto fits = [](const std::string& text) {
    const Cell cell = Cell::of_text(text);
    return text.empty() || is_word_for_null(cell) || moment_in(cell) || is_local_date(text);
  };
  return std::ranges::all_of(values, fits) && std::ranges::any_of(values, is_local_date);
}

} // namespace

class Filter::Binder {
 public:
  Binder(const core::Communicator& comm, Filter& filter, const Table& table, const Scan& scan,
         std::vector<std::size_t>& columns)
      : comm_(comm),
        filter_(filter),
        table_(table),
        scan_(scan),
        columns_(columns),
        where_(core::option_name("where")) {
    for (std::size_t cell = 0; cell < columns.size(); ++cell) cells_.emplace(columns[cell], cell);
  }

  Node bind(const Condition& condition) {
    Node node{.kind = condition.kind, .comparison = filter_.comparisons_.size()};
    for (const Condition& term : condition.terms) node.terms.push_back(bind(term));
    filter_.make_sets(node);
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

 private:
  /// The column of the left operand.
  struct Subject {
    std::size_t position;
    const Column& column;
    Content content; ///< as declared or cast, else as the first rows show
    bool is_inferred;
    bool has_local_dates = false;
    Spelling spelling{};
  };

  Subject subject_of(const Operand& operand) {
    const std::size_t position = table_.position_of(operand.text);
    table_.require_content(position, {Content::text, Content::integer, Content::real, Content::boolean, Content::time},
                           "compared by " + where_);
    const Column& column = table_.layout().columns[position];
    if (operand.cast == Operand::Cast::text ||
        (column.content == Content::unknown && std::ranges::contains(scan_.names, position)))
      return {position, column, Content::text, false};
    if (!subjects_.contains(position)) subjects_.emplace(position, look_at(position));
    return subjects_.at(position);
  }

  /// Text may be dates or numbers in a local spelling. Collective.
  [[nodiscard]] Subject look_at(std::size_t position) const {
    const Layout& layout = table_.layout();
    const Column& column = layout.columns[position];
    const bool is_inferred = column.content == Content::unknown;
    if (column.likely_content() != Content::text)
      return {position,    column, column.likely_content(),
              is_inferred, false,  {.is_exact = column.type.starts_with("decimal")}};
    const std::vector<std::string> values = table_.first_values(position);
    if (are_local_dates(values))
      return {position, column, Content::time, true, true, {.dates = date_order_of(comm_, table_, position)}};
    const auto has_comma = [](const std::string& text) { return text.contains(','); };
    if (!is_inferred || std::ranges::none_of(values, has_comma) ||
        decimal_commas_in(layout, position) == DecimalCommas::impossible)
      return {position, column, Content::text, is_inferred};
    return {position, column, Content::real,
            true,     false,  {.has_decimal_commas = gives_decimal_commas(layout, position)}};
  }

  std::size_t cell_of(std::size_t position) {
    const auto [found, is_new] = cells_.emplace(position, columns_.size());
    if (is_new) columns_.push_back(position);
    return found->second;
  }

  struct FirstValues {
    std::set<std::string> values;
    bool are_clocks;
  };
  /// Collective.
  const FirstValues& first_values(const Subject& subject) {
    if (const auto known = first_values_.find(subject.position); known != first_values_.end()) return known->second;
    const std::vector<std::string> values = table_.first_values(subject.position);
    const auto fits_clocks = [](const std::string& text) {
      return text.empty() || is_word_for_null(Cell::of_text(text)) || clock_in(Cell::of_text(text));
    };
    return first_values_[subject.position] = {{values.begin(), values.end()}, std::ranges::all_of(values, fits_clocks)};
  }

  /// A number in quotes is a column only beside another name in such quotes, as in "1" != "2".
  [[nodiscard]] bool names_column(const Operand& operand, const Operand& beside) const {
    if (operand.quotes == Quotes::single || is_plain_value(operand)) return false;
    if (real_in(Cell::of_text(operand.text)) && beside.quotes != Quotes::of_names) return false;
    return table_.find(operand.text).has_value();
  }

  /// `is null` and `like`.
  void bind_test(const Condition& condition) {
    const Subject subject = subject_of(condition.left);
    comparison_.left = cell_of(subject.position);
    comparison_.as = subject.is_inferred ? as_for(subject.content) : As::text;
    const bool is_pattern = condition.kind == Condition::Kind::like;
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
    comparison_.of_left = subject.spelling;
    Node node{.kind = Condition::Kind::comparison, .comparison = filter_.comparisons_.size()};
    if (right.quotes == Quotes::none && lower_case(right.text) == "null") {
      node.is_unknown = !comparison_.relation.compares_nulls;
      if (!node.is_unknown) node.kind = Condition::Kind::is_null;
    } else if (names_column(right, left)) {
      notice_value_like_column(subject, left, right);
      bind_columns(subject, subject_of(right));
    } else {
      bind_value(subject, right, left.cast == Operand::Cast::text);
    }
    if (!is_named && table_.layout().has_header && left.text == "1" && (right.text == "0" || right.text == "1"))
      table_.refuse(fmt::format("in {}, 1 may be a number or the column {}; write its name, or leave the test out",
                                where_, in_quotes(subject.column.name)));
    reading_.choice.value =
        fmt::format("{} {} {}{}, as {}", in_quotes(subject.column.name), sign_of(comparison_.relation),
                    comparison_.right ? "column " : "", in_quotes(right.text), plural_of(comparison_.as));
    return node;
  }

  /// A word that names a column may also be a value of the left column.
  void notice_value_like_column(const Subject& subject, const Operand& left, const Operand& right) {
    const bool both_are_quoted = left.quotes == Quotes::of_names && right.quotes == Quotes::of_names;
    if (as_for(subject.content) != As::text || both_are_quoted || right.cast != Operand::Cast::none) return;
    comparison_.notices_text = true;
    reading_.if_noticed = fmt::format(
        R"(in {2}, {0} is both a column and a value of {1}; write {0} for the value, or "{3}" {4} "{5}" for the columns)",
        in_quotes(right.text), in_quotes(subject.column.name), where_, subject.column.name,
        sign_of(comparison_.relation), right.text);
    if (first_values(subject).values.contains(right.text)) table_.refuse(reading_.if_noticed);
  }

  void bind_columns(const Subject& left, const Subject& right) {
    comparison_.right = cell_of(right.position);
    comparison_.of_right = right.spelling;
    if (left.spelling.dates == DateOrder::unknown) comparison_.of_left.dates = right.spelling.dates;
    if (right.spelling.dates == DateOrder::unknown) comparison_.of_right.dates = left.spelling.dates;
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
  }

  void bind_value(const Subject& subject, const Operand& value, bool is_cast_to_text) {
    const As of_column = as_for(subject.content);
    const bool is_typed = value.quotes == Quotes::none || value.cast == Operand::Cast::time;
    if (!is_cast_to_text && value.cast != Operand::Cast::text) {
      if (is_local_date(value.text) && bind_local_date(subject, value)) return bind_zone(subject);
      if (of_column == As::number && value.text.contains(',') && subject.spelling.has_decimal_commas)
        comparison_.text = with_decimal_point(value.text).value_or(value.text);
      comparison_.classify();
    }
    if (value.cast == Operand::Cast::time && comparison_.as != As::time)
      table_.refuse(fmt::format("{}: {} is no time; write it as in 2024-01-31", where_, in_quotes(value.text)));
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
  }

  /// The value has day and month in the order of the column. False if it is only looked for, which needs no meaning.
  bool bind_local_date(const Subject& subject, const Operand& value) {
    const DateOrder order = subject.spelling.dates;
    const std::optional<Moment> moment = moment_in(Cell::of_text(value.text), order);
    const bool needs_time = comparison_.relation.is_ordering() || value.cast == Operand::Cast::time;
    if (!needs_time &&
        (subject.content != Content::time || (!moment && subject.has_local_dates && order == DateOrder::unknown)))
      return false;
    if (!moment) table_.refuse(fmt::format("{}: {}", where_, why_no_date(value.text, order)));
    comparison_.as = As::time;
    comparison_.ticks = moment->ticks;
    comparison_.by_clock = !moment->ahead;
    comparison_.falls_back = subject.is_inferred;
    return true;
  }

  /// Of a text, by its first rows. Collective.
  [[nodiscard]] bool holds_clocks(const Subject& subject) {
    return subject.is_inferred && subject.content == Content::text && first_values(subject).are_clocks;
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
    if (value.quotes == Quotes::none && value.text.find_first_of("+-.0123456789") == 0 && !is_local_date(value.text))
      table_.refuse(
          fmt::format("{}: {} is no number and no time; quote it if it is text", where_, in_quotes(value.text)));
    const bool is_other_type = as_for(subject.content) != As::text && !is_word_for_null(Cell::of_text(value.text));
    const std::size_t year = value.text.find_first_not_of("0123456789"); // bytes are in order after 2024 and 2024-02
    const bool begins_time = subject.content == Content::time && !subject.has_local_dates &&
                             (year == std::string::npos || (year == 4 && value.text[year] == '-'));
    if (is_other_type && is_ordering && !begins_time)
      table_.refuse(fmt::format(
          "{}: column {} holds {}, and {} is none of these, nor a column; to compare text, write "
          "COLUMN::text",
          where_, in_quotes(subject.column.name), plural_of(as_for(subject.content)), in_quotes(value.text)));
    // A sample may lack a value that later rows have.
    if (value.quotes == Quotes::single || scan_.sample_rows != 0 || is_local_date(value.text) ||
        first_values(subject).values.contains(comparison_.text))
      return;
    comparison_.notices_text = true;
    reading_.unless_noticed =
        fmt::format("in {}, {} is no column and no value of {}; correct it, or write it in single quotes", where_,
                    in_quotes(value.text), in_quotes(subject.column.name));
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
    reading_.if_noticed = fmt::format(
        "in {}, {} may be UTC or the local time of each row, which keeps other rows; add its zone, as in "
        "2024-02-01T00:00Z or 2024-02-01T00:00-05:00, or compare local times with COLUMN::text",
        where_, comparison_.text);
  }

  const core::Communicator& comm_;
  Filter& filter_;
  const Table& table_;
  const Scan& scan_;
  std::vector<std::size_t>& columns_;
  std::string where_;
  std::map<std::size_t, Subject> subjects_; // by position, as the next two
  std::map<std::size_t, std::size_t> cells_;
  std::map<std::size_t, FirstValues> first_values_;
  Comparison comparison_; // that is being bound, as the next
  Reading reading_;
};

Filter::Filter(const core::Communicator& comm, const Table& table, const Scan& scan, const Condition& condition,
               std::vector<std::size_t>& columns) {
  if (condition.kind == Condition::Kind::all && condition.terms.empty()) return;
  root_ = Binder(comm, *this, table, scan, columns).bind(condition);
}

void Filter::make_sets(Node& node) const {
  constexpr std::size_t kFewTerms = 4;
  if (node.terms.size() <= kFewTerms) return;
  std::map<std::size_t, std::vector<std::size_t>> sets_of_cell;
  std::set<std::pair<std::size_t, std::string_view>> listed; // a set, and a value
  for (std::size_t i = 0; i < node.terms.size(); ++i) {
    const Node& term = node.terms[i];
    const Comparison& test = comparisons_[term.comparison];
    if (term.kind != Condition::Kind::comparison || term.is_unknown || !test.tests_value() ||
        test.relation.if_equal != (node.kind == Condition::Kind::any)) { // else an equal value decides
      node.other_terms.push_back(i);
      continue;
    }
    std::vector<std::size_t>& sets = sets_of_cell[test.left];
    const auto set = std::ranges::find_if(
        sets, [&](std::size_t s) { return test.reads_like(comparisons_[node.sets[s].comparison]); });
    if (set == sets.end()) {
      sets.push_back(node.sets.size());
      node.sets.push_back({term.comparison});
      node.other_terms.push_back(i);
    } else if (listed.emplace(*set, test.text).second) {
      for (const std::size_t key : test.keys_of_value()) node.sets[*set].terms.emplace(key, i);
    }
  }
  std::erase_if(node.sets, [](const ValueSet& set) { return set.terms.empty(); });
}

std::vector<std::size_t> Filter::terms_for(const Node& node, const Batch& batch, std::size_t row) const {
  std::vector<std::size_t> terms = node.other_terms;
  for (const ValueSet& set : node.sets) {
    const Comparison& first = comparisons_[set.comparison];
    if (batch.at(row, first.left).is_null()) continue;
    first.for_each_key(batch.at(row, first.left), [&](std::size_t key) {
      for (auto [found, end] = set.terms.equal_range(key); found != end; ++found) terms.push_back(found->second);
    });
  }
  std::ranges::sort(terms);
  return terms;
}

Truth Filter::evaluate(const Node& node, const Batch& batch, std::size_t row, std::span<std::uint64_t> noticed) const {
  if (node.kind == Condition::Kind::comparison)
    return node.is_unknown ? Truth::unknown : comparisons_[node.comparison].holds(batch, row, noticed[node.comparison]);
  if (node.kind == Condition::Kind::all || node.kind == Condition::Kind::any) {
    const Truth decisive = node.kind == Condition::Kind::all ? Truth::no : Truth::yes;
    Truth result = node.kind == Condition::Kind::all ? Truth::yes : Truth::no;
    const std::vector<std::size_t> some = node.sets.empty() ? std::vector<std::size_t>() : terms_for(node, batch, row);
    for (std::size_t i = 0; i < (some.empty() ? node.terms.size() : some.size()); ++i) {
      const Truth truth = evaluate(node.terms[some.empty() ? i : some[i]], batch, row, noticed);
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

Plan Filter::plan() const {
  constexpr std::size_t kMostShown = 20; // a list after `in` may be long
  Plan plan;
  for (std::size_t i = 0; i < std::min(readings_.size(), kMostShown); ++i) plan.choices.push_back(readings_[i].choice);
  return plan;
}

std::string Filter::ambiguity(std::span<const std::uint64_t> noticed) const {
  for (std::size_t i = 0; i < readings_.size(); ++i) {
    const std::string& reason = noticed[i] != 0 ? readings_[i].if_noticed : readings_[i].unless_noticed;
    if (!reason.empty()) return reason;
  }
  return "";
}

} // namespace tables
