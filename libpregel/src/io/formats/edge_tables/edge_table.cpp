#include "edge_table.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "core/run/option_name.hpp"
#include "io/formats/format.hpp"
#include "io/formats/reading.hpp"
#include "pregel/error.hpp"
#include "sampled_ids.hpp"
#include "table_doubts.hpp"
#include "tables/decimal_commas.hpp"
#include "tables/fields.hpp"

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
  refuse_printed_tuples(table);
  return table;
}

SampledIds sampled_ids_of(const tables::Layout& layout, const EdgeColumns& columns) {
  SampledIds ids;
  for (const std::vector<std::string>& row : layout.sample)
    if (std::max(columns.source, columns.target) < row.size()) ids.add_row({row[columns.source], row[columns.target]});
  return ids;
}

/// Two ids and then numbers in each line, as no other text has them.
bool has_form_of_edge_list(const tables::Layout& layout) {
  const auto fits = [&](const std::vector<std::string>& row) {
    const auto has_separator = [](const std::string& id) { return id.find_first_of(",;|\"") != std::string::npos; };
    return row.size() == layout.columns.size() && row.size() >= 2 &&
           std::none_of(row.begin(), row.begin() + 2, has_separator) &&
           (layout.has_header || std::none_of(row.begin() + 2, row.end(), is_word));
  };
  return layout.has_dictionaries || std::ranges::all_of(layout.sample, fits);
}

/// As the triples of a knowledge graph, whose ends are the first and the third.
bool has_three_words_in_each_line(const tables::Layout& layout) {
  const auto fits = [](const std::vector<std::string>& row) {
    return row.size() == 3 && std::ranges::all_of(row, is_word);
  };
  return layout.is_list && !layout.has_header && !layout.has_dictionaries && layout.sample.size() > 1 &&
         std::ranges::all_of(layout.sample, fits);
}

/// Why the ends of edges can only be names; empty if they may be numbers.
std::string evidence_of_names(const tables::Layout& layout, const EdgeColumns& columns) {
  const SampledIds ids = sampled_ids_of(layout, columns);
  if (layout.is_list) return ids.has_row_of_words() && has_form_of_edge_list(layout) ? ids.evidence_of_names() : "";
  for (const std::size_t end : {columns.source, columns.target}) {
    const tables::Column& column = layout.columns[end];
    if (column.content == Content::text)
      return fmt::format("{} has the type {}", tables::in_quotes(column.name), column.type);
    if (column.from_folders && column.seen == Content::text) return "the folder names have non-numeric ids";
  }
  return ids.evidence_of_names();
}

bool has_only_reals(const tables::Layout& layout, std::size_t column) {
  return !layout.sample.empty() && std::ranges::all_of(layout.sample, [column](const std::vector<std::string>& row) {
    const tables::Cell cell = column < row.size() ? tables::Cell::of_text(row[column]) : tables::Cell();
    return !integer_in(cell) && whole_number_in(cell);
  });
}

IdSpaces spaces_of_columns(const tables::Layout& layout, const EdgeColumns& columns) {
  if (!layout.has_header) return {"source", "target"};
  const IdSpaces spaces{layout.columns[columns.source].name, layout.columns[columns.target].name};
  return spaces[0].empty() || spaces[1].empty() || spaces[0] == spaces[1] ? IdSpaces{"source", "target"} : spaces;
}

} // namespace

EdgeTable::EdgeTable(const core::Communicator& comm, const ReadOptions& read, tables::Dialect dialect)
    : options(read),
      table(open_edges(comm, read, dialect, read.ids == IdKind::text)),
      konect(konect_header_in(table.layout().comments)),
      columns(choose_edge_columns(table, read, {.konect = konect ? std::optional(konect->weighted) : std::nullopt})) {
  const bool is_open = read.ids != IdKind::text && read.ids_if_declared;
  const std::string evidence = is_open && !konect ? evidence_of_names(table.layout(), columns) : "";
  if (is_open && has_three_words_in_each_line(table.layout()))
    table.refuse(fmt::format(
        "each line has three text fields; choose the source and target with {0}, such as {0} 1,3 for triples",
        core::option_name("columns")));
  names = read.ids == IdKind::text || !evidence.empty();
  if (names != table.source().names && !table.layout().is_columnar) { // the first line may be an edge after all
    table = open_edges(comm, read, dialect, names);
    columns = choose_edge_columns(table, read);
  }
  const SampledIds ids = sampled_ids_of(table.layout(), columns);
  may_be_negative = !konect && (!table.layout().is_list || (is_open && ids.are_signed()));
  has_real_ids = has_only_reals(table.layout(), columns.source) || has_only_reals(table.layout(), columns.target);
  plan = table.layout().plan;
  plan.append(columns.plan);
  plan.choose("ids", names ? "strings" : "numbers", is_open ? Basis::only_sensible : Basis::stated, evidence);
  if (read.weighted && !read.decimal_comma && !table.layout().is_list &&
      decimal_commas_in(table.layout(), columns.weight) == tables::DecimalCommas::certain) {
    table.use_decimal_commas(columns.weight);
    plan.choose("decimals", "after a comma", Basis::only_sensible);
  }
  if (is_open && !names && !konect && ids.are_padded()) doubt_leading_zeros(plan);
  add_doubts_about_sample(*this, plan);
  if (names && konect && konect->bipartite) {
    refuse_on_all_ranks(fmt::format("{}: KONECT, in a bipartite graph, numbers its vertices: leave {} string out",
                                    read.graph_file, core::option_name("ids")));
  }
  if (read.bipartite && !(konect && konect->bipartite)) { // KONECT's sides are apart already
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
