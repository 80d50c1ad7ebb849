#include "layout.hpp"

#include <algorithm>
#include <numeric>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "column_union.hpp"
#include "core/mpi/agreement.hpp"
#include "core/run/option_name.hpp"
#include "core/run/option_setting.hpp"
#include "dictionaries.hpp"
#include "separator.hpp"
#include "tables/column_names.hpp"
#include "tables/detail/error.hpp"

namespace tables {
namespace {

/// Makes out the layout from a sample. Local, and alike on all ranks.
class LayoutFinder {
 public:
  LayoutFinder(const Parts& parts, const Source& source, std::vector<Sample> samples, Layout& layout, TextLayout& text)
      : source_(source), samples_(std::move(samples)), layout_(layout), text_(text) {
    text_.file = parts.all()[samples_.empty() ? 0 : samples_.front().part].path;
    const bool named_so = has_ending(text_.file, ".csv") || has_ending(text_.file, ".tsv");
    layout.is_list = source.dialect == Dialect::list ||
                     (source.dialect == Dialect::by_name && !named_so && source.separator == '\0' && !source.unquoted);
  }

  /// Returns the fields of the header, if that is the first record of its part.
  Record find() {
    if (samples_.empty() && !layout_.is_list)
      throw FileError(text_.file, 1, fmt::format("the file is empty: expected a table of {}", source_.content));
    if (samples_.empty()) return {};
    for (const SampledLine& line : samples_.front().comments) layout_.comments.push_back(line.text);
    const auto is_own = [](const std::string& line) {
      return line.starts_with("# graphgen ") || line == "# names of vertices";
    };
    layout_.is_own_list = layout_.is_list && std::ranges::any_of(layout_.comments, is_own);
    text_.has_stated_comments = layout_.is_own_list || source_.dialect == Dialect::list;
    const bool knows_header = source_.keys != 0 || chooses_by_name(source_);
    if (knows_header && source_.header != TableHeader::no && !layout_.is_own_list) skip_title_and_rule();
    lines_ = first_lines(samples_.front().records);
    if (layout_.is_list) look_at_list();
    if (!layout_.is_list) find_separator();
    return find_header();
  }

 private:
  /// Those that decide on separator and header.
  [[nodiscard]] static SampledLines first_lines(const SampledLines& all) {
    SampledLines first;
    for (const SampledLine& line : all)
      if (first.size() < kFirstRows && !begins_like_comment(line.text)) first.push_back(line);
    return first;
  }
  [[nodiscard]] std::optional<Record> split(std::string_view line) const { return text_.split(layout_, line); }

  /// A title stands above a line with usual names, or has fewer fields than the header. A rule may stand below that.
  void skip_title_and_rule() {
    constexpr std::size_t kMostTitleLines = 12;
    SampledLines& all = samples_.front().records;
    for (std::size_t count = 0; count < std::min(all.size(), kMostTitleLines); ++count) {
      if (begins_like_comment(all[count].text)) continue;
      SampledLines lines(all.begin() + static_cast<std::ptrdiff_t>(count), all.end());
      if (lines.size() > 1 && is_rule(lines[1].text, lines[0].text)) {
        lines[0].end = lines[1].end;
        lines.erase(lines.begin() + 1);
      }
      if (!begins_with_header(first_lines(lines), std::span(all).first(count))) continue;
      text_.has_title = count != 0;
      all = std::move(lines);
      return;
    }
  }

  /// Single dashes are cells, unless they underline headings of one letter or stand between Markdown's bars.
  [[nodiscard]] static bool is_rule(std::string_view line, std::string_view header) {
    if (line.find_first_of("-=") == line.npos || line.find_first_not_of("-=+|:,; \t") != line.npos) return false;
    const bool underlines_letters = line.size() == header.size() && !line.contains('+');
    return line.contains("--") || line.contains("==") || underlines_letters || line.starts_with('|');
  }

