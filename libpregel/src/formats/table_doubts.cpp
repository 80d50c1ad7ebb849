#include "table_doubts.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "core/reading/table_record.hpp"
#include "core/run/option_name.hpp"
#include "graph/string_exchange.hpp"
#include "tables/column_names.hpp"

namespace pregel {
namespace {

/// As many rows as columns of numbers. Three columns are an edge list too often, unless all are 0 and 1.
bool looks_like_matrix(const tables::Layout& layout, std::uint64_t rows) {
  const std::size_t labels = layout.has_header && tables::is_frame_index(layout.columns.front().name) ? 1 : 0;
  const auto is_called_so = [](const tables::Column& column) { return means(column.name, tables::Meaning::source); };
  if (rows < 3 || rows + labels != layout.columns.size() || layout.sample.empty() ||
      std::ranges::any_of(layout.columns, is_called_so))
    return false;
  const auto fits = [&](const std::string& field) {
    const std::optional<double> value = real_in(tables::Cell::of_text(field));
    return value && (rows > 3 || *value == 0 || *value == 1);
  };
  return std::ranges::all_of(layout.sample, [&](const std::vector<std::string>& record) {
    return record.size() == layout.columns.size() &&
           std::all_of(record.begin() + static_cast<std::ptrdiff_t>(labels), record.end(), fits);
  });
}

/// One of the names of all ranks that the directory has; empty if there is none. Collective.
std::string any_known(const core::Communicator& comm, const NameDirectory& names, const StringPack& asked) {
  const std::vector<GlobalId> ids = names.ids_of_pack(comm, asked);
  const GlobalId mine = ids.empty() ? kNoVertex : std::ranges::min(ids);
  const std::array least{GlobalId{core::all_reduce_value(comm, number(mine), core::Reduce::min)}};
  return names.names_of(comm, least).front();
}

/// Collective.
void add_doubts_about_names(const core::Communicator& comm, const NameDirectory& names,
                            std::vector<std::string>& doubts) {
  StringPack missing, trimmed;
  for (const char* const word : {"NA", "N/A", "n/a", "#N/A", "<NA>", "NaN", "nan", "NULL", "null", "None", "\\N"})
    if (comm.rank() == 0) missing.add(word);
  if (const std::string word = any_known(comm, names, missing); !word.empty()) {
    doubts.push_back(
        fmt::format("{} is taken as the name of a vertex; if it stands for a missing value, leave its rows out with {}",
                    in_quotes(word), core::option_name("where")));
  }
  const StringPack& mine = names.local_pack();
  for (std::size_t i = 0; i < mine.size(); ++i)
    if (is_blank(mine[i].front()) || is_blank(mine[i].back())) trimmed.add(core::trimmed(mine[i]));
  if (const std::string word = any_known(comm, names, trimmed); !word.empty())
    doubts.push_back(
        fmt::format("{} comes with and without blanks around it, and these are different vertices", in_quotes(word)));
}

} // namespace

std::vector<std::string> doubts_about(const core::Communicator& comm, const EdgeTable& edges, std::uint64_t rows,
                                      const NameDirectory* names) {
  const tables::Layout& layout = edges.table.layout();
  std::vector<std::string> doubts = edges.columns.doubts;
  if (!layout.doubt.empty()) doubts.push_back(layout.doubt);
  if (edges.options.columns.empty() && !edges.konect && looks_like_matrix(layout, rows)) {
    doubts.push_back(
        fmt::format("this looks like an adjacency matrix, and is read as an edge in each row; write a matrix in Matrix "
                    "Market's format, or confirm the edges with {}",
                    core::option_name("columns")));
  }
  if (names != nullptr && edges.names) add_doubts_about_names(comm, *names, doubts);
  return doubts;
}

std::optional<std::size_t> column_of_directions(const tables::Layout& layout) {
  for (std::size_t i = 0; i < layout.columns.size() && !layout.sample.empty(); ++i) {
    const std::vector<std::string>& first = layout.sample.front();
    if (i < first.size() && tables::lower_case(layout.columns[i].name) == "type" &&
        tables::lower_case(first[i]).ends_with("directed"))
      return i;
  }
  return std::nullopt;
}

bool is_undirected(const tables::Cell& cell) {
  return cell.is_text() && tables::lower_case(cell.text()) == "undirected";
}

} // namespace pregel
