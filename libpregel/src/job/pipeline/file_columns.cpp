#include "file_columns.hpp"

#include <optional>

#include <fmt/format.h>

#include "columns.hpp"
#include "columns/names/id_collector.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/log.hpp"
#include "io/text/id_cells.hpp"
#include "io/values/field_cells.hpp"
#include "io/values/typed_columns.hpp"
#include "tables/fields.hpp"

namespace pregel::detail {
namespace {

/// Of an Arrow type.
FieldKind kind_for_type(const std::string& type) {
  if (type.starts_with("int") || type.starts_with("uint")) return FieldKind::integer;
  if (type == "double" || type == "float" || type == "halffloat" || type.starts_with("decimal")) return FieldKind::real;
  if (type.starts_with("timestamp") || type.starts_with("date")) return FieldKind::time;
  return type == "bool" ? FieldKind::boolean : FieldKind::text;
}

/// Warns if a rank has met what a result cannot hold. Collective.
void warn_of_loss(const core::Communicator& comm, bool is_met, const std::string& name, std::string_view loss) {
  if (core::all_reduce_value(comm, is_met ? 1 : 0, core::Reduce::max) != 0 && comm.rank() == 0)
    core::log_warning(fmt::format("warning: the column {} holds {}", tables::in_quotes(name), loss));
}

/// What is lost of a column of this kind, which is no text.
std::string_view loss_of(FieldKind kind) {
  if (kind == FieldKind::time) return "times that are cut to whole microseconds";
  if (kind == FieldKind::real) return "infinity, which counts as a missing value, as for an unreachable vertex";
  return "2^63 - 1, which counts as a missing value, as for an unreachable vertex";
}

/// Nothing unless all values on all ranks are of the column's type and fit a result. Collective.
template <class T>
std::optional<std::vector<T>> parsed_values(const core::Communicator& comm, const VertexColumns::Rows& rows,
                                            std::size_t count, std::size_t column, const std::string& type,
                                            const std::string& name, T missing) {
  constexpr tables::Ticks kNanosecondsOfTheLeastTime = 1000;
  const FieldKind kind = kind_for_type(type);
  std::vector<T> values(count, missing);
  int fits = 1;
  bool has_loss = false;
  for (std::size_t row = 0; row < count && fits != 0; ++row) {
    const tables::Cell cell = tables::Cell::of_text(rows.value(row, column).value_or(""));
    if (is_missing_number(cell)) continue;
    std::optional<std::uint64_t> parsed = field_cell_in(cell, {kind});
    if (kind == FieldKind::real && (cell.text() == "inf" || cell.text() == "-inf"))
      parsed = to_cell(cell.text() == "inf" ? kMissingReal : -kMissingReal);
    if (parsed) values[row] = from_cell<T>(*parsed);
    const bool is_mark = values[row] == missing;
    const bool is_cut = type.starts_with("timestamp[ns") && time_in(cell).value_or(0) % kNanosecondsOfTheLeastTime != 0;
    has_loss = has_loss || is_mark || is_cut;
    fits = parsed && !(is_mark && type == "uint64") ? 1 : 0;
  }
  if (core::all_reduce_value(comm, fits, core::Reduce::min) == 0) return std::nullopt;
  warn_of_loss(comm, has_loss, name, loss_of(kind));
  return values;
}

/// False if the column must stay text. Collective.
bool add_parsed_column(const core::Communicator& comm, const VertexColumns::Rows& rows, std::size_t column,
                       const std::string& type, const std::string& name, ResultTable& table) {
  const FieldKind kind = kind_for_type(type);
  if (kind == FieldKind::text) return false;
  if (kind == FieldKind::real) {
    auto reals = parsed_values(comm, rows, table.ids.size(), column, type, name, kMissingReal);
    if (reals) table.columns.push_back({name, std::move(*reals)});
    return reals.has_value();
  }
  auto integers = parsed_values(comm, rows, table.ids.size(), column, type, name, kMissingInteger);
  if (!integers) return false;
  if (kind == FieldKind::time)
    add_times(table, name, std::move(*integers), type);
  else if (kind == FieldKind::boolean)
    add_booleans(table, name, std::move(*integers));
  else
    table.columns.push_back({name, std::move(*integers)});
  return true;
}

} // namespace

std::string id_column_of_file(const core::Communicator& comm, const std::string& path, const std::string& id_column,
                              const NameDirectory* names) {
  const tables::Table table = open_vertex_source(comm, {path, id_column}, has_text_ids(names));
  const std::size_t ids = id_column_of(table);
  return ids < table.layout().columns.size() ? table.layout().columns[ids].name : "1";
}

std::vector<std::string> columns_of_file(const core::Communicator& comm, const std::string& path,
                                         const std::string& id_column, const NameDirectory* names) {
  const tables::Table table = open_vertex_source(comm, {path, id_column}, has_text_ids(names));
  const std::size_t ids = id_column_of(table);
  std::vector<std::string> columns;
  for (std::size_t c = 0; c < table.layout().columns.size(); ++c)
    if (c != ids) columns.push_back(table.layout().columns[c].name);
  return columns;
}

void add_file_columns(const core::Communicator& comm, const VertexColumns& read, ResultTable& table,
                      core::ThreadTeam& team) {
  const VertexColumns::Rows rows = read.rows_of(comm, table.ids, team);
  for (std::size_t c = 0; c < read.columns().size(); ++c) {
    const std::string name = free_name(table, read.columns()[c].name);
    const std::string& type = read.columns()[c].type;
    if (add_parsed_column(comm, rows, c, type, name, table)) continue;
    std::vector<std::string> cells(table.ids.size());
    bool has_empty_text = false;
    for (std::size_t row = 0; row < cells.size(); ++row) {
      const std::optional<std::string_view> value = rows.value(row, c);
      cells[row] = value.value_or("");
      has_empty_text = has_empty_text || (value && value->empty());
    }
    // Only a typed file tells an empty text from a missing one.
    warn_of_loss(comm, has_empty_text && !type.empty(), name, "empty texts, which count as missing values");
    add_texts(table, name, type == "binary" || type == "uint64" ? type : "string", std::move(cells));
  }
}

} // namespace pregel::detail
