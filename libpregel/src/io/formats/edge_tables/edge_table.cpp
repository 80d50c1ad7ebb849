#include "edge_table.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "core/run/option_setting.hpp"
#include "io/formats/format.hpp"
#include "io/formats/reading.hpp"
#include "io/text/id_cells.hpp"
#include "pregel/error.hpp"
#include "sampled_ids.hpp"
#include "tables/decimal_commas.hpp"
#include "tables/fields.hpp"
#include "tables/joined_columns.hpp"
#include "text_forms.hpp"

namespace pregel {
namespace {

using tables::Basis, tables::Content;

tables::Source edge_source(const ReadOptions& options, tables::Dialect dialect, bool names) {
  const bool is_graphalytics =
      options.header == TableHeader::automatic && dialect == tables::Dialect::list && stem_of(options.graph_file);
  const bool is_given = options.format != GraphFormat() || is_graphalytics;
  tables::Source source{.name = options.graph_file,
                        .dialect = is_given || dialect != tables::Dialect::list ? dialect : tables::Dialect::by_name,
                        .header = is_graphalytics && names ? TableHeader::no : options.header,
                        .separator = options.separator,
                        .chosen = options.columns,
                        .keys = 2,
                        .names = names,
                        .checks_first_row = is_graphalytics,
                        .content = "edges",
                        .limits = options.limits,
                        .decimal_comma = options.decimal_comma,
                        .unquoted = options.unquoted};
  // Parallel edges get the cells of their rows in the order of the ranks.
  source.limits.in_order = source.limits.in_order || options.edge_rows != nullptr;
  return source;
}

/// Collective.
tables::Table open_edges(const core::Communicator& comm, const ReadOptions& options, tables::Dialect dialect,
                         bool names) {
  tables::Table table(comm, edge_source(options, dialect, names));
  refuse_other_forms(table, table.layout());
  return table;
}

/// The types of the ends, or else their first values.
SampledIds sampled_ids_of(const tables::Layout& layout, const EdgeColumns& columns) {
  std::vector<std::vector<std::string_view>> rows;
  for (const std::vector<std::string>& row : layout.sample)
    if (std::max(columns.source, columns.target) < row.size())
      rows.push_back({row[columns.source], row[columns.target]});
  SampledIds ids = judge_ids(rows, layout.is_list);
  for (const std::size_t end : {columns.source, columns.target}) {
    const tables::Column column = end < layout.columns.size() ? layout.columns[end] : tables::Column();
    ids.are_names |= column.content == Content::text || (column.from_folders && column.seen == Content::text);
  }
  return ids;
}

bool has_only_reals(const tables::Layout& layout, std::size_t column) {
  return !layout.sample.empty() && std::ranges::all_of(layout.sample, [column](const std::vector<std::string>& row) {
    const tables::Cell cell = column < row.size() ? tables::Cell::of_text(row[column]) : tables::Cell();
    return !integer_in(cell) && whole_number_in(cell);
  });
}

IdSpaces spaces_of_columns(const tables::Layout& layout, const EdgeColumns& columns) {
  if (!layout.has_header || std::max(columns.source, columns.target) >= layout.columns.size())
    return {"source", "target"};
  const IdSpaces spaces{layout.columns[columns.source].name, layout.columns[columns.target].name};
  return spaces[0].empty() || spaces[1].empty() || spaces[0] == spaces[1] ? IdSpaces{"source", "target"} : spaces;
}

} // namespace

EdgeTable::EdgeTable(const core::Communicator& comm, ReadOptions read, tables::Dialect dialect, bool has_codes)
    : options(std::move(read)),
      table(open_edges(comm, options, dialect, options.ids == IdKind::text)),
      konect(konect_header_in(table.layout().comments)) {
  const bool is_graphalytics = dialect == tables::Dialect::list && stem_of(options.graph_file);
  if (!table.layout().has_header && options.columns.empty() && !konect && !is_graphalytics)
    require_ends_first(table, table.layout(), options);
  ColumnHints hints{.konect = konect ? std::optional(konect->weighted) : std::nullopt};
  if (!options.time_column && std::ranges::any_of(table.layout().comments, says_weighted)) hints.konect = true;
  columns = choose_edge_columns(table, options, hints);
  const bool is_open = options.ids != IdKind::text && options.ids_if_declared;
  const SampledIds ids = sampled_ids_of(table.layout(), columns);
  names = options.ids == IdKind::text || has_codes || (is_open && !konect && ids.are_names);
  if (names != table.source().names && !table.layout().is_columnar) { // a line with # may be a row after all
    table = open_edges(comm, options, dialect, names);
    columns = choose_edge_columns(table, options, hints);
  }
  options.weighted = columns.weighted;
  may_be_negative = !konect && (!table.layout().is_list || (is_open && ids.are_signed));
  has_real_ids = has_only_reals(table.layout(), columns.source) || has_only_reals(table.layout(), columns.target);
  plan = table.layout().plan;
  plan.append(columns.plan);
  plan.choose("ids", names ? "strings" : "numbers", is_open ? Basis::only_sensible : Basis::stated);
  if (options.weighted && !options.decimal_comma &&
      decimal_commas_in(table.layout(), columns.weight) == tables::DecimalCommas::certain) {
    table.use_decimal_commas(columns.weight);
    plan.choose("decimals", "after a comma", Basis::only_sensible);
  }
  if (!konect) refuse_other_spellings(*this);
  if (names && konect && konect->bipartite) {
    refuse_on_all_ranks(fmt::format("{}: KONECT, in a bipartite graph, numbers its vertices: leave {} out",
                                    options.graph_file, core::option_setting("ids", "string")));
  }
  if (options.bipartite && !(konect && konect->bipartite)) { // KONECT's sides are apart already
    spaces = spaces_of_columns(table.layout(), columns);
    names_numbers = !std::exchange(names, true);
  }
}

tables::Scan EdgeTable::scan() const {
  tables::Scan scan{.columns = {columns.source, columns.target}, .roles = {"source", "target"}, .where = options.where};
  if (names && !names_numbers) scan.names = scan.columns;
  if (options.weighted) scan.columns.push_back(columns.weight);
  if (options.weighted) scan.roles.emplace_back("weight");
  return scan;
}

bool EdgeTable::is_null(const tables::Cell& id) const {
  if (!names || names_numbers || !id.is_text()) return is_missing_number(id);
  if (id.size == 0 || !options.skip_nulls) return id.size == 0;
  const auto is_skipped = [&](std::string_view name) { return is_skipped_name(name, options.ids); };
  if (columns.fields_of_id == 1) return is_skipped(id.text());
  return std::ranges::any_of(tables::fields_of_id(id.text(), columns.fields_of_id), is_skipped);
}

bool is_skipped_name(std::string_view name, IdKind ids) noexcept {
  const bool may_be_name = ids == IdKind::text && (name == "NA" || name == "None");
  return is_null_among_names(name) || (is_word_for_null(tables::Cell::of_text(name)) && !may_be_name);
}

std::string EdgeTable::describe_columns() const {
  const tables::Layout& layout = table.layout();
  if (layout.is_list && !layout.has_header && layout.parts == 1 && names == (options.ids == IdKind::text)) return "";
  const auto title = [&](std::size_t i) {
    return layout.has_header && i < layout.columns.size() ? tables::in_quotes(layout.columns[i].name)
                                                          : std::to_string(i + 1);
  };
  std::string text = fmt::format("source {}, target {}", title(columns.source), title(columns.target));
  if (options.weighted) text += ", weight " + title(columns.weight);
  if (columns.time) text += ", time " + title(*columns.time);
  if (names && options.ids != IdKind::text) text += "; ids are strings";
  return layout.parts == 1 ? text : fmt::format("{}; {} parts", text, layout.parts);
}

EdgeTable open_edge_table(const core::Communicator& comm, const ReadOptions& options) {
  const Format& format = recognise_format(comm, options);
  if (!format.dialect)
    refuse_on_all_ranks(
        fmt::format("{}: a file of the format {} is no table of edges", options.graph_file, format.name));
  return {comm, options, *format.dialect};
}

} // namespace pregel