  [[nodiscard]] bool begins_with_header(const SampledLines& lines, std::span<const SampledLine> title) const {
    const core::RecordGrammar grammar(source_.separator != '\0' ? source_.separator : guess_separator(lines, ""), true);
    std::vector<Record> records;
    for (const SampledLine& line : lines) records.push_back(grammar.split(line.text).value_or(Record(1)));
    const Record& header = records.front();
    const std::span<const Record> rows = std::span(records).subspan(1);
    const FirstLine verdict = judge_line(source_, header, rows);
    if (source_.keys == 0) return verdict == FirstLine::names; // it has the chosen columns
    if (title.empty() || verdict > FirstLine::header) return verdict <= FirstLine::header;
    // A list of names may have one such as "node".
    const bool is_certain = verdict == FirstLine::names &&
                            (source_.keys == 2 || !source_.names || lower_case(header.front()).ends_with("id"));
    const auto filled = [](const Record& fields) { return std::ssize(fields) - std::ranges::count(fields, ""); };
    const auto is_title = [&](const SampledLine& line) {
      const Record fields = grammar.split(line.text).value_or(Record(1));
      if (filled(fields) < filled(header)) return filled(fields) < 2 || is_certain;
      return is_certain && !is_numeric(fields.front()) && !has_recurring_id(source_, fields, rows);
    };
    return !has_recurring_id(source_, header, rows) && std::ranges::all_of(title, is_title);
  }

  /// Names may hold blanks, if tabs, quotes or commas show where they end.
  void look_at_list() {
    text_.grammar = core::RecordGrammar(' ');
    text_.has_quotes = source_.quoted_lists;
    const auto has_dictionary = [](const SampledLine& line) { return split_dictionary_line(line.text).has_value(); };
    layout_.has_dictionaries =
        source_.keys == 2 && !source_.quoted_lists && std::ranges::all_of(lines_, has_dictionary);
    layout_.plan.choose("separator", layout_.has_dictionaries ? "blanks, before NetworkX's attributes" : "blanks",
                        source_.dialect == Dialect::list ? Basis::stated : Basis::only_sensible);
    if (source_.dialect == Dialect::list || layout_.has_dictionaries || layout_.is_own_list) return;
    const char separator =
        separator_of_any_file(first_lines(join_quoted_lines(samples_.front().records, kUsualSeparators)), source_.keys);
    if (separator == '\0') {
      throw FileError(text_.file, lines_.front().number,
                      fmt::format("blanks or another sign may separate the columns; choose with {}, or with {} "
                                  "and that sign",
                                  core::option_setting("separator", "blank"), core::option_name("separator")));
    }
    layout_.is_list = separator == ' ';
    const auto has_quoted_field = [](const SampledLine& line) {
      return std::ranges::any_of(split_columns(line.text), [](std::string_view field) { return field[0] == '"'; });
    };
    text_.has_quotes |= std::ranges::any_of(lines_, has_quoted_field) &&
                        std::ranges::all_of(lines_, [&](const auto& line) { return !!text_.grammar.split(line.text); });
    text_.by_tabs = true;
    text_.by_tabs = layout_.is_list && is_divided_by_tabs();
  }

  /// Else they may only align the columns, or stand among blanks as in "ann bob<TAB>0.5". Two numbers need no tabs.
  [[nodiscard]] bool is_divided_by_tabs() const {
    std::vector<Record> rows;
    for (const SampledLine& line : lines_) {
      rows.push_back(text_.split_list_line(line.text));
      if (&line == lines_.data() + 1 && rows[0].size() + 1 == rows[1].size() && rows[1][0] == "1" && rows[0].size() > 1)
        rows.erase(rows.begin()); // a header of R
      if (!line.text.contains('\t') || rows.back().size() != rows.front().size()) return false;
    }
    const auto in_all_rows = [&](const auto& holds) { return std::ranges::all_of(rows, holds); };
    for (std::size_t i = 0; i < rows.front().size(); ++i) {
      const auto has_numbers = [i](const Record& row) {
        return split_columns(row[i]).size() > 1 && std::ranges::all_of(split_columns(row[i]), is_number);
      };
      if (in_all_rows([i](const Record& row) { return row[i].empty(); }) || (i < 2 && in_all_rows(has_numbers)))
        return false;
    }
    const auto ends_with_number = [&](const Record& row) {
      return is_number(row[1]) && (is_number(row[0]) || (source_.keys == 2 && split_columns(row[0]).size() == 2));
    };
    return rows.front().size() > 2 || (rows.front().size() == 2 && !in_all_rows(ends_with_number));
  }

