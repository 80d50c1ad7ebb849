#include "conditions.hpp"

#include <algorithm>
#include <set>

#include "core/mpi/agreement.hpp"
#include "io/values/held_result.hpp"
#include "tables/condition.hpp"
#include "tables/fields.hpp"

namespace pregel::detail {
namespace {

void add_words_of(const tables::Condition& condition, std::set<std::string>& words) {
  for (const tables::Condition& term : condition.terms) add_words_of(term, words);
  for (const tables::Operand* const operand : {&condition.left, &condition.right})
    if (operand->quotes != tables::Operand::Quotes::single) words.insert(tables::lower_case(operand->text));
}

} // namespace

std::vector<std::string> columns_in_condition(const std::string& condition, const std::vector<std::string>& columns) {
  std::set<std::string> words;
  add_words_of(tables::parse_condition(condition), words);
  std::vector<std::string> meant;
  for (const std::string& column : columns)
    if (words.contains(tables::lower_case(column))) meant.push_back(column);
  return meant;
}

RowPositions rows_meeting(const VertexTable& table, const std::string& condition) {
  const core::Communicator& comm = table.comm();
  std::set<std::string> words;
  core::agree(comm, [&] { add_words_of(tables::parse_condition(condition), words); });
  const auto is_meant = [&](const std::string& column) { return words.contains(tables::lower_case(column)); };
  const TableRows& all = table.cells();
  std::vector<TitledColumn> columns = all.columns;
  for (const std::string name : {"target", "to", "source", "id"}) {
    const bool is_missing = !std::ranges::contains(columns, name, &TitledColumn::name);
    if (is_missing && all.find(name) != nullptr && (name == all.id_name || is_meant(name)))
      columns.insert(columns.begin(), table.column(name));
  }
  for (auto& [name, cells] : columns) // the others are there for messages
    cells = is_meant(name) ? with_names(comm, cells, table.naming().names.get(), table.team()) : all.ids;
  if (columns.empty()) columns.push_back({"", all.ids});
  const std::string title = "the table";
  const tables::Table held = held_result(comm, title, all.ids.size(), std::move(columns), table.team());
  RowPositions rows;
  const auto take = [&](int, const tables::Batch& batch) {
    rows.insert(rows.end(), batch.places.begin(), batch.places.end());
  };
  tables::report(comm, title, held.scan(table.team(), {.columns = {0}, .where = condition, .take = take}).plan);
  return rows;
}

} // namespace pregel::detail
