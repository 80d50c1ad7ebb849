// The separator is one that divides all of the first lines into the same number of fields, two at least. Of several
// such tabs win, since text hardly holds them; then the one that gives more fields, unless a blank always follows it,
// as in prose. Blanks come last: names hold them.
//
// Whether the first line is a header is clear where ids are numbers. Where they are names, a header is told by the
// usual names of columns, and by words above columns of numbers; an edge by a number in it, and by vertices that come
// again below. Where nothing decides, a table has a header, as most do, and an edge list has none.
#include "table_layout.hpp"

#include <algorithm>
#include <array>
#include <span>
#include <string_view>

#include <fmt/format.h>

#include "core/error.hpp"
#include "core/reading/compressed_stream.hpp"
#include "pregel/error.hpp"
#include "pregel/text/fields.hpp"
#include "pregel/text/text_lines.hpp"
#include "reading.hpp"
#include "text/text_head.hpp"

namespace pregel {
namespace {

constexpr std::size_t kSampledRecords = 32;

using Record = std::vector<std::string>;

struct SampledLine {
  std::string text;
  std::uint64_t number = 1, begin = 0, end = 0;
};

/// The first lines of a file.
struct Sample {
  std::vector<SampledLine> records;
  std::optional<SampledLine> comment; ///< right before the first record, without its sign: it may name the columns
};

[[nodiscard]] bool is_comment(std::string_view line) {
  return line.starts_with('#') || line.starts_with('%');
}

[[nodiscard]] Sample sample_lines(const ReadOptions& options, TextHead& head) {
  require_text(head, options.graph_file);
  Sample sample;
  std::uint64_t begin = head.position();
  while (sample.records.size() < kSampledRecords) {
    const std::optional<HeadLine> line = sample.records.empty() ? head.next() : head.next_if_sound();
    if (!line) break;
    const SampledLine found{line->text, line->number, std::exchange(begin, line->end), line->end};
    if (core::trimmed(found.text).empty()) continue;
    // A file whose lines end with CR alone would be one header, or one comment, without edges.
    const std::string_view before_return = std::string_view(found.text).substr(0, found.text.find('\r'));
    if (sample.records.empty() && std::ranges::count(before_return, '"') % 2 == 0) {
      if (const std::string reason = why_not_text(found.text); !reason.empty())
        throw FileError(options.graph_file, found.number, reason);
    }
    if (!is_comment(found.text)) {
      sample.records.push_back(found);
    } else if (sample.records.empty() && !begins_konect_header(found.text)) {
      sample.comment = found;
      sample.comment->text.erase(0, 1);
    }
  }
  return sample;
}

// The separator.

/// Fields of each line, or 0 where lines differ or a quote is not closed.
[[nodiscard]] std::size_t common_fields(const std::vector<SampledLine>& lines, const core::RecordGrammar& grammar) {
  std::size_t common = 0;
  for (const SampledLine& line : lines) {
    const auto fields = grammar.split(line.text);
    if (!fields || (common != 0 && fields->size() != common)) return 0;
    common = fields->size();
  }
  return common;
}

/// Whether a blank stands behind each separator outside of quotes, and there is one.
[[nodiscard]] bool blank_follows_each(const std::vector<SampledLine>& lines, char separator) {
  std::size_t found = 0;
  for (const SampledLine& line : lines) {
    bool quoted = false;
    for (std::size_t i = 0; i < line.text.size(); ++i) {
      if (line.text[i] == '"') quoted = !quoted;
      if (quoted || line.text[i] != separator) continue;
      ++found;
      if (i + 1 == line.text.size() || line.text[i + 1] != ' ') return false;
    }
  }
  return found > 0;
}

[[nodiscard]] char guess_separator(const std::vector<SampledLine>& lines, std::string_view file) {
  if (common_fields(lines, core::RecordGrammar('\t')) > 1) return '\t';
  const std::size_t by_commas = common_fields(lines, core::RecordGrammar(',')),
                    by_semicolons = common_fields(lines, core::RecordGrammar(';'));
  if (by_commas > 1 && by_semicolons > 1) {
    const bool prose = blank_follows_each(lines, ',') && !blank_follows_each(lines, ';');
    return prose || by_semicolons > by_commas ? ';' : ',';
  }
  if (by_commas > 1) return ',';
  if (by_semicolons > 1) return ';';
  // One of them that the first line has is more likely than blanks: the reader names the line that differs.
  char best = core::unpacked_name(file).ends_with(".tsv") ? '\t' : ',';
  std::size_t most = 1;
  for (const char separator : {'\t', ',', ';', ' '}) {
    const auto fields = core::RecordGrammar(separator).split(lines.front().text);
    if (!fields || fields->size() <= most || (separator == ' ' && most > 1)) continue;
    most = fields->size();
    best = separator;
  }
  return best;
}

// The header.

[[nodiscard]] bool is_number(std::string_view field) {
  double ignored = 0;
  std::string scratch;
  return read_weight(core::trimmed(field), ignored, scratch);
}
[[nodiscard]] bool begins_with_digit(std::string_view field) {
  field = core::trimmed(field);
  if (field.starts_with('-') || field.starts_with('+')) field.remove_prefix(1);
  return !field.empty() && field[0] >= '0' && field[0] <= '9';
}

/// "From Node-ID" and "fromNodeId" as fromnodeid.
[[nodiscard]] std::string plain_name(std::string_view field) {
  std::string plain;
  for (const char c : field) {
    if (c >= 'A' && c <= 'Z') plain += static_cast<char>(c - 'A' + 'a');
    if ((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9')) plain += c;
  }
  return plain;
}

/// What the ends of an edge are called in many files.
constexpr std::array<std::string_view, 18> kSources = {
    "source",  "sourceid",  "sourcenode", "src",     "srcid",   "from", "fromid", "fromnode", "fromnodeid",
    "startid", "startnode", "node1",      "nodeid1", "vertex1", "id1",  "sender", "start",    "tail"};
constexpr std::array<std::string_view, 22> kTargets = {
    "target",  "targetid", "targetnode", "dst",       "dstid", "dest",    "tgt",   "destination",
    "to",      "toid",     "tonode",     "tonodeid",  "endid", "endnode", "node2", "nodeid2",
    "vertex2", "id2",      "receiver",   "recipient", "end",   "head"};

[[nodiscard]] bool is_one_of(std::span<const std::string_view> names, std::string_view field) {
  return std::ranges::find(names, plain_name(field)) != names.end();
}
[[nodiscard]] bool is_usual_name(std::string_view field) {
  return is_one_of(kSources, field) || is_one_of(kTargets, field);
}

/// The only column that is called so.
[[nodiscard]] std::optional<std::size_t> only_column(const std::vector<std::string>& columns,
                                                     std::span<const std::string_view> names) {
  const auto is_called_so = [&](const std::string& column) { return is_one_of(names, column); };
  if (std::ranges::count_if(columns, is_called_so) != 1) return std::nullopt;
  return static_cast<std::size_t>(std::ranges::find_if(columns, is_called_so) - columns.begin());
}

enum class Verdict { header, record, unknown };

/// What the first line is, by itself and by the records below it. `ends`: the columns of source and target.
[[nodiscard]] Verdict judge(const Record& first, std::span<const Record> others, std::array<std::size_t, 2> ends,
                            IdKind ids) {
  if (first.size() < 2) return Verdict::unknown;
  if (first.size() <= std::max(ends[0], ends[1])) ends = {0, 1}; // the choice will be refused
  const std::string &source = first[ends[0]], &target = first[ends[1]];
  if (is_usual_name(source) && is_usual_name(target)) return Verdict::header;
  if (ids == IdKind::number && (is_number(source) || is_number(target))) return Verdict::record;
  if (ids == IdKind::number) return Verdict::unknown;
  if (std::any_of(first.begin(), first.end(), begins_with_digit)) return Verdict::record;
  for (const Record& other : others) {
    for (const std::size_t end : ends) {
      if (end < other.size() && (other[end] == source || other[end] == target)) return Verdict::record;
    }
  }
  for (std::size_t column = 0; column < first.size() && !others.empty(); ++column) {
    const bool words_over_numbers =
        !first[column].empty() && std::all_of(others.begin(), others.end(), [&](auto& other) {
          return column < other.size() && begins_with_digit(other[column]);
        });
    if (words_over_numbers) return Verdict::header;
  }
  return Verdict::unknown;
}

/// The columns of source and target as far as they are numbers; nothing where one is chosen by a name, which only a
/// header can have.
[[nodiscard]] std::optional<std::array<std::size_t, 2>> chosen_by_number(const std::vector<std::string>& columns) {
  std::array<std::size_t, 2> ends{0, 1};
  for (std::size_t i = 0; i < columns.size(); ++i) {
    const auto number = parse_count(columns[i]);
    if (!number || *number == 0) return std::nullopt;
    if (i < 2) ends[i] = static_cast<std::size_t>(*number - 1);
  }
  return ends;
}

[[nodiscard]] bool has_all(const Record& header, const std::vector<std::string>& columns) {
  return std::all_of(columns.begin(), columns.end(), [&](const std::string& column) {
    return parse_count(column) || std::any_of(header.begin(), header.end(),
                                              [&](const std::string& name) { return core::trimmed(name) == column; });
  });
}

/// Which line names the columns: the first record, the comment before it, or none.
enum class HeaderPlace { first_line, comment, none };

/// Whether a comment has as many columns as the records and could name them. Prose has a blank behind the sign.
[[nodiscard]] bool names_columns(const std::optional<Record>& comment, const std::vector<Record>& records,
                                 std::array<std::size_t, 2> ends, IdKind ids) {
  if (!comment || comment->size() < 2 || comment->size() != records.front().size()) return false;
  const Verdict verdict = judge(*comment, records, ends, ids);
  return verdict == Verdict::header || (verdict == Verdict::unknown && !comment->front().starts_with(' '));
}

[[nodiscard]] HeaderPlace find_header(const ReadOptions& options, const std::vector<Record>& records,
                                      const std::optional<Record>& comment) {
  if (options.header == TableHeader::no) return HeaderPlace::none;
  const Record& first = records.front();
  const auto ends = chosen_by_number(options.columns);
  if (!ends) // chosen by name: one of the two has to have them
    return comment && has_all(*comment, options.columns) && !has_all(first, options.columns) ? HeaderPlace::comment
                                                                                             : HeaderPlace::first_line;
  const Verdict verdict = judge(first, std::span(records).subspan(1), *ends, options.ids);
  const bool words_for_numbers = options.ids == IdKind::number && verdict == Verdict::unknown;
  if (verdict == Verdict::header || words_for_numbers) return HeaderPlace::first_line;
  if (names_columns(comment, records, *ends, options.ids)) return HeaderPlace::comment;
  const bool is_record = verdict == Verdict::record && options.header == TableHeader::automatic;
  return is_record ? HeaderPlace::none : HeaderPlace::first_line;
}

[[nodiscard]] std::string name_of(char separator) {
  switch (separator) {
    case ',': return "comma-separated";
    case ';': return "semicolon-separated";
    case '\t': return "tab-separated";
    case ' ': return "blank-separated";
    default: return fmt::format("separated by {}", in_quotes({&separator, 1}));
  }
}

void set_columns(TableLayout& layout, const Record& header, const SampledLine& line) {
  layout.has_header = true;
  layout.line = line.number;
  for (const std::string& name : header) layout.columns.emplace_back(core::trimmed(name));
}

} // namespace

TableLayout look_at_table(const ReadOptions& options) {
  TextHead head(options.graph_file);
  const Sample sample = sample_lines(options, head);
  TableLayout layout;
  if (sample.records.empty()) throw FileError(options.graph_file, 1, "the file is empty: expected a table of edges");
  const char separator =
      options.separator != '\0' ? options.separator : guess_separator(sample.records, options.graph_file);
  layout.grammar = core::RecordGrammar(separator, blank_follows_each(sample.records, separator));

  const SampledLine& first = sample.records.front();
  std::vector<Record> records;
  for (const SampledLine& line : sample.records) {
    if (auto record = layout.grammar.split(line.text))
      records.push_back(std::move(*record));
    else if (&line == &first)
      throw FileError(options.graph_file, line.number, "a quote on the first line is not closed");
  }
  const auto comment = sample.comment ? layout.grammar.split(sample.comment->text) : std::nullopt;
  const HeaderPlace header = find_header(options, records, comment);
  layout.line = first.number;
  layout.first_record = header == HeaderPlace::first_line ? first.end : first.begin;
  if (header == HeaderPlace::first_line) set_columns(layout, records.front(), first);
  if (header == HeaderPlace::comment) set_columns(layout, *comment, *sample.comment);
  for (std::size_t i = 1; header == HeaderPlace::none && i <= records.front().size(); ++i)
    layout.columns.push_back(std::to_string(i));

  if (options.separator == '\0') layout.guessed = name_of(separator);
  if (options.header == TableHeader::automatic) {
    layout.guessed += layout.guessed.empty() ? "" : ", ";
    layout.guessed += layout.has_header ? fmt::format("headed by line {}", layout.line) : "without a header";
  }
  return layout;
}

std::array<std::size_t, 3> usual_columns(const TableLayout& layout) {
  constexpr std::array<std::string_view, 3> kWeights = {"weight", "weights", "cost"};
  std::array<std::size_t, 3> found{0, 1, 2};
  if (!layout.has_header) return found;
  const auto source = only_column(layout.columns, kSources), target = only_column(layout.columns, kTargets);
  if (source && target) found = {*source, *target, std::max(*source, *target) + 1};
  found[2] = only_column(layout.columns, kWeights).value_or(found[2]);
  return found;
}

std::optional<TableLayout> find_edge_list_header(const ReadOptions& options) {
  if (options.header == TableHeader::no) return std::nullopt;
  TextHead head(options.graph_file);
  const Sample sample = sample_lines(options, head);
  if (sample.records.empty()) return std::nullopt;
  // Edge lists name their columns in a comment, if at all. So whatever names stand below one are vertices.
  const bool guesses = options.header == TableHeader::automatic;
  if (guesses && options.ids == IdKind::text && sample.comment) return std::nullopt;
  std::vector<Record> records;
  for (const SampledLine& line : sample.records) {
    const std::vector<std::string_view> fields = split_columns(line.text);
    records.emplace_back(fields.begin(), fields.end());
  }
  const bool is_header = options.header == TableHeader::yes ||
                         judge(records.front(), std::span(records).subspan(1), {0, 1}, options.ids) == Verdict::header;
  if (!is_header) return std::nullopt;
  TableLayout layout;
  layout.grammar = core::RecordGrammar(' ');
  set_columns(layout, records.front(), sample.records.front());
  layout.first_record = sample.records.front().end;
  if (options.header == TableHeader::automatic)
    layout.guessed = fmt::format("an edge list headed by line {}", layout.line);
  return layout;
}

} // namespace pregel