  void find_separator() {
    const SampledLines& before = samples_.front().comments;
    char stated = source_.separator;
    if (stated == '\0' && !before.empty() && names_separator(before.front())) stated = before.front().text.back();
    SampledLines rows = samples_.front().records;
    std::erase_if(rows, [](const SampledLine& line) { return begins_like_comment(line.text); });
    const char of_unquoted = separator_of_unquoted(rows, stated);
    const bool is_unquoted = source_.unquoted || of_unquoted != '\0';
    char separator = stated != '\0' ? stated : of_unquoted;
    if (separator == '\0')
      separator =
          guess_separator(first_lines(join_quoted_lines(samples_.front().records, kUsualSeparators)), text_.file);
    const bool lists_names =
        source_.keys == 1 && source_.names && source_.content != "values" && source_.chosen.size() < 2;
    if (separator == ' ' && stated == '\0' && lists_names) separator = ','; // one column, as of New York
    const auto is_empty_row = [&](const SampledLine& line) {
      return line.text.find_first_not_of(std::string{separator, ' '}) == std::string::npos;
    };
    for (Sample& sample : samples_) {
      if (separator != ' ' && !is_unquoted) sample.records = join_quoted_lines(sample.records, {&separator, 1});
      const auto is_no_row = [&](const SampledLine& line) {
        return is_empty_row(line) || begins_like_comment(line.text);
      };
      if (!std::ranges::all_of(sample.records, is_no_row)) std::erase_if(sample.records, is_empty_row);
    }
    lines_ = first_lines(samples_.front().records);
    layout_.separator = separator;
    text_.grammar = core::RecordGrammar(separator, true);
    if (is_unquoted) text_.grammar = text_.grammar.without_quotes();
    find_spare_field();
    const auto has_escaped_quote = [&](const SampledLine& line) {
      return !begins_like_comment(line.text) && !text_.grammar.split(line.text) && split(line.text);
    };
    text_.has_escapes = std::ranges::any_of(
        samples_, [&](const Sample& sample) { return std::ranges::any_of(sample.records, has_escaped_quote); });
    layout_.plan.choices.clear(); // those of a list
    layout_.plan.choose("separator", name_of_separator(separator),
                        stated != '\0' ? Basis::stated : Basis::only_sensible);
    if (is_unquoted) layout_.plan.choose("quotes", "none", source_.unquoted ? Basis::stated : Basis::only_sensible);
    text_.suggests_unquoted = source_.content == "edges";
  }

  /// A separator may end each row and not the header, or the header alone.
  void find_spare_field() {
    const std::optional<Record> first = split(lines_.front().text);
    if (!first || lines_.size() < 2 || std::ranges::any_of(*first, is_number)) return;
    bool are_longer = true, are_shorter = first->back().empty();
    for (const SampledLine& line : std::span(lines_).subspan(1)) {
      const Record row = split(line.text).value_or(Record());
      are_longer = are_longer && row.size() == first->size() + 1 && core::trimmed(row.back()).empty();
      are_shorter = are_shorter && row.size() + 1 == first->size();
    }
    if (are_longer || are_shorter) text_.spare_field = first->size() + (are_longer ? 1 : 0);
  }

  Record find_header() {
    const SampledLine& first = lines_.front();
    const std::optional<Record> fields = split(first.text);
    if (!fields) throw FileError(text_.file, first.number, "a quote on the first line is not closed");
    std::vector<std::string_view> lines = lines_below(*fields);
    lines.insert(lines.begin(), first.text);
    const std::vector<Record> records = records_in(std::span(lines).first(source_.keys == 0 ? 1 : lines.size()), false);
    const SampledLines& before = samples_.front().comments;
    const auto comment =
        std::find_if(before.rbegin(), before.rend(), [](const auto& line) { return begins_like_comment(line.text); });
    const SampledLine* const header = header_among(comment == before.rend() ? nullptr : &*comment, records);

    const bool is_first = header == &first;
    layout_.has_header = header != nullptr;
    layout_.line = layout_.has_header ? header->number : first.number;
    layout_.plan.choose("header", layout_.has_header ? fmt::format("line {}", layout_.line) : "none",
                        source_.header == TableHeader::automatic ? Basis::only_sensible : Basis::stated);
    const Record names = header == nullptr || is_first ? *fields : fields_of_comment(*header);
    if (is_first && has_row_names(records)) layout_.columns.push_back({""});
    for (const std::string& name : names)
      layout_.columns.push_back(
          {layout_.has_header ? std::string(core::trimmed(name)) : std::to_string(layout_.columns.size() + 1)});
    text_.first_record = Parts::place_of(samples_.front().part) + (is_first ? first.end : first.begin);
    text_.has_comments = std::ranges::count_if(before, begins_like_comment, &SampledLine::text) >
                         (layout_.has_header && !is_first ? 1 : 0);
    if (layout_.has_header) text_.header_line = header->text;
    if (comment != before.rend() && !layout_.has_header) take_signed_lines(before, *comment);
    take_sample(std::span(lines).subspan(is_first ? 1 : 0));
    return is_first ? names : Record();
  }

