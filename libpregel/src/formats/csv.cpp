// Tables of edges: comma-, semicolon-, tab- or blank-separated values (table_record.hpp), with a header or without
// (table_layout.cpp). The columns are chosen by name or by number; without a choice by usual names, or the first,
// second and, with weights, the third.
//
// Every record has as many fields as the first line: the usual reason for another number is a separator inside a field.
// Lines that begin with # or % are comments, unless the sign is quoted.
#include <algorithm>
#include <array>
#include <optional>
#include <string>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/error.hpp"
#include "core/files/compression.hpp"
#include "core/mpi/agreement.hpp"
#include "core/run/option_name.hpp"
#include "format.hpp"
#include "pregel/error.hpp"
#include "pregel/text/fields.hpp"
#include "reading.hpp"
#include "table_layout.hpp"
#include "writing.hpp"

namespace pregel {
namespace {

/// A table, and which of its columns are read.
struct Table {
  TableLayout layout;
  std::array<std::size_t, 3> chosen{0, 1, 2}; ///< positions of source, target and weight
  std::size_t wanted = 2;                     ///< how many of them are read
};

/// Position of a column that the user chose by name, or by number if no column has that name.
[[nodiscard]] std::size_t position_of(const Reading& reading, const TableLayout& layout, const std::string& wanted) {
  const std::vector<std::string>& names = layout.columns;
  const auto refuse = [&](const std::string& reason) {
    throw FileError(reading.options.graph_file, layout.line, reason);
  };
  const auto named = std::find(names.begin(), names.end(), wanted);
  if (named != names.end()) {
    if (std::find(named + 1, names.end(), wanted) != names.end())
      refuse(fmt::format("two columns have the name {}: choose by number", in_quotes(wanted)));
    return static_cast<std::size_t>(named - names.begin());
  }
  const auto number = parse_count(wanted);
  if (number && *number >= 1 && *number <= names.size()) return static_cast<std::size_t>(*number - 1);
  if (!layout.has_header)
    refuse(fmt::format("there is no column {}: {} columns without names", in_quotes(wanted), names.size()));
  const char separator = layout.grammar.separator();
  refuse(fmt::format("no column has the name {}: the header is '{}'", in_quotes(wanted),
                     fmt::join(names, std::string_view(&separator, 1))));
  return 0;
}

/// Local.
[[nodiscard]] Table look_at_columns(const Reading& reading) {
  const ReadOptions& options = reading.options;
  Table table{look_at_table(options)};
  table.wanted = options.weighted ? 3 : 2;
  const auto& columns = options.columns;
  if (!columns.empty()) {
    if (columns.size() < table.wanted)
      throw core::InputError(core::option_name("columns") + " must name the source, the target and with " +
                             core::option_name("weighted") + " the weight");
    for (std::size_t i = 0; i < table.wanted; ++i) table.chosen[i] = position_of(reading, table.layout, columns[i]);
    return table;
  }
  table.chosen = usual_columns(table.layout);
  if (*std::max_element(table.chosen.begin(), table.chosen.begin() + static_cast<std::ptrdiff_t>(table.wanted)) >=
      table.layout.columns.size()) {
    throw FileError(options.graph_file, table.layout.line,
                    fmt::format("expected {} columns or more, separated by comma, semicolon, tab or blanks; found {}",
                                table.wanted, table.layout.columns.size()));
  }
  return table;
}

[[nodiscard]] bool is_comment(const char* line) noexcept {
  return *line == '#' || *line == '%';
}

// Fields of a record. Blanks around a number do not count; those of a name do.

[[nodiscard]] bool read_end(std::string_view field, std::uint64_t& id) {
  return read_id(core::trimmed(field), id);
}
[[nodiscard]] bool read_end(std::string_view field, std::string_view& name) {
  name = field;
  return !field.empty();
}

[[nodiscard]] std::string why_not(std::string_view line, const Table& table, bool names) {
  const std::vector<std::string>& columns = table.layout.columns;
  if (is_comment(line.data()))
    return "this may be a comment or a record: quote the first name, or give a comment no separators";
  const auto fields = table.layout.grammar.split(line);
  if (!fields) return "a quote is not closed on this line, or something follows it: a record is one line";
  if (fields->size() != columns.size())
    return fmt::format("{} field{} where the {} has {}", fields->size(), fields->size() == 1 ? "" : "s",
                       table.layout.has_header ? "header" : "first line", columns.size());
  for (std::size_t i = 0; i < table.wanted; ++i) {
    const std::string_view field = (*fields)[table.chosen[i]];
    const std::string where = fmt::format("column '{}': ", columns[table.chosen[i]]);
    std::uint64_t id = 0;
    double weight = 0;
    std::string scratch;
    if (i == 2 && !read_weight(core::trimmed(field), weight, scratch))
      return where + why_not_a_weight(core::trimmed(field), "weight");
    if (i < 2 && (names ? field : core::trimmed(field)).empty()) return where + "there is no vertex";
    if (i < 2 && !names && !read_end(field, id)) return where + why_not_an_id(core::trimmed(field));
  }
  return "this line holds a zero byte or a carriage return";
}

/// One thread's parser of records.
template <class Id>
class RecordParser {
 public:
  explicit RecordParser(const Table& table) : table_(table), grammar_(table.layout.grammar) {}

