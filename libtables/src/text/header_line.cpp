// A header has usual names, or words above numbers or above ids of another form. A record has a number, ids of the form of
// those below, or an id that comes again. Plain words above plain words may be either.
#include "header_line.hpp"

#include <algorithm>
#include <array>
#include <numeric>
#include <set>

#include "tables/column_names.hpp"
#include "tables/fields.hpp"
#include "tables/joined_columns.hpp"

namespace tables {
namespace {

constexpr std::string_view kDigits = "0123456789";

bool has_any_of(std::string_view field, std::string_view signs) {
  return field.find_first_of(signs) != std::string_view::npos;
}

/// The fields that hold ids: the chosen ones, or the first.
std::vector<std::string_view> ids_in(const Source& source, const Record& line) {
  std::vector<std::string_view> ids;
  for (std::size_t key = 0; key < source.keys; ++key) {
    const std::string choice = key < source.chosen.size() ? summands_of(source.chosen[key]).back() : "";
    const Integer chosen = integer_in(Cell::of_text(choice)).value_or(0);
    const std::size_t position = chosen > 0 ? static_cast<std::size_t>(chosen - 1) : key;
    if (position < line.size() && !line[position].empty()) ids.emplace_back(line[position]);
  }
  return ids;
}

/// Those of all rows but repetitions of the `line`.
std::vector<std::string_view> ids_below(const Source& source, const Record& line, std::span<const Record> rows) {
  std::vector<std::string_view> ids;
  for (const Record& row : rows)
    if (row != line) std::ranges::copy(ids_in(source, row), std::back_inserter(ids));
  return ids;
}

bool has_word_above_numbers(const Record& line, std::span<const Record> rows) {
  const auto is_value = [](std::string_view field) { return is_numeric(field) || truth_in(Cell::of_text(field)); };
  const auto is_missing = [](std::string_view field) {
    return field.empty() || is_word_for_null(Cell::of_text(field));
  };
  for (std::size_t i = 0; i < line.size(); ++i) {
    if (is_missing(line[i]) || is_value(line[i]) || has_any_of(line[i].substr(0, 1), kDigits)) continue;
    std::size_t numbers = 0, words = 0;
    for (const Record& row : rows.first(std::min(rows.size(), kFirstRows)))
      if (i < row.size() && !is_missing(row[i]) && row[i] != line[i]) ++(is_value(row[i]) ? numbers : words);
    if (numbers != 0 && words == 0) return true;
  }
  return false;
}

/// What tells codes, addresses, paths and hashes from plain words, as bits.
unsigned form_of(std::string_view id) {
  return (has_any_of(id, kDigits) ? 1U : 0U) | (has_any_of(id, "@/") ? 2U : 0U) | (id.size() >= 32 ? 4U : 0U);
}

/// As "u12" and "u7".
bool differ_in_number(std::string_view a, std::string_view b) {
  const auto stem = [](std::string_view id) { return id.substr(0, id.find_last_not_of(kDigits) + 1); };
  return stem(a) == stem(b) && stem(a) != a && stem(b) != b;
}

/// As "country_code".
bool is_name_of_field(std::string_view field) {
  const std::size_t last = field.rfind('_');
  return last != field.npos &&
         std::ranges::contains(std::array{"_id", "_code", "_name", "_key"}, lower_case(field.substr(last)));
}

/// 0,1,2 or, with an index, ,0,1,2: what pandas calls the columns of a frame that was made of tuples or an array.
bool has_numbers_of_pandas(const Record& line) {
  const std::size_t index = line.front().empty() ? 1 : 0;
  for (std::size_t i = index; i < line.size(); ++i)
    if (line[i] != std::to_string(i - index)) return false;
  return line.size() >= index + 2;
}

/// That of the best pair of names; nothing for single letters, which are ids as often.
std::optional<PairStrength> pair_of_names_in(const Record& line) {
  std::vector<Column> columns;
  for (const std::string& name : line)
    if ((name.size() > 1 && !has_any_of(name.substr(0, 1), "(['")) || name == "u" || name == "v")
      columns.push_back({name});
  std::vector<std::size_t> all(columns.size());
  std::iota(all.begin(), all.end(), std::size_t{0});
  const std::vector<ColumnPair> pairs = strongest_pairs(columns, all);
  return pairs.empty() ? std::nullopt : std::optional(pairs.front().strength);
}

bool has_usual_names(const Record& line, std::size_t keys) {
  const auto has = [&](Meaning meaning) {
    return std::ranges::any_of(line, [&](const std::string& field) { return means(field, meaning); });
  };
  if (keys == 2) return has(Meaning::source) && has(Meaning::target);
  return keys == 1 && std::ranges::none_of(line, is_number) &&
         (has(Meaning::vertex) || has(Meaning::source) || lower_case(line.front()) == "name" ||
          (names_ids(line.front()) && lower_case(line.front()).ends_with("id")));
}

} // namespace

bool is_numeric(std::string_view field) {
  return is_number(field) || instant_in(Cell::of_text(field)) ||
         (has_any_of(field, kDigits) &&
          field.find_first_not_of("0123456789+-.,:/ \u00a0\u202f") == std::string_view::npos);
}

std::set<std::string> in_small_letters(const Record& line) {
  std::set<std::string> fields;
  for (const std::string& field : line) fields.insert(lower_case(field));
  return fields;
}

bool chooses_by_name(const Source& source) {
  return !std::ranges::all_of(
      source.chosen, [](const std::string& choice) { return std::ranges::all_of(summands_of(choice), is_number); });
}

bool has_recurring_id(const Source& source, const Record& line, std::span<const Record> rows) {
  const std::vector<std::string_view> ids = ids_in(source, line);
  return std::ranges::find_first_of(ids, ids_below(source, line, rows)) != ids.end();
}

FirstLine judge_line(const Source& source, const Record& line, std::span<const Record> rows) {
  const std::set<std::string> names = in_small_letters(line);
  const auto has_column = [&](const std::string& name) { return is_number(name) || names.contains(lower_case(name)); };
  const auto has_columns = [&](const std::string& choice) {
    return has_column(choice) || std::ranges::all_of(summands_of(choice), has_column);
  };
  if (chooses_by_name(source) && std::ranges::all_of(source.chosen, has_columns)) return FirstLine::names;

  const std::vector<std::string_view> ids = ids_in(source, line), below = ids_below(source, line, rows);
  const bool is_above_numbers = has_word_above_numbers(line, rows), recurs = has_recurring_id(source, line, rows);
  const bool is_numbered_alike = std::ranges::find_first_of(ids, below, differ_in_number) != ids.end();
  const bool has_number = std::ranges::any_of(line, is_numeric);
  if (has_usual_names(line, source.keys)) { // node1 and node2 may be ids, too
    if (is_above_numbers || !(is_numbered_alike || has_number)) return FirstLine::names;
    return recurs ? FirstLine::record : FirstLine::unknown;
  }
  if (source.keys == 2 && has_numbers_of_pandas(line) && !below.empty()) {
    if (line.front().empty() || std::ranges::none_of(below, is_number)) return FirstLine::header;
    if (std::ranges::min(below, {}, &std::string_view::size).size() > 3) return FirstLine::unknown;
  }
  if (line.front().empty() && (is_above_numbers || source.keys == 1)) return FirstLine::header; // above an index
  if (std::ranges::any_of(ids, is_numeric)) return FirstLine::record;
  if (is_above_numbers && (recurs || has_number) && !std::ranges::all_of(below, is_numeric)) return FirstLine::unknown;
  if (!is_above_numbers && (recurs || has_number || is_numbered_alike)) return FirstLine::record;
  const std::optional<PairStrength> pair = source.keys == 2 ? pair_of_names_in(line) : std::nullopt;
  if (pair > PairStrength::numbered) return FirstLine::names;
  if (is_above_numbers || (!ids.empty() && std::ranges::all_of(ids, is_name_of_field))) return FirstLine::header;

  unsigned of_any = 0, of_all = 7, of_all_below = below.empty() ? 0 : 7;
  for (const std::string_view id : ids) of_any |= form_of(id);
  for (const std::string_view id : ids) of_all &= form_of(id);
  for (const std::string_view id : below) of_all_below &= form_of(id);
  if (!ids.empty() && of_all > 1) return FirstLine::record;
  if ((of_all_below & ~of_any) != 0) return FirstLine::header;
  if ((of_all & of_all_below) != 0) return pair ? FirstLine::unknown : FirstLine::record;
  const bool may_be_domains = has_any_of(line.front(), ".") && !lower_case(line.front()).ends_with(".name");
  return pair && !may_be_domains ? FirstLine::header : FirstLine::unknown;
}

} // namespace tables
