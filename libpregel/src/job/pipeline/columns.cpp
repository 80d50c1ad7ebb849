#include "columns.hpp"

#include <algorithm>
#include <variant>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "io/values/field_cells.hpp"
#include "pregel/error.hpp"
#include "tables/fields.hpp"

namespace pregel::detail {
namespace {

template <class T>
std::vector<T> elements_at(const std::vector<T>& elements, std::span<const std::size_t> rows) {
  std::vector<T> chosen;
  chosen.reserve(rows.size());
  for (const std::size_t row : rows) chosen.push_back(elements[row]);
  return chosen;
}

void add_with_texts(ResultTable& table, const std::string& name, std::vector<std::int64_t> values, FieldKind kind,
                    const std::string& type) {
  TextColumn& texts = table.texts[name] = {type, {}};
  texts.cells.reserve(values.size());
  for (const std::int64_t value : values)
    texts.cells.push_back(value == kMissingInteger ? "" : field_text(to_cell(value), kind));
  table.columns.push_back({name, std::move(values)});
}

} // namespace

const NamedColumn& column_called(const ResultTable& table, const std::string& name) {
  if (table.columns.empty()) refuse_on_all_ranks("the table has no columns");
  const auto found = name.empty() ? table.columns.begin() : std::ranges::find(table.columns, name, &NamedColumn::name);
  if (found != table.columns.end()) return *found;
  std::vector<std::string> known;
  known.reserve(table.columns.size());
  for (const NamedColumn& column : table.columns) known.push_back(tables::in_quotes(column.name));
  refuse_on_all_ranks(fmt::format("there is no column {}, but {}", tables::in_quotes(name), fmt::join(known, ", ")));
}

std::string free_name(const ResultTable& table, const std::string& wanted) {
  std::string name = wanted;
  for (int copy = 2; name == "id" || std::ranges::count(table.columns, name, &NamedColumn::name) != 0; ++copy)
    name = fmt::format("{}_{}", wanted, copy);
  return name;
}

void copy_column(const ResultTable& from, const NamedColumn& column, const std::string& name, ResultTable& to) {
  to.columns.push_back({name, column.values});
  if (from.texts.contains(column.name)) to.texts[name] = from.texts.at(column.name);
  if (from.labels.contains(column.name)) to.labels[name] = from.labels.at(column.name);
}

ResultTable rows_at(const ResultTable& table, std::span<const std::size_t> rows) {
  ResultTable chosen{.ids = elements_at(table.ids, rows), .columns = {}, .labels = table.labels};
  const auto choose = [rows](const auto& values) { return ResultColumn(elements_at(values, rows)); };
  for (const NamedColumn& column : table.columns)
    chosen.columns.push_back({column.name, std::visit(choose, column.values)});
  for (const auto& [name, texts] : table.texts) chosen.texts[name] = {texts.type, elements_at(texts.cells, rows)};
  return chosen;
}

void add_texts(ResultTable& table, const std::string& name, std::string type, std::vector<std::string> cells) {
  table.columns.push_back({name, std::vector(cells.size(), kMissingInteger)});
  table.texts[name] = {std::move(type), std::move(cells)};
}

void add_booleans(ResultTable& table, const std::string& name, std::vector<std::int64_t> values) {
  add_with_texts(table, name, std::move(values), FieldKind::boolean, "bool");
}

void add_times(ResultTable& table, const std::string& name, std::vector<std::int64_t> values, const std::string& type) {
  const bool are_dates = type.starts_with("date");
  const std::size_t zone = type.find(", tz=");
  const std::string kept =
      are_dates ? "date32[day]" : "timestamp[us" + (zone == std::string::npos ? "]" : type.substr(zone));
  add_with_texts(table, name, std::move(values), FieldKind::time, kept);
  for (std::string& text : table.texts[name].cells) {
    if (are_dates) text = text.substr(0, text.find('T'));
    if (zone != std::string::npos && !text.empty()) text += 'Z';
  }
}

} // namespace pregel::detail
