#include "id_cells.hpp"

#include "core/reading/table_record.hpp"
#include "pregel/text/fields.hpp"
#include "tables/column_names.hpp"

namespace pregel {

tables::Integer number_at(const tables::Batch& batch, std::size_t row, std::size_t column, bool may_be_negative) {
  const tables::Cell& cell = batch.at(row, column);
  const std::optional<tables::Integer> id = integer_in(cell);
  if (id && *id <= kLargestId && (*id >= 0 || may_be_negative)) return *id;
  std::string scratch;
  const std::string_view text = core::trimmed(text_of(cell, scratch));
  batch.refuse(row, column, text.empty() ? "there is no vertex" : why_not_an_id(text));
}

std::string_view name_at(const tables::Batch& batch, std::size_t row, std::size_t column, std::string& scratch) {
  const std::string_view name = text_of(batch.at(row, column), scratch);
  if (name.empty()) batch.refuse(row, column, "there is no vertex");
  if (batch.is_of_lines) return name;
  unsigned char least = 0xff;
  for (const char c : name) least = std::min(least, static_cast<unsigned char>(c));
  if (least <= '\r' && name.find_first_of(std::string_view("\0\n\r", 3)) != std::string_view::npos)
    batch.refuse(row, column, in_quotes(name) + " is no name of a vertex: it holds a line break or a zero byte");
  return name;
}

std::size_t id_column_of(const tables::Table& table) {
  const std::vector<tables::Column>& columns = table.layout().columns;
  const bool has_index = columns.size() > 1 && tables::is_frame_index(columns.front().name);
  const std::size_t column = table.source().chosen.empty()
                                 ? only_column(columns, tables::Meaning::vertex).value_or(has_index ? 1 : 0)
                                 : table.position_of(table.source().chosen.front());
  table.require_content(column, {tables::Content::integer, tables::Content::text}, "an id");
  return column;
}

std::optional<std::string> quoted_name(std::string_view line) {
  if (!core::trimmed(line).starts_with('"')) return std::nullopt;
  const auto fields = core::RecordGrammar(' ').split(core::trimmed(line));
  return fields ? std::optional(fields->front()) : std::nullopt;
}

} // namespace pregel