  [[nodiscard]] Record fields_of_comment(const SampledLine& line) const {
    return split(core::trimmed(line.text).substr(1)).value_or(Record());
  }

  /// The first line, the `comment` above it, which may be null, or none. FileError if that cannot be told.
  const SampledLine* header_among(const SampledLine* comment, std::span<const Record> records) {
    const bool is_given = source_.header == TableHeader::yes;
    if (source_.header == TableHeader::no || (layout_.has_dictionaries && !is_given)) return nullptr;
    const SampledLine& first = lines_.front();
    const Record& fields = records.front();
    const Record commented = comment != nullptr ? fields_of_comment(*comment) : Record();
    const bool fits = commented.size() == fields.size() && (fields.size() > 1 || !layout_.is_list);
    if (source_.keys == 0) // no ids can show that the line is a row
      return fits && std::ranges::all_of(fields, is_number) ? comment : &first;

    FirstLine verdict = layout_.is_own_list ? FirstLine::record : judge_line(source_, fields, records.subspan(1));
    if (fits && verdict > FirstLine::header) { // prose has a blank behind the sign
      const bool is_prose = layout_.is_list || !is_name_with_sign(comment->text);
      const FirstLine of_comment = judge_line(source_, commented, records);
      const FirstLine enough = is_prose ? FirstLine::names : is_given ? FirstLine::unknown : FirstLine::header;
      if (of_comment <= enough && (source_.keys > 1 || !layout_.is_list)) return comment;
    }
    if (is_given || chooses_by_name(source_) || verdict == FirstLine::names) return &first;
    const bool begins_next_part =
        samples_.size() > 1 && lower_case(samples_[1].records.front().text) == lower_case(first.text);
    if (verdict == FirstLine::unknown && begins_next_part) verdict = FirstLine::header;
    // Lists of vertices, pairs and changes hardly ever have a header, so one name that differs from the others is none.
    const bool is_side_list = layout_.is_list && (source_.keys == 1 || source_.checks_first_row);
    const bool has_only_names = source_.names && (source_.keys == 2 || fields.size() == 1);
    if (verdict == FirstLine::header && !(is_side_list && has_only_names)) return &first;
    const bool is_plain_list = layout_.is_list && (is_side_list || comment != nullptr || records.size() == 1);
    if (verdict == FirstLine::record || (verdict == FirstLine::unknown && is_plain_list)) return nullptr;
    layout_.may_have_header = true;
    if (source_.checks_first_row || is_side_list) return nullptr;
    throw FileError(text_.file, first.number,
                    fmt::format("{} may be a header or a row; {}", in_quotes(first.text),
                                source_.content == "edges"
                                    ? fmt::format("choose with {} or {}", core::option_setting("header", "yes"),
                                                  core::option_setting("header", "no"))
                                    : "write a header that calls the first column id"));
  }

  /// R and pandas write no name above the numbers of the rows.
  [[nodiscard]] bool has_row_names(std::span<const Record> records) const {
    const std::span<const Record> rows = records.subspan(1);
    const auto is_longer = [&](const Record& row) { return row.size() == records.front().size() + 1; };
    if (rows.empty() || !std::ranges::all_of(rows, is_longer)) return false;
    const bool is_indented = is_blank(lines_.front().text.front()) && !is_blank(lines_.back().text.front());
    const bool is_numbered = begins_with_row_numbers(rows);
    if (is_numbered || !layout_.is_list) return is_numbered;
    if (is_indented || lines_.back().text.starts_with('"')) return true;
    throw FileError(text_.file, layout_.line, "the header has one field less than the rows; give each column a name");
  }

