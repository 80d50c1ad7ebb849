// Where ids are numbers the matter is clear. Where they are names, a header is told by the usual names of columns, by
// words above columns of numbers, and by looking unlike all ids below; a record by a number in it, and by ids that come
// again below. Where nothing decides, a delimited table has a header, as most do, and the user is warned; a list has
// none.
#include "header_line.hpp"

#include <algorithm>
#include <numeric>
#include <span>

#include "core/reading/table_record.hpp"
#include "tables/column_names.hpp"

namespace tables {
namespace {

enum class Verdict { usual_names, header, likely_header, unknown, likely_record, record };

using Keys = std::vector<std::size_t>;

bool begins_with_digit(std::string_view field) {
  field = core::trimmed(field);
  if (field.starts_with('-') || field.starts_with('+')) field.remove_prefix(1);
  return !field.empty() && field[0] >= '0' && field[0] <= '9';
}

bool has_usual_names(const Record& line, std::size_t keys) {
  const auto count = [&](Meaning meaning) {
    return std::ranges::count_if(line, [&](const std::string& field) { return means(field, meaning); });
  };
  if (std::ranges::any_of(line, is_number)) return false;
  if (keys == 1) return count(Meaning::vertex) + count(Meaning::source) != 0 || lower_case(line.front()) == "name";
  return count(Meaning::source) + count(Meaning::target) >= 2;
}

/// What names of columns seldom have: 1 for a digit, 2 for signs as in addresses and UUIDs.
unsigned oddities_of(std::string_view field) {
  const auto has = [&](std::string_view signs) { return field.find_first_of(signs) != std::string_view::npos; };
  return (has("0123456789") ? 1U : 0U) | (has("@/") || field.size() >= 32 ? 2U : 0U);
}

/// For ids that are names.
Verdict judge_names(const Record& first, std::span<const Record> others, const Keys& keys) {
  if (std::ranges::any_of(first, begins_with_digit)) return Verdict::record;
  const auto is_key = [&](const std::string& field) {
    return std::ranges::any_of(keys, [&](std::size_t key) { return first[key] == field; });
  };
  unsigned of_first = 3, of_all_others = others.empty() ? 0 : 3;
  for (const std::size_t key : keys) {
    of_first &= oddities_of(first[key]);
    for (const Record& other : others) {
      if (key >= other.size() || other == first) continue; // joined files repeat their header
      if (is_key(other[key])) return Verdict::record;
      of_all_others &= oddities_of(other[key]);
    }
  }
  if ((of_first & 2U) != 0) return Verdict::record;
  for (std::size_t column = 0; column < first.size() && !others.empty(); ++column) {
    const auto has_number = [&](const Record& other) {
      return column < other.size() && begins_with_digit(other[column]);
    };
    if (!first[column].empty() && std::ranges::all_of(others, has_number)) return Verdict::header;
  }
  if (std::ranges::count(others, first) != 0) return Verdict::likely_record;
  if ((of_all_others & ~of_first) != 0) return Verdict::likely_header;
  return of_first != 0 ? Verdict::likely_record : Verdict::unknown;
}

/// What a line is, by itself and by the records below it.
Verdict judge(const Record& first, std::span<const Record> others, Keys keys, bool names) {
  if (first.size() < keys.size()) return Verdict::unknown;
  if (std::ranges::max(keys) >= first.size()) std::iota(keys.begin(), keys.end(), 0); // the choice will be refused
  if (has_usual_names(first, keys.size())) return Verdict::usual_names;
  if (names) return judge_names(first, others, keys);
  const auto has_number = [&](std::size_t key) { return is_number(first[key]); };
  return std::ranges::any_of(keys, has_number) ? Verdict::record : Verdict::unknown;
}

/// The positions of the ids; nothing where a column is chosen by a name, which only a header can have.
std::optional<Keys> keys_by_number(const Source& source) {
  Keys keys(source.keys);
  std::iota(keys.begin(), keys.end(), 0);
  for (std::size_t i = 0; i < source.chosen.size(); ++i) {
    const Integer number = integer_in(Cell::of_text(source.chosen[i])).value_or(0);
    if (number < 1) return std::nullopt;
    if (i < keys.size()) keys[i] = static_cast<std::size_t>(number - 1);
  }
  return keys;
}

bool has_all(const Record& header, const std::vector<std::string>& columns) {
  return std::ranges::all_of(columns, [&](const std::string& column) {
    const auto is_it = [&](const std::string& name) { return core::trimmed(name) == column; };
    return is_number(column) || std::ranges::any_of(header, is_it);
  });
}

} // namespace

HeaderChoice choose_header(const Source& source, const HeaderEvidence& evidence) {
  if (source.header == TableHeader::no) return {};
  const std::span<const Record> records = evidence.records;
  const Record& first = records.front();
  const Record none;
  const Record& comment = evidence.comment && evidence.comment->size() == first.size() ? *evidence.comment : none;
  const std::optional<Keys> keys = keys_by_number(source);
  if (!keys || keys->empty()) {
    const bool in_comment = keys ? std::ranges::all_of(first, is_number) : !has_all(first, source.chosen);
    return {!comment.empty() && in_comment && has_all(comment, source.chosen) ? HeaderPlace::comment
                                                                              : HeaderPlace::first_line};
  }
  const bool is_given = source.header == TableHeader::yes;
  const Verdict verdict = judge(first, records.subspan(1), *keys, source.names);
  const Verdict of_comment = comment.size() < 2 ? Verdict::record : judge(comment, records, *keys, source.names);
  if (evidence.is_list || !source.usually_headed) {
    // Lists name their columns in a comment, if at all. So whatever names stand below one are ids.
    const bool is_header =
        verdict == Verdict::usual_names || (verdict == Verdict::header && source.usually_headed && source.keys > 1);
    if (is_given || (is_header && !(source.names && evidence.comment))) return {HeaderPlace::first_line};
    return {of_comment == Verdict::usual_names && source.keys > 1 ? HeaderPlace::comment : HeaderPlace::none};
  }
  if (verdict <= Verdict::header || (!source.names && verdict == Verdict::unknown)) return {HeaderPlace::first_line};
  // Prose has a blank behind the sign of a comment.
  if (of_comment <= Verdict::header || (of_comment <= Verdict::unknown && !comment.front().starts_with(' ')))
    return {HeaderPlace::comment};
  if (is_given) return {HeaderPlace::first_line};
  if (verdict == Verdict::record) return {};
  if (evidence.first_of_next_part)
    return {*evidence.first_of_next_part == first ? HeaderPlace::first_line : HeaderPlace::none};
  return {verdict == Verdict::likely_record ? HeaderPlace::none : HeaderPlace::first_line,
          verdict != Verdict::likely_header};
}

} // namespace tables
