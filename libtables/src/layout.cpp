// The separator is one that divides all of the first lines into the same number of fields, two at least. Of several
// such tabs win, since text hardly holds them; then the one that gives more fields, unless a blank always follows it,
// as in prose. Blanks come last: names hold them.
#include "layout.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "core/run/option_name.hpp"
#include "header_line.hpp"
#include "packing.hpp"
#include "tables/error.hpp"
#include "tables/text_head.hpp"

namespace tables {
namespace {

struct SampledLine {
  std::string text;
  std::uint64_t number = 1, begin = 0, end = 0;
};
using SampledLines = std::vector<SampledLine>;

/// The first lines of a part.
struct Sample {
  std::size_t part = 0;
  SampledLines comments{}; ///< with the empty lines, up to the first record
  SampledLines records{};
};

bool is_comment(std::string_view line) {
  return !core::trimmed(line).empty() && is_comment_sign(core::trimmed(line).front());
}

/// Excel's way to name the separator, in the first line.
bool names_separator(const SampledLine& line) {
  return line.number == 1 && line.text.size() == 5 && line.text.starts_with("sep=");
}

/// Appends the first lines of a file to `bytes`. Returns how many records are among them.
std::size_t pack_first_lines(const std::string& path, std::size_t part, std::size_t wanted, std::string& bytes) {
  constexpr std::size_t kEnoughBytes = std::size_t{1} << 20, kMostComments = 64;
  TextHead head(path);
  require_text(head, path);
  SampledLines lines;
  std::size_t records = 0;
  for (std::uint64_t begin = head.position(); records < wanted && (records < 3 || begin < kEnoughBytes);) {
    const std::optional<HeadLine> line = records == 0 ? head.next() : head.next_if_sound();
    if (!line) break;
    const SampledLine found{line->text, line->number, std::exchange(begin, line->end), line->end};
    // A file whose lines end with CR alone would be one header, or one comment, without rows.
    const std::string_view before_return = std::string_view(found.text).substr(0, found.text.find('\r'));
    if (records == 0 && std::ranges::count(before_return, '"') % 2 == 0) {
      if (const std::string reason = why_not_text(found.text); !reason.empty())
        throw FileError(path, found.number, reason);
    }
    const bool is_record = !core::trimmed(found.text).empty() && !is_comment(found.text) && !names_separator(found);
    if (records == 0 && !is_record && lines.size() == kMostComments) lines.pop_back();
    if (records == 0 || is_record) lines.push_back(found);
    records += is_record ? 1 : 0;
  }
  if (records == 0) return 0;
  for (const std::uint64_t number : {part, lines.size() - records, records}) pack(bytes, number);
  for (const SampledLine& line : lines) {
    pack(bytes, line.text);
    for (const std::uint64_t number : {line.number, line.begin, line.end}) pack(bytes, number);
  }
  return records;
}

/// Of the first two parts that have records, and of more until one has something below its header. Collective.
std::vector<Sample> sample_parts(const Parts& parts) {
  constexpr std::size_t kSampledRecords = 32;
  const core::Communicator& comm = parts.comm();
  const std::string mine = core::agree(comm, [&] {
    std::string bytes;
    std::size_t found = 0, most = 0;
    for (std::size_t p = 0; comm.rank() == parts.first_reader() && p < parts.all().size() && (found < 2 || most < 2);
         ++p) {
      const Part& part = parts.all()[p];
      if (part.form != Form::text && part.form != Form::compressed) continue;
      const std::size_t records = pack_first_lines(part.path, p, most < 2 ? kSampledRecords : 1, bytes);
      found += records != 0 ? 1 : 0;
      most = std::max(most, records);
    }
    return bytes;
  });
  const std::string bytes = core::broadcast_string(comm, mine, parts.first_reader());
  std::vector<Sample> samples;
  for (Unpacker packed(bytes); !packed.empty();) {
    Sample sample{packed.number(), SampledLines(packed.number()), SampledLines(packed.number())};
    for (SampledLines* const lines : {&sample.comments, &sample.records})
      for (SampledLine& line : *lines)
        line = {std::string(packed.text()), packed.number(), packed.number(), packed.number()};
    samples.push_back(std::move(sample));
  }
  return samples;
}

/// Fields of each line, or 0 where lines differ or a quote is not closed.
std::size_t common_fields(const SampledLines& lines, char separator) {
  const core::RecordGrammar grammar(separator);
  std::size_t common = 0;
  for (const SampledLine& line : lines) {
    const auto fields = grammar.split(line.text);
    if (!fields || (common != 0 && fields->size() != common)) return 0;
    common = fields->size();
  }
  return common;
}

/// Whether a blank stands behind each separator outside of quotes, and there is one.
bool blank_follows_each(const SampledLines& lines, char separator) {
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

char guess_separator(const SampledLines& lines, std::string_view file) {
  if (common_fields(lines, '\t') > 1) return '\t';
  const std::size_t by_commas = common_fields(lines, ','), by_semicolons = common_fields(lines, ';');
  if (by_commas > 1 && by_semicolons > 1) {
    const bool prose = blank_follows_each(lines, ',') && !blank_follows_each(lines, ';');
    return prose || by_semicolons > by_commas ? ';' : ',';
  }
  if (by_commas > 1) return ',';
  if (by_semicolons > 1) return ';';
  if (common_fields(lines, '|') > 1) return '|';
  // One of them that the first line has is more likely than blanks: the reader names the line that differs.
  char best = has_ending(file, ".tsv") ? '\t' : ',';
  std::size_t most = 1;
  for (const char separator : {'\t', ',', ';', ' '}) {
    const auto fields = core::RecordGrammar(separator).split(lines.front().text);
    if (!fields || fields->size() <= most || (separator == ' ' && most > 1)) continue;
    most = fields->size();
    best = separator;
  }
  return best;
}

std::string name_of(char separator) {
  switch (separator) {
    case ',': return "comma-separated";
    case ';': return "semicolon-separated";
    case '\t': return "tab-separated";
    case ' ': return "blank-separated";
    default: return fmt::format("separated by {}", in_quotes({&separator, 1}));
  }
}

/// Makes out the layout from a sample. Local, and alike on all ranks.
class LayoutFinder {
 public:
  LayoutFinder(const Parts& parts, const Source& source, std::vector<Sample> samples, Layout& layout)
      : parts_(parts), source_(source), samples_(std::move(samples)), layout_(layout) {
    text_.file = parts.all()[samples_.empty() ? 0 : samples_.front().part].path;
    const bool named_so = has_ending(text_.file, ".csv") || has_ending(text_.file, ".tsv");
    layout.is_list = source.dialect == Dialect::list ||
                     (source.dialect == Dialect::by_name && !named_so && source.separator == '\0');
  }

  TextLayout find() {
    if (samples_.empty() && !layout_.is_list)
      throw FileError(text_.file, 1, fmt::format("the file is empty: expected a table of {}", source_.content));
    if (samples_.empty()) return text_;
    for (const SampledLine& line : samples_.front().comments) layout_.comments.push_back(line.text);
    if (layout_.is_list) look_at_list();
    if (!layout_.is_list) find_separator();
    find_header();
    return text_;
  }

 private:
  [[nodiscard]] SampledLines& lines() { return samples_.front().records; }
  [[nodiscard]] std::optional<Record> split(std::string_view line) const {
    return layout_.is_list ? text_.split_list_line(line) : text_.grammar.split(line);
  }
  template <class Predicate>
  [[nodiscard]] bool any_field(const Predicate& holds) {
    return std::ranges::any_of(
        lines(), [&](const SampledLine& line) { return std::ranges::any_of(text_.split_list_line(line.text), holds); });
  }

  /// Names may hold blanks, if tabs, quotes or commas show where they end.
  void look_at_list() {
    text_.grammar = core::RecordGrammar(' ');
    text_.has_quotes = source_.quoted_lists;
    if (source_.dialect == Dialect::list) return;
    const auto has_blank = [](const std::string& field) { return field.find(' ') != std::string::npos; };
    const bool may_be_parts = parts_.all().size() > 1;
    const bool is_plain = !samples_.front().comments.empty(); // as our own lists of names are
    if ((source_.names || may_be_parts) && !is_plain) look_for_commas();
    if (!layout_.is_list) return;
    if (source_.names && !is_plain && common_fields(lines(), ' ') != 0)
      text_.has_quotes |= any_field([](const std::string& field) { return field.starts_with('"'); });
    text_.by_tabs = true;
    const Record first = text_.split_list_line(lines().front().text);
    std::vector<bool> has_values(first.size());
    bool fits = first.size() >= (source_.names ? 2 : 3) && (source_.names || !any_field(has_blank));
    bool is_edge_and_number = source_.keys == 2 && first.size() == 2; // "ann bob<TAB>0.5"
    for (const SampledLine& line : lines()) {
      const Record fields = text_.split_list_line(line.text);
      fits = fits && fields.size() == first.size() && line.text.find('\t') != std::string::npos;
      for (std::size_t i = 0; fits && i < fields.size(); ++i) has_values[i] = has_values[i] || !fields[i].empty();
      is_edge_and_number =
          fits && is_edge_and_number && std::ranges::count(fields[0], ' ') == 1 && is_number(fields[1]);
    }
    text_.by_tabs = fits && !is_edge_and_number && std::ranges::count(has_values, false) == 0; // else tabs may align
  }

  void look_for_commas() {
    const char separator = guess_separator(lines(), "");
    if (separator == ' ' || separator == '\t' || common_fields(lines(), separator) < 2) return;
    // As in "1,2 3,4": each of the ids may hold the separator.
    const bool may_be_list = std::ranges::all_of(lines(), [&](const SampledLine& line) {
      const std::vector<std::string_view> fields = split_columns(line.text);
      const auto ends_field = [&](std::string_view field) { return field.ends_with(separator); };
      const bool rest_is_numbers =
          fields.size() >= source_.keys &&
          std::all_of(fields.begin() + static_cast<std::ptrdiff_t>(source_.keys), fields.end(), is_number);
      return source_.names && rest_is_numbers && std::ranges::none_of(fields, ends_field);
    });
    layout_.is_list = may_be_list;
    if (may_be_list)
      layout_.doubt = fmt::format(
          "columns are taken to be separated by blanks, and '{}' to be part of the names; otherwise name the file .csv",
          separator);
  }

  void find_separator() {
    const SampledLines& before = samples_.front().comments;
    const char stated =
        !before.empty() && names_separator(before.front()) ? before.front().text.back() : source_.separator;
    const char separator = source_.separator != '\0' ? source_.separator
                           : stated != '\0'          ? stated
                                                     : guess_separator(lines(), text_.file);
    const auto is_empty_row = [&](const SampledLine& line) {
      return line.text.find_first_not_of(std::string{separator, ' '}) == std::string::npos;
    };
    if (!std::ranges::all_of(lines(), is_empty_row)) std::erase_if(lines(), is_empty_row);
    text_.grammar = core::RecordGrammar(separator, source_.trims || blank_follows_each(lines(), separator));
    if (source_.separator == '\0') layout_.guessed = name_of(separator);
  }

  void find_header() {
    const SampledLine& first = lines().front();
    HeaderEvidence evidence{.is_list = layout_.is_list};
    for (const SampledLine& line : lines()) {
      if (std::optional<Record> record = split(line.text))
        evidence.records.push_back(std::move(*record));
      else if (&line == &first)
        throw FileError(text_.file, line.number, "a quote on the first line is not closed");
    }
    const SampledLines& before = samples_.front().comments;
    const auto comment =
        std::find_if(before.rbegin(), before.rend(), [](const auto& line) { return is_comment(line.text); });
    if (comment != before.rend()) evidence.comment = split(core::trimmed(comment->text).substr(1));
    if (samples_.size() > 1) evidence.first_of_next_part = split(samples_[1].records.front().text);
    const SampledLines& later = samples_.back().records;
    for (std::size_t i = 1; lines().size() == 1 && i < later.size(); ++i)
      if (std::optional<Record> record = split(later[i].text)) evidence.records.push_back(std::move(*record));
    const HeaderChoice choice = choose_header(source_, evidence);

    const bool is_first = choice.place == HeaderPlace::first_line;
    const Record& names = is_first || !evidence.comment || choice.place == HeaderPlace::none ? evidence.records.front()
                                                                                             : *evidence.comment;
    layout_.has_header = choice.place != HeaderPlace::none;
    layout_.line = choice.place == HeaderPlace::comment ? comment->number : first.number;
    for (const std::string& name : names)
      layout_.columns.push_back(
          {layout_.has_header ? std::string(core::trimmed(name)) : std::to_string(layout_.columns.size() + 1)});
    text_.first_record = Parts::place_of(samples_.front().part) + (is_first ? first.end : first.begin);
    if (is_first) text_.header = names;
    if (layout_.has_header && !choice.is_doubtful) text_.header_line = is_first ? first.text : comment->text;
    layout_.sample.assign(evidence.records.begin() + (is_first ? 1 : 0), evidence.records.end());
    if (source_.header == TableHeader::automatic) describe(choice);
  }

  void describe(const HeaderChoice& choice) {
    if (layout_.is_list && choice.place == HeaderPlace::first_line)
      layout_.guessed =
          fmt::format("{} headed by line {}", source_.keys == 2 ? "an edge list" : "a list", layout_.line);
    if (!layout_.is_list) {
      layout_.guessed += layout_.guessed.empty() ? "" : ", ";
      layout_.guessed += layout_.has_header ? fmt::format("headed by line {}", layout_.line) : "without a header";
    }
    if (!choice.is_doubtful) return;
    layout_.doubt = fmt::format("line {}, {}, is taken to be {}; ", lines().front().number,
                                in_quotes(lines().front().text), layout_.has_header ? "a header" : "data");
    layout_.doubt += source_.keys == 2 ? fmt::format("{0} yes or {0} no settles it", core::option_name("header"))
                                       : "a header that calls the first column id settles it";
  }

  const Parts& parts_;
  const Source& source_;
  std::vector<Sample> samples_;
  Layout& layout_;
  TextLayout text_;
};

} // namespace

std::vector<std::string> TextLayout::split_list_line(std::string_view line) const {
  line = line.substr(0, line.find_last_not_of(" \t\r") + 1);
  const bool has_tabs = by_tabs && line.find('\t') != std::string_view::npos;
  if (has_quotes) {
    if (auto fields = (has_tabs ? core::RecordGrammar('\t', true) : grammar).split(line)) return std::move(*fields);
  }
  std::vector<std::string> fields;
  for (std::size_t begin = 0, end = 0; has_tabs && begin <= line.size(); begin = end + 1) {
    end = std::min(line.find('\t', begin), line.size());
    fields.emplace_back(core::trimmed(line.substr(begin, end - begin)));
  }
  if (has_tabs) return fields;
  for (const std::string_view field : split_columns(line)) fields.emplace_back(field);
  return fields;
}

TextLayout look_at_text(const Parts& parts, const Source& source, Layout& layout) {
  std::vector<Sample> samples = sample_parts(parts);
  return core::agree(parts.comm(), [&] { return LayoutFinder(parts, source, std::move(samples), layout).find(); });
}

} // namespace tables