  /// Below the first line, and in the next part unless that has another header.
  [[nodiscard]] std::vector<std::string_view> lines_below(const Record& first) const {
    const std::set<std::string> of_first = in_small_letters(first);
    const auto is_of_first = [&](const std::string& field) { return of_first.contains(lower_case(field)); };
    std::vector<std::string_view> lines;
    for (const Sample& sample : samples_) {
      const bool is_first = &sample == &samples_.front();
      const SampledLine& top = is_first ? lines_.front() : sample.records.front();
      const Record fields = split(top.text).value_or(first);
      const bool is_like_first = std::ranges::any_of(fields, is_of_first);
      if ((is_like_first && !std::ranges::equal(fields, first, {}, lower_case, lower_case)) ||
          (fields.size() != first.size() && !layout_.is_list))
        continue;
      for (const SampledLine& line : sample.records)
        if (line.begin >= (is_like_first ? top.end : top.begin) && lines.size() < kSampledRows)
          lines.push_back(line.text);
    }
    return lines;
  }

  /// What a line with the sign of a comment is depends on the types of the other lines, so it counts only `with_signs`.
  [[nodiscard]] std::vector<Record> records_in(std::span<const std::string_view> lines, bool with_signs) const {
    std::vector<Record> records;
    for (const std::string_view line : lines) {
      const bool is_record = !begins_like_comment(line) ||
                             (with_signs && text_.classify(layout_, 0, source_.names, line) == SignedLine::record);
      if (std::optional<Record> record = is_record && line != text_.header_line ? split(line) : std::nullopt)
        records.push_back(std::move(*record));
    }
    return records;
  }

  /// The `lines` above the first row may be rows too, with names such as #python. A table without quotes has no other way
  /// to begin with one.
  void take_signed_lines(const SampledLines& lines, const SampledLine& last) {
    const auto is_row = [&](const SampledLine& line) {
      return is_name_with_sign(line.text) && split(line.text).value_or(Record()).size() == layout_.columns.size();
    };
    if (!source_.names || text_.has_stated_comments || !is_row(last)) return;
    if (!text_.grammar.has_quotes() && std::ranges::all_of(lines, is_row)) {
      text_.first_record = Parts::place_of(samples_.front().part) + lines.front().begin;
      text_.has_comments = false;
    } else if (source_.keys == 2) {
      throw FileError(text_.file, last.number, std::string(kCommentOrRecord));
    }
  }

  void take_sample(std::span<const std::string_view> lines) {
    if (layout_.has_dictionaries) take_dictionaries(lines);
    text_.orders.front().resize(layout_.columns.size());
    std::iota(text_.orders.front().begin(), text_.orders.front().end(), std::size_t{0});
    for (const bool with_signs : {false, true}) {
      if (!layout_.has_dictionaries) layout_.sample = records_in(lines, with_signs);
      for (std::size_t i = 0; i < layout_.columns.size(); ++i)
        layout_.columns[i].seen = content_seen(layout_.sample, i);
      if (layout_.sample.size() == lines.size()) return;
    }
  }

  void take_dictionaries(std::span<const std::string_view> lines) {
    layout_.columns.resize(std::min<std::size_t>(layout_.columns.size(), 2));
    for (const std::string_view line : lines) {
      const std::optional<DictionaryLine> found = split_dictionary_line(line);
      if (!found || begins_like_comment(line)) continue;
      Record& row = layout_.sample.emplace_back(text_.split_list_line(found->before));
      row.resize(2);
      for (const auto& [key, value] : found->entries) {
        const auto position =
            static_cast<std::size_t>(std::ranges::find(layout_.columns, key, &Column::name) - layout_.columns.begin());
        if (position == layout_.columns.size()) layout_.columns.push_back({std::string(key)});
        row.resize(std::max(row.size(), position + 1));
        row[position] = value;
      }
    }
  }

  const Source& source_;
  std::vector<Sample> samples_;
  Layout& layout_;
  TextLayout& text_;
  SampledLines lines_; // the first records of the first part
};

} // namespace

TextLayout look_at_text(const Parts& parts, const Source& source, Layout& layout) {
  std::vector<Sample> samples = sample_parts(parts);
  const bool has_later_parts = samples.size() > 1;
  TextLayout text;
  const Record header =
      core::agree(parts.comm(), [&] { return LayoutFinder(parts, source, std::move(samples), layout, text).find(); });
  // Among numbers, a header that the first part does not have is a bad line.
  if (has_later_parts && (!header.empty() || source.names)) look_at_later_parts(parts, source, header, layout, text);
  return text;
}

} // namespace tables
