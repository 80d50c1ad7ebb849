#include "tables/column_names.hpp"

#include <algorithm>
#include <string>

#include "tables/fields.hpp"

namespace tables {
namespace {

/// Each name stands between blanks.
std::string_view names_for(Meaning meaning) {
  switch (meaning) {
    case Meaning::source:
      return " source sourceid sourcenode src srcid from fromid fromnode fromnodeid startid startnode node1 nodeid1 "
             "vertex1 id1 sender start tail ";
    case Meaning::target:
      return " target targetid targetnode dst dstid dest tgt destination to toid tonode tonodeid endid endnode node2 "
             "nodeid2 vertex2 id2 receiver recipient end head ";
    case Meaning::vertex: return " id vertex vertexid node nodeid ";
    case Meaning::weight: return " weight weights cost ";
    case Meaning::measure: return " length distance dist amount score similarity value count ";
    case Meaning::time: return " time timestamp ts date datetime createdat eventtime ";
    case Meaning::change: return " op operation change action sign ";
    case Meaning::relation: return " relation rel relationship predicate type ";
    case Meaning::row: return " id key index row rowid edgeid eid ";
  }
  return "";
}

/// "From Node-ID" and "fromNodeId" as " fromnodeid ".
std::string plain_name(std::string_view name) {
  std::string plain = lower_case(name.substr(0, name.find('(')));
  std::erase_if(plain, [](char c) { return (c < 'a' || c > 'z') && (c < '0' || c > '9'); });
  return ' ' + plain + ' ';
}

} // namespace

bool means(std::string_view column, Meaning meaning) {
  const auto is_listed = [&](std::string_view name) {
    return names_for(meaning).find(plain_name(name)) != std::string_view::npos;
  };
  const std::size_t colon = column.find(':');
  if (colon == std::string_view::npos) return is_listed(column);
  const std::string_view type = column.substr(colon + 1);
  const bool is_type = std::ranges::none_of(type, [](char c) { return c >= '0' && c <= '9'; }); // not as in "node:17"
  return is_type && (is_listed(column.substr(0, colon)) || is_listed(type));
}

std::optional<std::size_t> only_column(std::span<const Column> columns, Meaning meaning) {
  const auto is_called_so = [&](const Column& column) { return means(column.name, meaning); };
  if (std::ranges::count_if(columns, is_called_so) != 1) return std::nullopt;
  return static_cast<std::size_t>(std::ranges::find_if(columns, is_called_so) - columns.begin());
}

bool begins_with_row_numbers(std::span<const std::vector<std::string>> rows) {
  constexpr std::size_t kFewestWithGaps = 8;
  std::size_t steps_of_path = 0, words = 0;
  Integer before = -1;
  for (const std::vector<std::string>& row : rows) {
    const std::optional<Integer> first = row.size() < 3 ? std::nullopt : integer_in(Cell::of_text(row[0]));
    if (!first || *first <= before) return false;
    before = *first;
    steps_of_path += integer_in(Cell::of_text(row[1])) == *first + 1 ? 1 : 0;
    words += real_in(Cell::of_text(row[1])) ? 0 : 1;
  }
  const bool is_path = steps_of_path != 0 && steps_of_path + 1 >= rows.size();
  const bool has_gaps = before > static_cast<Integer>(rows.size()); // they begin with 0 or 1
  return rows.size() >= 2 && !is_path && (!has_gaps || rows.size() >= kFewestWithGaps || words != 0);
}

bool is_frame_index(std::string_view column) {
  return column.empty() || column.starts_with("Unnamed: ") || column.starts_with("__index_level_");
}

} // namespace tables