  [[nodiscard]] std::optional<BadLine> parse(std::string_view lines, ThreadShare& share) {
    return for_each_raw_line(
        lines, [&](const char* line, const char* end) { return parse_line(line, end, share); },
        [&](std::string_view line) { return why_not(line, table_, kNames); });
  }

 private:
  static constexpr bool kNames = std::is_same_v<Id, std::string_view>;

  const char* parse_line(const char* line, const char* end, ThreadShare& share) {
    if (is_comment(line)) [[unlikely]]
      return kNames && may_be_record(line) ? nullptr : detail::skip_comment(line, end);
    const char* const p = skip_blanks(line);
    if (core::ends_line(*p)) [[unlikely]]
      return detail::skip_columns(p);
    return parse_record(line, share);
  }

  /// A name may begin with the sign of a comment. Where blanks separate, as in edge lists, it has to be quoted.
  [[nodiscard]] bool may_be_record(const char* p) {
    if (grammar_.separator() == ' ') return false;
    std::string_view field;
    std::size_t fields = 1;
    for (; (p = grammar_.take_field(p, field, scratch_)) != nullptr && !core::ends_line(*p); ++p) ++fields;
    return p != nullptr && fields == table_.layout.columns.size();
  }

  const char* parse_record(const char* p, ThreadShare& share) {
    const std::size_t columns = table_.layout.columns.size();
    std::array<Id, 2> ends{};
    double weight = 1;
    for (std::size_t column = 0;; ++column, ++p) {
      std::string_view field;
      if ((p = grammar_.take_field(p, field, scratch_)) == nullptr || column >= columns) return nullptr;
      for (std::size_t i = 0; i < 2; ++i) {
        if (column == table_.chosen[i] && !read_end(field, ends[i])) return nullptr;
      }
      if (table_.wanted > 2 && column == table_.chosen[2] && !read_weight(core::trimmed(field), weight, number_))
        return nullptr;
      keep(column, ends, share);
      if (!core::ends_line(*p)) continue;
      if (column + 1 != columns) return nullptr;
      break;
    }
    while (*p == '\r') ++p;
    if (*p != '\n') return nullptr;
    share.edges.append({kept_[0], kept_[1]}, weight);
    return p + 1;
  }

  /// Ids are looked up at once, before the scratch they may lie in is used again.
  void keep(std::size_t column, const std::array<Id, 2>& ends, ThreadShare& share) {
    for (std::size_t i = 0; i < 2; ++i) {
      if (column == table_.chosen[i]) kept_[i] = to_id(ends[i], share.table);
    }
  }

  const Table& table_;
  const core::RecordGrammar grammar_;
  std::string scratch_, number_;
  std::array<GlobalId, 2> kept_{};
};

template <class Id>
[[nodiscard]] ThreadShares read_records(const Reading& reading, const Table& table) {
  ThreadShares shares = make_shares(reading, reading.options.weighted);
  std::vector<RecordParser<Id>> parsers(shares.size(), RecordParser<Id>(table));
  read_placed_lines(reading.comm, reading.options.graph_file, reading.team, reading.options.limits,
                    table.layout.first_record, [&](int thread, std::uint64_t, std::string_view lines) {
                      return parsers[static_cast<std::size_t>(thread)].parse(lines, of_thread(shares, thread));
                    });
  return shares;
}

[[nodiscard]] GraphInput read_csv(const Reading& reading) {
  std::optional<KonectHeader> konect;
  const Table table = core::agree(reading.comm, [&] {
    konect = read_konect_header(reading);
    return look_at_columns(reading);
  });
  const bool names = reading.options.ids == IdKind::text;
  GraphInput input = join(
      reading, names ? read_records<std::string_view>(reading, table) : read_records<std::uint64_t>(reading, table));
  GlobalId Edge::*const second = table.chosen[0] <= table.chosen[1] ? &Edge::target : &Edge::source;
  if (konect) apply_konect_header(reading, *konect, second, input);
  return input;
}

void append_field(TextBuffer& text, const IdText& ids, GlobalId id) {
  ids.named() ? text.append_quoted(ids.name_of(id)) : ids.append(text, id);
}

std::uint64_t write_csv(const Writing& writing) {
  const char separator = core::without_compression_ending(writing.path).ends_with(".tsv") ? '\t' : ',';
  const bool weighted = writing.graph.weighted;
  return write_in_rank_order(writing.comm, writing.path, [&](TextBuffer& text, const auto& line_done) {
    if (writing.comm.rank() == 0)
      text.append(fmt::format("source{0}target{1}\n", separator, weighted ? std::string{separator} + "weight" : ""));
    for_each_edge(writing.graph, [&](GlobalId source, GlobalId target, double weight) {
      append_field(text, writing.ids, source);
      text.append(separator);
      append_field(text, writing.ids, target);
      if (weighted) append_weight(text, separator, weight);
      text.append('\n');
      line_done();
    });
  });
}

} // namespace

Format csv_format() {
  return {.name = "csv",
          .endings = {".csv", ".tsv"},
          .read = read_csv,
          .choices = {.columns = true, .header = true},
          .guesses = [](const ReadOptions& options) { return look_at_table(options).guessed; },
          .write = write_csv};
}

} // namespace pregel
