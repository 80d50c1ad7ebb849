#include "layout.hpp"

#include <algorithm>
#include <numeric>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "column_union.hpp"
#include "core/mpi/agreement.hpp"
#include "core/run/option_name.hpp"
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
      : parts_(parts), source_(source), samples_(std::move(samples)), layout_(layout), text_(text) {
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
    lines_ = first_lines(samples_.front().records);
    if (layout_.is_list) look_at_list();
    if (!layout_.is_list) find_separator();
    Record header = find_header();
    take_sample(header);
    return header;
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
  template <class Predicate>
  [[nodiscard]] bool any_field(const Predicate& holds) {
    return std::ranges::any_of(
        lines_, [&](const SampledLine& line) { return std::ranges::any_of(text_.split_list_line(line.text), holds); });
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
    if (source_.dialect == Dialect::list || layout_.has_dictionaries) return;
    const char control = control_separator(lines_);
    layout_.is_list = control == '\0' || is_commented_list_of_names(control);
    if (!layout_.is_list) return;
    const auto has_blank = [](const std::string& field) { return field.find(' ') != std::string::npos; };
    const bool is_plain = !samples_.front().comments.empty(); // as our own lists of names are
    if (!is_plain || cannot_be_list()) look_for_commas();
    if (!layout_.is_list) return;
    const bool is_quoted_header = lines_.front().text.starts_with('"') && source_.keys == 2 &&
                                  text_.grammar.split(lines_.front().text).has_value() &&
                                  has_usual_names(text_.split_list_line(lines_.front().text), source_.keys);
    if (is_quoted_header) text_.has_quotes = true;
    if (source_.names && !is_plain && common_fields(lines_, ' ') != 0)
      text_.has_quotes |= any_field([](const std::string& field) { return field.starts_with('"'); });
    text_.by_tabs = true;
    const Record first = text_.split_list_line(lines_.front().text);
    std::vector<bool> has_values(first.size());
    bool fits = first.size() >= (source_.names ? 2 : 3) && (source_.names || !any_field(has_blank));
    bool is_edge_and_number = source_.keys == 2 && first.size() == 2; // "ann bob<TAB>0.5"
    for (const SampledLine& line : lines_) {
      const Record fields = text_.split_list_line(line.text);
      fits = fits && fields.size() == first.size() && line.text.find('\t') != std::string::npos;
      for (std::size_t i = 0; fits && i < fields.size(); ++i) has_values[i] = has_values[i] || !fields[i].empty();
      is_edge_and_number =
          fits && is_edge_and_number && std::ranges::count(fields[0], ' ') == 1 && is_number(fields[1]);
    }
    text_.by_tabs = fits && !is_edge_and_number && std::ranges::count(has_values, false) == 0; // else tabs may align
  }

  /// As we write them. Exports with a `control` byte between their fields have no comments, only rows that begin like one.
  [[nodiscard]] bool is_commented_list_of_names(char control) const {
    const auto is_comment = [&](const SampledLine& line) {
      return begins_like_comment(line.text) && line.text.find(control) == std::string::npos;
    };
    return source_.names && std::ranges::any_of(samples_.front().comments, is_comment) && !cannot_be_list();
  }

  /// A number holds no separator, and a line has as many names as keys.
  [[nodiscard]] bool cannot_be_list() const {
    return std::ranges::any_of(lines_, [&](const SampledLine& line) {
      std::vector<std::string_view> ids = split_columns(line.text);
      if (source_.names) return ids.size() < source_.keys;
      ids.resize(source_.keys);
      return std::ranges::any_of(ids, [](std::string_view id) { return id.find_first_of(",;|") != id.npos; });
    });
  }

  void look_for_commas() {
    const SampledLines records = first_lines(join_quoted_lines(samples_.front().records, kUsualSeparators));
    const char separator = guess_separator(records, "");
    if (separator == ' ' || common_fields(records, separator) < 2) return;
    const Record first = core::RecordGrammar(separator).split(records.front().text).value_or(Record());
    const bool is_headed = source_.keys == 2 && has_usual_names(first, source_.keys);
    const bool needs_tabs = std::ranges::any_of(records, [](const SampledLine& line) {
      return line.text.starts_with('\t') || line.text.find_first_of(" \"") != std::string::npos;
    });
    if (is_headed && (separator != '\t' || needs_tabs)) layout_.is_list = false;
    if (is_headed || separator == '\t' || (!source_.names && parts_.all().size() == 1 && !cannot_be_list())) return;
    // As in "1,2 3,4": each of the ids may hold the separator.
    layout_.is_list = std::ranges::all_of(lines_, [&](const SampledLine& line) {
      const std::vector<std::string_view> fields = split_columns(line.text);
      const auto ends_field = [&](std::string_view field) { return field.ends_with(separator); };
      const bool rest_is_numbers =
          fields.size() >= source_.keys &&
          std::all_of(fields.begin() + static_cast<std::ptrdiff_t>(source_.keys), fields.end(), is_number);
      return source_.names && rest_is_numbers && std::ranges::none_of(fields, ends_field);
    });
    if (!layout_.is_list) return;
    layout_.plan.guess("separator", "blanks",
                       fmt::format("columns are taken to be separated by blanks, and '{}' to be part of the names; "
                                   "otherwise name the file .csv",
                                   separator));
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
    text_.grammar = core::RecordGrammar(separator, source_.trims || blank_follows_each(lines_, separator));
    if (is_unquoted) text_.grammar = text_.grammar.without_quotes();
    find_spare_field();
    const auto has_escaped_quote = [&](const SampledLine& line) {
      return !begins_like_comment(line.text) && !text_.grammar.split(line.text) && split(line.text);
    };
    text_.has_escapes = std::ranges::any_of(
        samples_, [&](const Sample& sample) { return std::ranges::any_of(sample.records, has_escaped_quote); });
    if (source_.separator == '\0') layout_.guessed = name_of_separator(separator);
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
    HeaderEvidence evidence{.is_list = layout_.is_list, .records = {*fields}};
    add_records(samples_.front(), first.end, evidence.records);
    const SampledLines& before = samples_.front().comments;
    const auto comment =
        std::find_if(before.rbegin(), before.rend(), [](const auto& line) { return begins_like_comment(line.text); });
    if (comment != before.rend()) evidence.comment = split(core::trimmed(comment->text).substr(1));
    if (samples_.size() > 1) evidence.first_of_next_part = split(samples_[1].records.front().text);
    if (samples_.size() > 1) add_records(samples_.back(), samples_.back().records.front().end, evidence.records);
    evidence.parts = parts_.all().size();
    const bool has_no_header = layout_.has_dictionaries && source_.header != TableHeader::yes;
    const HeaderChoice choice = has_no_header ? HeaderChoice() : choose_header(source_, evidence);

    const bool is_first = choice.place == HeaderPlace::first_line, is_comment = choice.place == HeaderPlace::comment;
    const Record& names = is_comment && evidence.comment ? *evidence.comment : *fields;
    layout_.has_header = choice.place != HeaderPlace::none;
    layout_.line = is_comment ? comment->number : first.number;
    describe(choice, is_comment ? *comment : first);
    if (is_first && layout_.is_list && has_row_names(evidence.records)) layout_.columns.push_back({""});
    for (const std::string& name : names)
      layout_.columns.push_back(
          {layout_.has_header ? std::string(core::trimmed(name)) : std::to_string(layout_.columns.size() + 1)});
    text_.orders.front().resize(layout_.columns.size());
    std::iota(text_.orders.front().begin(), text_.orders.front().end(), std::size_t{0});
    text_.first_record = Parts::place_of(samples_.front().part) + (is_first ? first.end : first.begin);
    text_.has_comments = std::ranges::count_if(before, begins_like_comment, &SampledLine::text) > (is_comment ? 1 : 0);
    if (layout_.has_header && !choice.is_doubtful) text_.header_line = is_first ? first.text : comment->text;
    if (comment != before.rend() && !layout_.has_header && !takes_signed_lines(before)) doubt_comment(*comment);
    return is_first ? names : Record();
  }

  /// R and pandas write no name above the numbers of the rows. Others leave out that of the last column.
  bool has_row_names(std::span<const Record> records) {
    const std::span<const Record> rows = records.subspan(1);
    const auto is_longer = [&](const Record& row) { return row.size() == records.front().size() + 1; };
    if (rows.empty() || !std::ranges::all_of(rows, is_longer)) return false;
    const bool is_indented = is_blank(lines_.front().text.front()) && !is_blank(lines_.back().text.front());
    const bool numbers_rows = begins_with_row_numbers(rows);
    const char* const taken = numbers_rows || is_indented ? "first" : "last";
    if (numbers_rows && is_indented) {
      layout_.plan.choose("row names", "column 1", Basis::only_sensible, "the header begins above column 2");
    } else {
      layout_.plan.guess("row names", numbers_rows || is_indented ? "column 1" : "none",
                         fmt::format("the header has one field less than the rows, and is taken to leave out the {} "
                                     "column; give each column a name",
                                     taken));
    }
    return numbers_rows || is_indented;
  }

  /// Those from the byte `first` on that do not begin like comments.
  void add_records(const Sample& sample, std::uint64_t first, std::vector<Record>& records) const {
    const std::size_t most = source_.names ? kSampledRows : kFirstRows; // a name may come again far below
    for (const SampledLine& line : sample.records) {
      if (line.begin < first || begins_like_comment(line.text) || records.size() == most) continue;
      if (std::optional<Record> record = split(line.text)) records.push_back(std::move(*record));
    }
  }

  void describe(const HeaderChoice& choice, const SampledLine& line) {
    const std::string header = layout_.has_header ? fmt::format("line {}", layout_.line) : "none";
    layout_.plan.choose("header", header,
                        source_.header == TableHeader::automatic ? Basis::only_sensible : Basis::stated);
    if (source_.header != TableHeader::automatic) return;
    if (layout_.is_list && choice.place == HeaderPlace::first_line)
      layout_.guessed =
          fmt::format("{} headed by line {}", source_.keys == 2 ? "an edge list" : "a list", layout_.line);
    if (!layout_.is_list) {
      layout_.guessed += layout_.guessed.empty() ? "" : ", ";
      layout_.guessed += layout_.has_header ? fmt::format("headed by line {}", layout_.line) : "without a header";
    }
    if (!choice.is_doubtful) return;
    const std::string remedy = source_.keys == 2
                                   ? fmt::format("choose with {0} yes or {0} no", core::option_name("header"))
                                   : "add a header that names the first column id";
    const std::string warning = fmt::format("line {}, {}, is taken to be {}; {}", line.number, in_quotes(line.text),
                                            layout_.has_header ? "a header" : "data", remedy);
    if (choice.is_guess)
      layout_.plan.guess("header", header, warning);
    else
      layout_.plan.warnings.push_back(warning);
  }

  /// A table without quotes has no other way to begin with a name such as %_sign.
  bool takes_signed_lines(const SampledLines& lines) {
    const auto is_row = [&](const SampledLine& line) {
      return is_name_with_sign(line.text) && split(line.text).value_or(Record()).size() == layout_.columns.size();
    };
    if (text_.grammar.has_quotes() || !source_.names || !std::ranges::all_of(lines, is_row)) return false;
    text_.first_record = Parts::place_of(samples_.front().part) + lines.front().begin;
    text_.has_comments = false;
    return true;
  }

  /// Hashtags in the first rows of a table without a header.
  void doubt_comment(const SampledLine& line) {
    const std::optional<Record> fields = split(line.text);
    if (!source_.names || source_.keys != 2 || !fields || fields->size() != layout_.columns.size() ||
        !is_name_with_sign(line.text))
      return;
    layout_.plan.guess("comments", fmt::format("line {}", line.number),
                       fmt::format("line {}, {}, is taken to be a comment; delete it, or put its first field in double "
                                   "quotes",
                                   line.number, in_quotes(line.text)));
  }

  /// The rows of the first part, and those of the next if it has the same header or none.
  void take_sample(const Record& header) {
    std::vector<const SampledLine*> lines;
    for (const Sample& sample : samples_) {
      const std::optional<Record> first = split(sample.records.front().text);
      const bool is_first = &sample == &samples_.front();
      if (!is_first && first != header && (!first || !begins_with_record(*first, header))) continue;
      for (const SampledLine& line : sample.records) {
        const bool is_header = is_first ? Parts::place_of(sample.part) + line.begin < text_.first_record
                                        : &line == &sample.records.front() && first == header;
        if (!is_header && line.text != text_.header_line && lines.size() < kSampledRows) lines.push_back(&line);
      }
    }
    if (layout_.has_dictionaries) return take_dictionaries(lines);
    // What a line with the sign of a comment is depends on the types of the other lines.
    for (const bool takes_signs : {false, true}) {
      std::vector<Record> rows;
      for (const SampledLine* const line : lines) {
        const bool is_record =
            !begins_like_comment(line->text) ||
            (takes_signs && text_.classify(layout_, 0, source_.names, line->text) >= SignedLine::doubtful_record);
        if (std::optional<Record> record = is_record ? split(line->text) : std::nullopt)
          rows.push_back(std::move(*record));
      }
      layout_.sample = std::move(rows);
      note_contents();
      if (layout_.sample.size() == lines.size()) return;
    }
  }

  /// Of a later part, for the sample alone.
  [[nodiscard]] static bool begins_with_record(const Record& first, const Record& header) {
    if (header.empty()) return true;
    const auto is_in_header = [&](const std::string& field) { return std::ranges::count(header, field) != 0; };
    const auto is_same = [](const std::string& a, const std::string& b) { return lower_case(a) == lower_case(b); };
    return first.size() == header.size() && std::ranges::none_of(first, is_in_header) &&
           !std::ranges::equal(first, header, is_same);
  }

  void take_dictionaries(const std::vector<const SampledLine*>& lines) {
    layout_.columns.resize(std::min<std::size_t>(layout_.columns.size(), 2));
    for (const SampledLine* const line : lines) {
      const std::optional<DictionaryLine> found = split_dictionary_line(line->text);
      if (!found || begins_like_comment(line->text)) continue;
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
    text_.orders.front().resize(layout_.columns.size());
    std::iota(text_.orders.front().begin(), text_.orders.front().end(), std::size_t{0});
    note_contents();
  }

  void note_contents() {
    for (std::size_t i = 0; i < layout_.columns.size(); ++i) layout_.columns[i].seen = content_seen(layout_.sample, i);
  }

  const Parts& parts_;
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
