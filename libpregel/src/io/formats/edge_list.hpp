// The line formats of graphs, as parsers of blocks of lines (text_lines.hpp):
//
//   edge list             source target [weight] [further columns]     SNAP, KONECT, Graphalytics .e
//   vertex list           vertex [further columns]                     Graphalytics .v
//
// Columns are separated by any number of blanks and tabs, which may also stand at both ends of a line. Blank lines, and
// lines whose first other character is # or %, are skipped. Without weights a third column is one of the further
// columns, which are ignored: time stamps of temporal graphs, for instance.
//
// Each parser is a template over what an id is (std::uint64_t, or std::string_view for names) and over a sink, which
// receives what a line contains and returns false to refuse it; so loading and searching for a bad line share one
// grammar.
#pragma once

#include <array>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>

#include "io/text/plain_lines.hpp"
#include "tables/fields.hpp"
#include "tables/text_lines.hpp"

namespace pregel {

/// What a column of a line holds.
enum class Column { vertex, source, target, weight, value };

/// Why a line that should hold `columns` was refused: a missing column, or the first field that is not what it should
/// be. `names`: ids are names.
[[nodiscard]] std::string why_not_columns(std::string_view line, std::initializer_list<Column> columns, bool names);

/// Calls sink(source, target, weight) for the plain lines at the front of `lines`, up to one that it refuses. Returns
/// the other lines.
template <bool kWeighted, class Sink>
[[nodiscard]] std::string_view parse_plain_edges(std::string_view lines, Sink& sink) {
  constexpr std::size_t kColumns = kWeighted ? 3 : 2, kAtATime = 256;
  for (std::array<std::uint64_t, kAtATime * kColumns> numbers;;) {
    std::string_view taken = lines;
    const std::size_t count = take_plain_lines<kColumns>(lines, numbers);
    for (std::size_t line = 0; line < count; ++line) {
      const std::uint64_t* const fields = &numbers[line * kColumns];
      if (sink(fields[0], fields[1], kWeighted ? static_cast<std::int32_t>(fields[kColumns - 1]) : 1)) continue;
      for (; line != 0; --line) taken.remove_prefix(taken.find('\n') + 1);
      return taken;
    }
    if (count < kAtATime) return lines;
  }
}

/// Calls sink(source, target, weight) for each edge; the weight is 1 unless `kWeighted`.
/// It may be asked twice about an edge that it refuses.
template <class Id, bool kWeighted, class Sink>
[[nodiscard]] std::optional<tables::BadLine> parse_edge_lines(std::string_view lines, Sink&& sink) {
  // The lines of a block are alike: after one that is not plain, the attempt is spared.
  std::string_view others = lines;
  if constexpr (std::is_same_v<Id, std::uint64_t>) others = parse_plain_edges<kWeighted>(lines, sink);
  const auto parse_line = [&](const char* p) -> const char* {
    Id source{};
    Id target{};
    double weight = 1;
    if ((p = tables::parse_field(p, source)) == nullptr) return nullptr;
    if ((p = tables::parse_field(tables::skip_blanks(p), target)) == nullptr) return nullptr;
    if constexpr (kWeighted) {
      if ((p = tables::parse_weight(tables::skip_blanks(p), weight)) == nullptr) return nullptr;
    }
    if ((p = tables::finish_line(p)) == nullptr) return nullptr;
    return sink(source, target, weight) ? p : nullptr;
  };
  auto bad = tables::for_each_line(others, parse_line, [](std::string_view line) {
    constexpr bool kNames = std::is_same_v<Id, std::string_view>;
    return kWeighted ? why_not_columns(line, {Column::source, Column::target, Column::weight}, kNames)
                     : why_not_columns(line, {Column::source, Column::target}, kNames);
  });
  if (bad) bad->offset += lines.size() - others.size();
  return bad;
}

/// Calls sink(vertex) for each line.
template <class Id, class Sink>
[[nodiscard]] std::optional<tables::BadLine> parse_vertex_lines(std::string_view lines, Sink&& sink) {
  const auto parse_line = [&](const char* p) -> const char* {
    Id vertex{};
    if ((p = tables::parse_field(p, vertex)) == nullptr) return nullptr;
    if ((p = tables::finish_line(p)) == nullptr) return nullptr;
    return sink(vertex) ? p : nullptr;
  };
  return tables::for_each_line(lines, parse_line, [](std::string_view line) {
    return why_not_columns(line, {Column::vertex}, std::is_same_v<Id, std::string_view>);
  });
}

} // namespace pregel
