#include "pregel/detail/engine/program/program_result.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>

#include "core/mpi/agreement.hpp"
#include "io/results/result_rows.hpp"
#include "io/results/result_writers.hpp"
#include "io/values/field_cells.hpp"
#include "pregel/error.hpp"

namespace pregel::detail {
namespace {

constexpr std::int64_t kNoInteger = std::numeric_limits<std::int64_t>::max();

template <class T>
std::vector<T> numbers_in(const CollectedColumn& column, T missing) {
  std::vector<T> numbers(column.cells.size());
  std::ranges::transform(column.cells, numbers.begin(), from_cell<T>);
  for (const std::size_t i : column.missing) numbers[i] = missing;
  return numbers;
}

/// For a column that is written as texts, these are what summaries show.
ResultColumn numbers_of_collected(const CollectedColumn& column) {
  if (column.has_lists) {
    std::vector<std::uint64_t> lengths(column.list_ends.size());
    std::adjacent_difference(column.list_ends.begin(), column.list_ends.end(), lengths.begin());
    return lengths;
  }
  const FieldKind kind = column.type.kind;
  if (kind == FieldKind::real) return numbers_in(column, std::numeric_limits<double>::infinity());
  if (kind == FieldKind::vertex) return numbers_in(column, kNoVertex);
  if (kind == FieldKind::natural && !column.type.may_be_missing) return column.cells;
  if (kind == FieldKind::text || kind == FieldKind::category) return std::vector(column.cells.size(), kNoInteger);
  return numbers_in(column, kNoInteger);
}

/// Collective.
std::string arrow_type_of(const core::Communicator& comm, const CollectedColumn& column, const NameDirectory* names) {
  switch (column.type.kind) {
    case FieldKind::boolean: return "bool";
    case FieldKind::integer: return "int64";
    case FieldKind::real: return "double";
    case FieldKind::time: return "timestamp[us]";
    case FieldKind::natural:
    case FieldKind::vertex: break;
    default: return "string";
  }
  const bool has_vertices = column.type.kind == FieldKind::vertex;
  std::uint64_t largest = 0;
  for (std::size_t i = 0; i < column.cells.size(); ++i) {
    const bool is_missing =
        column.cells[i] == number(kNoVertex) && (has_vertices || std::ranges::binary_search(column.missing, i));
    if (!is_missing) largest = std::max(largest, column.cells[i]);
  }
  return usual_id_type(comm, has_vertices ? names : nullptr, largest);
}

/// Collective.
TextColumn texts_of_collected(const core::Communicator& comm, const CollectedColumn& column, const NameDirectory* names,
                              std::span<const std::string> categories) {
  const FieldKind kind = column.type.kind;
  const bool has_names = kind == FieldKind::vertex && names != nullptr;
  core::ThreadTeam team(1);
  const PickedStrings words =
      has_names ? names->packed_names_of(comm, numbers_in(column, kNoVertex), team) : PickedStrings();
  const auto text_of_field = [&](std::size_t i) -> std::string {
    const std::uint64_t cell = column.cells[i];
    if (std::ranges::binary_search(column.missing, i) || (kind == FieldKind::vertex && cell == number(kNoVertex)))
      return "";
    if (kind == FieldKind::real && !std::isfinite(from_cell<double>(cell))) return ""; // JSON has no such numbers
    if (has_names) return std::string(words[i]);
    if (kind == FieldKind::text) return column.texts[cell];
    if (kind != FieldKind::category) return field_text(cell, kind);
    if (cell >= categories.size())
      throw GraphError("the result's column '" + column.name + "' has a category that is in no input column");
    return categories[cell];
  };
  TextColumn texts{arrow_type_of(comm, column, names), {}};
  const bool needs_quotes = kind == FieldKind::time || texts.type == "string" || texts.type == "binary";
  if (column.has_lists) texts.type = "list<" + texts.type + ">";
  core::agree(comm, [&] {
    std::size_t next = 0;
    for (const std::size_t end : column.list_ends) {
      std::string& list = texts.cells.emplace_back("[");
      for (; next < end; ++next) {
        const std::string text = text_of_field(next);
        list += text.empty() ? "null" : needs_quotes ? json_string(text) : text;
        if (next + 1 != end) list += ',';
      }
      list += ']';
    }
    for (; next < column.cells.size(); ++next) texts.cells.push_back(text_of_field(next));
  });
  return texts;
}

} // namespace

ResultTable table_of_collected(const core::Communicator& comm, std::vector<GlobalId> ids,
                               std::vector<CollectedColumn> columns, const NameDirectory* names,
                               std::span<const std::string> categories) {
  ResultTable table{std::move(ids), {}};
  for (CollectedColumn& column : columns) {
    if (column.name.empty() || column.name == "id" ||
        std::ranges::count(table.columns, column.name, &NamedColumn::name) != 0)
      refuse_on_all_ranks("the result cannot have a further column called '" + column.name + "'");
    table.columns.push_back({column.name, numbers_of_collected(column)});
    const FieldKind kind = column.type.kind;
    const bool is_whole = kind == FieldKind::integer || kind == FieldKind::natural;
    const bool is_plain =
        kind == FieldKind::real || kind == FieldKind::vertex || (is_whole && !column.type.may_be_missing);
    if (column.has_lists || !is_plain) table.texts[column.name] = texts_of_collected(comm, column, names, categories);
    column = {};
  }
  return table;
}

} // namespace pregel::detail
