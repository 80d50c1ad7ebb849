#include "records.hpp"

#include <algorithm>
#include <bit>
#include <cstring>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "line_blocks.hpp"

namespace tables {
namespace {

constexpr std::size_t kNoCell = ~std::size_t{0};

/// The first byte from `p` on that is `sign` or below 14, as line ends, tabs and zero are. Looks at eight at a time.
[[gnu::always_inline]] inline const char* find_sign(const char* p, char sign) noexcept {
  constexpr std::uint64_t kOnes = 0x0101010101010101, kHighest = 0x80 * kOnes;
  for (; std::endian::native == std::endian::little; p += sizeof kOnes) {
    std::uint64_t word = 0;
    std::memcpy(&word, p, sizeof word);
    const std::uint64_t others = word ^ (kOnes * static_cast<unsigned char>(sign));
    const std::uint64_t found = (((word - 14 * kOnes) & ~word) | ((others - kOnes) & ~others)) & kHighest;
    if (found != 0) return p + std::countr_zero(found) / 8;
  }
  while (*p != sign && static_cast<unsigned char>(*p) >= 14) ++p;
  return p;
}

/// The start of the next line, if this one ends at `p`.
const char* next_line(const char* p) noexcept {
  while (*p == '\r') ++p;
  return *p == '\n' ? p + 1 : nullptr;
}

std::string_view first_line_of(std::string_view lines) {
  std::string_view line = lines.substr(0, lines.find('\n'));
  while (line.ends_with('\r')) line.remove_suffix(1);
  return line;
}

bool has_empty_cell(std::string_view lines) noexcept {
  const auto has = [&](const char* pair) { return memmem(lines.data(), lines.size(), pair, 2) != nullptr; };
  return lines.starts_with('\t') || has("\t\t") || has("\n\t");
}

} // namespace

RecordParser::RecordParser(const Parts& parts, const TextLayout& text, bool names, BatchBuilder& rows)
    : parts_(parts),
      text_(text),
      plan_(rows.plan()),
      names_(names),
      rows_(rows),
      width_(static_cast<std::size_t>(std::ranges::count(plan_.layout.columns, false, &Column::from_folders))),
      next_cell_(plan_.columns.size(), kNoCell) {
  for (std::size_t cell = 0; cell < plan_.columns.size(); ++cell) {
    const std::size_t column = plan_.columns[cell];
    if (column >= width_ && column < plan_.layout.columns.size()) continue; // of folders
    if (column >= first_cell_.size()) first_cell_.resize(column + 1, kNoCell);
    next_cell_[cell] = std::exchange(first_cell_[column], cell);
    if (cell < plan_.scan.roles.size()) needed_ = std::max(needed_, column + 1);
  }
}

void RecordParser::parse(int thread, Place place, std::string_view lines) {
  skip_header(place, lines);
  if (lines.empty()) return;
  if (plan_.scan.take_lines && plan_.layout.is_list && !(text_.by_tabs && has_empty_cell(lines)))
    return throw_if_bad(place, plan_.scan.take_lines(thread, lines));
  rows_.begin_part(parts_.all()[parts_.part_at(place)].path);
  const std::optional<BadLine> bad = for_each_raw_line(
      lines,
      [&](const char* line, const char* end) {
        if (rows_.is_full()) rows_.flush();
        return parse_line(line, end, place + static_cast<Place>(line - lines.data()));
      },
      [&](std::string_view line) { return why_not(line); });
  rows_.flush();
  throw_if_bad(place, bad);
}

void RecordParser::skip_header(Place& place, std::string_view& lines) const {
  skip_before(text_.first_record, place, lines);
  const Place part = Parts::place_of(parts_.part_at(place));
  if (text_.header.empty() || part <= text_.first_record || place - part > core::kByteOrderMark.size()) return;
  for (std::string_view line; !lines.empty();) {
    line = first_line_of(lines);
    const bool is_record = !core::trimmed(line).empty() && !is_comment_sign(core::trimmed(line).front());
    if (is_record && (plan_.layout.is_list ? text_.split_list_line(line) : text_.grammar.split(line)) != text_.header) {
      throw Fault{
          place,
          fmt::format("this part begins with {}, and {} with the header {}", in_quotes(line), text_.file,
                      in_quotes(fmt::format("{}", fmt::join(text_.header, std::string{text_.grammar.separator()}))))};
    }
    skip_before(place + lines.find('\n') + 1, place, lines);
    if (is_record) return;
  }
}

const char* RecordParser::parse_line(const char* line, const char* end, Place place) {
  const std::string_view rest(line, end), header = text_.header_line;
  const std::string_view unmarked =
      rest.substr(rest.starts_with(core::kByteOrderMark) ? core::kByteOrderMark.size() : 0);
  if (!header.empty() && unmarked.starts_with(header) && core::ends_line(unmarked[header.size()])) [[unlikely]]
    return next_line(unmarked.data() + header.size());
  const char* const first = skip_blanks(line);
  if (core::ends_line(*first)) [[unlikely]]
    return detail::skip_columns(first);
  if (is_comment_sign(plan_.layout.is_list ? *first : *line)) [[unlikely]] {
    // A name may begin with the sign. Where blanks separate, it has to be quoted.
    const bool may_be_record =
        names_ && text_.grammar.separator() != ' ' &&
        text_.grammar.split(first_line_of(rest)).value_or(std::vector<std::string>()).size() == width_;
    return may_be_record ? nullptr : detail::skip_comment(first, end);
  }
  Cell* const cells = rows_.add_rows(place, 1);
  bool is_empty = false;
  const char* const next =
      plan_.layout.is_list ? parse_list_line(line, end, cells) : parse_record(line, cells, is_empty);
  if (next == nullptr || is_empty) rows_.drop_last_row();
  return next;
}

[[gnu::always_inline]] inline void RecordParser::store(std::size_t column, std::string_view field,
                                                       Cell* cells) const noexcept {
  if (column >= first_cell_.size() || field.empty()) return;
  for (std::size_t cell = first_cell_[column]; cell != kNoCell; cell = next_cell_[cell])
    cells[cell] = Cell::of_text(field);
}

[[gnu::always_inline]] inline const char* RecordParser::take_field(const core::RecordGrammar& grammar, const char* p,
                                                                   std::string_view& field) {
  const char separator = grammar.separator();
  if (!is_blank(*p)) { // most fields need no copy
    const bool quoted = *p == '"';
    const char* const begin = quoted ? p + 1 : p;
    const char* const stop = find_sign(begin, quoted ? '"' : separator);
    const char* const after = quoted && *stop == '"' ? stop + 1 : stop;
    const bool is_whole =
        separator != ' ' && quoted == (after != stop) && (*after == separator || core::ends_line(*after));
    field = {begin, stop};
    if (is_whole && (quoted || field.empty() || !is_blank(field.back()))) return after;
  }
  p = grammar.take_field(p, field, scratch_);
  if (p != nullptr && field.data() == scratch_.data()) field = rows_.keep(field);
  return p;
}

const char* RecordParser::parse_record(const char* p, Cell* cells, bool& is_empty) {
  std::size_t column = 0, bytes = 0;
  for (;; ++p) {
    std::string_view field;
    p = take_field(text_.grammar, p, field);
    if (p == nullptr) return nullptr;
    store(column++, field, cells);
    bytes += field.size();
    if (core::ends_line(*p)) break;
  }
  is_empty = bytes == 0;
  return column == width_ || is_empty ? next_line(p) : nullptr;
}

const char* RecordParser::parse_list_line(const char* p, const char* end, Cell* cells) {
  std::size_t column = 0;
  std::string_view line = text_.by_tabs ? first_line_of({p, end}) : std::string_view();
  line = line.substr(0, line.find_last_not_of(" \t") + 1);
  const bool by_tabs = line.find('\t') != std::string_view::npos;
  for (p = by_tabs ? p : skip_blanks(p); by_tabs ? p < line.data() + line.size() : !core::ends_line(*p); ++column) {
    std::string_view field;
    const char* const begin = p;
    if (text_.has_quotes && *p == '"') {
      p = take_field(by_tabs ? tabs_ : text_.grammar, p, field);
      if (p == nullptr) return nullptr;
    } else {
      for (p = find_sign(p, by_tabs ? '\t' : ' '); !ends_field(*p); p = find_sign(p + 1, by_tabs ? '\t' : ' '))
        if (*p == '\0') return nullptr;
      field = by_tabs ? core::trimmed({begin, p}) : std::string_view(begin, p);
    }
    store(column, field, cells);
    if (by_tabs && *p != '\t') {
      ++column;
      break;
    }
    p = by_tabs ? p + 1 : skip_blanks(p);
  }
  if (column < needed_) return nullptr;
  rows_.set_width(column);
  return next_line(skip_blanks(p));
}

std::string RecordParser::why_not(std::string_view line) const {
  std::string open_quote = "a quote is not closed on this line, or something follows it";
  const auto counted = [](std::size_t count, std::string_view what) {
    return fmt::format("{} {}{}", count, what, count == 1 ? "" : "s");
  };
  const auto fields = text_.grammar.split(line);
  if (!plan_.layout.is_list) {
    if (is_comment_sign(line.front()))
      return "this may be a comment or a record: quote the first name, or give a comment no separators";
    if (!fields) return open_quote + ": a record is one line";
    return fmt::format("{} where the {} has {}", counted(fields->size(), "field"),
                       plan_.layout.has_header ? "header" : "first line", width_);
  }
  if (text_.has_quotes && !fields) return open_quote;
  std::string reason = fmt::format("expected '{}', found {}", fmt::join(plan_.scan.roles, " "),
                                   counted(text_.split_list_line(line).size(), "column"));
  if (needed_ > plan_.scan.roles.size()) reason += fmt::format(" of {}", needed_);
  if (const std::size_t separator = line.find_first_of(",;|"); separator != std::string_view::npos)
    reason += fmt::format(" (columns must be separated by blanks or tabs, not by '{}')", line[separator]);
  return reason;
}

} // namespace tables
