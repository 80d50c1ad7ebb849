#include "table_doubts.hpp"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "columns/names/name_list.hpp"
#include "columns/names/spellings.hpp"
#include "core/reading/input_file.hpp"
#include "core/reading/table_record.hpp"
#include "core/run/option_name.hpp"
#include "exchange/string_exchange.hpp"
#include "io/text/id_cells.hpp"
#include "tables/column_names.hpp"
#include "tables/decimal_commas.hpp"
#include "tables/fields.hpp"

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

/// Of a sample, which finds a column or a part that writes its ids differently. Local.
StringPack other_spellings_of_some(const StringPack& names) {
  constexpr std::size_t kSampledNames = 8192;
  StringPack spellings;
  for (std::size_t i = 0; i < names.size(); i += 1 + names.size() / kSampledNames)
    for (const std::string& spelling : other_spellings(names[i])) spellings.add(spelling);
  return spellings;
}

/// Where the user has stated that ids are strings, these are remarks. Collective.
void add_doubts_about_names(const core::Communicator& comm, const NameDirectory& names, bool are_stated,
                            tables::Plan& plan) {
  const auto doubt = [&](const std::string& word, const std::string& warning) {
    if (are_stated)
      plan.warnings.push_back(warning);
    else
      plan.guess("name", tables::in_quotes(word),
                 fmt::format("{}; {} string confirms that", warning, core::option_name("ids")));
  };
  StringPack missing, trimmed, whole, unmarked;
  for (const std::string_view word : tables::kWordsForNull)
    if (comm.rank() == 0) missing.add(word);
  if (comm.rank() == 0) missing.add(R"(\\N)");
  if (const std::string word = any_known(comm, names, missing); !word.empty()) {
    doubt(word,
          fmt::format(
              "{} is taken as the name of a vertex (if it stands for a missing value, leave its rows out with {})",
              tables::in_quotes(word), core::option_name(is_null_among_names(word) ? "skip-nulls" : "where")));
  }
  const StringPack& mine = names.local_list().texts; // names of a fixed form raise no doubt
  for (std::size_t i = 0; i < mine.size(); ++i) {
    if (tables::is_blank(mine[i].front()) || tables::is_blank(mine[i].back())) trimmed.add(core::trimmed(mine[i]));
    if (mine[i].starts_with(core::kByteOrderMark)) unmarked.add(mine[i].substr(core::kByteOrderMark.size()));
    if (mine[i].ends_with(".0") && whole_number_in(tables::Cell::of_text(mine[i])))
      whole.add(mine[i].substr(0, mine[i].size() - 2));
  }
  if (const std::string word = any_known(comm, names, trimmed); !word.empty())
    doubt(word, fmt::format("{} comes with and without blanks around it, and these are different vertices",
                            tables::in_quotes(word)));
  if (const std::string word = any_known(comm, names, unmarked); !word.empty())
    doubt(word, fmt::format("{} comes with and without a byte order mark, as where files were joined, and these are "
                            "different vertices",
                            tables::in_quotes(word)));
  if (const std::string word = any_known(comm, names, whole); !word.empty())
    doubt(word,
          fmt::format("{} and {} are different vertices", tables::in_quotes(word), tables::in_quotes(word + ".0")));
  if (const std::string word = any_known(comm, names, other_spellings_of_some(mine)); !word.empty())
    doubt(word, fmt::format("{} also comes in another case, with other hyphens or in another type, and these are "
                            "different vertices",
                            tables::in_quotes(word)));
}

/// The first of three or more columns, beside two of one type.
bool has_unnamed_index(const tables::Layout& layout) {
  return layout.columns.size() >= 3 && layout.columns[1].seen == layout.columns[2].seen &&
         tables::begins_with_row_numbers(layout.sample);
}

/// As 1.200 beside 950: a program that writes decimals would write them for both, or leave the zeros out.
bool may_mark_thousands(const tables::Layout& layout, std::size_t column) {
  if (layout.is_list || decimal_commas_in(layout, column) != tables::DecimalCommas::possible) return false;
  const auto has_point = [column](const auto& row) {
    return column < row.size() && row[column].find('.') != std::string::npos;
  };
  return std::ranges::any_of(layout.sample, has_point) && !std::ranges::all_of(layout.sample, has_point);
}

/// Of a line of a list, before a comment.
std::size_t fields_in(const std::vector<std::string>& row) {
  const auto is_comment = [](const std::string& field) { return field.starts_with('#') || field.starts_with('%'); };
  return static_cast<std::size_t>(std::find_if(row.begin() + (row.empty() ? 0 : 1), row.end(), is_comment) -
                                  row.begin());
}

/// For a table without a header, whose first two columns were taken.
void add_doubts_about_positions(const EdgeTable& edges, tables::Plan& plan) {
  const tables::Layout& layout = edges.table.layout();
  const auto doubt = [&](std::string_view sign, std::string_view remedy) {
    plan.guess("source", "column 1",
               fmt::format("edges are taken to lead from column 1 to column 2, though {}; {}", sign, remedy));
  };
  const std::string choose = core::option_name("columns") + " chooses the columns";
  const auto has_fractions = [&](std::size_t i) { return layout.columns[i].seen == tables::Content::real; };
  const auto has_other_width = [&](const auto& row) { return fields_in(row) != fields_in(layout.sample.front()); };
  if (has_unnamed_index(layout)) {
    doubt("the first may number the rows", choose);
  } else if (const std::string sign = doubt_about_first_column(edges.table); !sign.empty()) {
    doubt(sign, choose);
  } else if (edges.names && layout.columns.size() > 2 && (has_fractions(0) || has_fractions(1))) {
    doubt("one of them has fractions", choose);
  } else if (layout.is_list && edges.options.format == GraphFormat() &&
             std::ranges::any_of(layout.sample, has_other_width)) {
    doubt("lines differ in their number of fields",
          fmt::format("choose with {0} edgelist or {0} adjacency{1}", core::option_name("format"),
                      edges.names ? ", and names with blanks need quotes or tabs" : ""));
  } else if (edges.names && layout.columns.size() > 2 && layout.columns[2].seen == tables::Content::text) {
    doubt(layout.is_list ? "more text follows, as in triples or in names with spaces" : "the third has text too",
          choose);
  }
}

/// Brackets that are opened, less those that are closed.
std::ptrdiff_t open_brackets(std::string_view text) {
  const auto count = [text](std::string_view signs) {
    return std::ranges::count_if(text, [signs](char c) { return signs.find(c) != std::string_view::npos; });
  };
  return count("([{") - count(")]}");
}

std::ptrdiff_t control_bytes(std::string_view text) {
  return std::ranges::count_if(text, [](unsigned char c) { return c < '\t' || (c >= 0x1c && c < ' '); });
}

/// As ClickHouse writes them below the header.
bool is_name_of_type(std::string_view field) {
  constexpr std::array<std::string_view, 14> kTypes{"String", "FixedString", "UUID",     "Int",           "UInt",
                                                    "Float",  "Decimal",     "Bool",     "Date",          "DateTime",
                                                    "Enum",   "IPv",         "Nullable", "LowCardinality"};
  return std::ranges::count(kTypes, field.substr(0, field.find_first_of("(0123456789"))) != 0;
}

/// Signs in the ids that the text has another form than it was read in.
void add_doubts_about_ids(const EdgeTable& edges, tables::Plan& plan) {
  const tables::Layout& layout = edges.table.layout();
  const std::size_t source = edges.columns.source, target = edges.columns.target;
  const auto holds_in_all_rows = [&](const auto& holds) {
    return std::ranges::all_of(layout.sample, [&](const std::vector<std::string>& row) {
      return std::max(source, target) < row.size() && holds(row[source], row[target]);
    });
  };
  const auto differ_in_control_bytes = [](std::string_view a, std::string_view b) {
    return control_bytes(a) != control_bytes(b);
  };
  const auto is_in_apostrophes = [](std::string_view id) {
    return id.size() > 2 && id.starts_with('\'') && id.ends_with('\'');
  };
  if (edges.options.separator == '\0' && holds_in_all_rows(differ_in_control_bytes)) {
    plan.guess(
        "separator", "no control byte",
        fmt::format(R"(ids such as {} have control bytes, which may separate the columns; choose with {}, as '\001')",
                    tables::in_quotes(layout.sample.front()[source]), core::option_name("separator")));
  }
  if (holds_in_all_rows(
          [&](std::string_view a, std::string_view b) { return is_in_apostrophes(a) && is_in_apostrophes(b); }) &&
      edges.options.ids != IdKind::text) {
    plan.warnings.push_back(
        fmt::format("the apostrophes around the ids are taken as parts of the names; write double quotes, or "
                    "confirm the names with {} string",
                    core::option_name("ids")));
  }
  if (!layout.is_list && holds_in_all_rows([](std::string_view a, std::string_view) { return a.ends_with('\\'); }) &&
      !holds_in_all_rows([](std::string_view, std::string_view b) { return b.ends_with('\\'); }))
    plan.warnings.emplace_back(
        "a backslash before a separator does not escape it here; export the table with double quotes");
  if (layout.has_header && edges.options.where.empty() && std::ranges::all_of(layout.sample.front(), is_name_of_type)) {
    plan.guess("types", "none",
               fmt::format(
                   "the row below the header has names of types, and is taken as an edge; export the table without it, "
                   "or leave it out with {}",
                   core::option_name("where")));
  }
}

} // namespace

void refuse_printed_tuples(const tables::Table& table) {
  const tables::Layout& layout = table.layout();
  const std::vector<std::string>& chosen = table.source().chosen;
  const auto is_outer = [&](const std::string& column) {
    return column == "1" || column == std::to_string(layout.columns.size());
  };
  if (!chosen.empty() && std::ranges::none_of(chosen, is_outer)) return;
  const auto is_tuple = [](const std::vector<std::string>& row) {
    std::ptrdiff_t open = 0;
    for (const std::string& field : row) open += open_brackets(field);
    return row.size() > 1 && open_brackets(row.front()) > 0 && open_brackets(row.back()) < 0 && open == 0;
  };
  if (layout.sample.empty() || !std::ranges::all_of(layout.sample, is_tuple)) return;
  table.refuse(
      fmt::format(R"(the rows stand in brackets, as Spark's saveAsTextFile prints them, so {} is no id; write CSV, )"
                  R"(or remove the brackets with sed -E "s/[[:alnum:]_]*[(=]|[][)']//g; s/, /,/g")",
                  tables::in_quotes(layout.sample.front().front())));
}

void doubt_leading_zeros(tables::Plan& plan) {
  plan.guess("ids", "numbers",
             fmt::format("ids are taken as numbers, and lose their leading zeros; choose with {0} number or {0} string",
                         core::option_name("ids")));
}

void add_doubts_about_sample(const EdgeTable& edges, tables::Plan& plan) {
  const tables::Layout& layout = edges.table.layout();
  const ReadOptions& options = edges.options;
  if (layout.sample.empty() || edges.konect) return;
  if (options.weighted && !options.decimal_comma && may_mark_thousands(layout, edges.columns.weight))
    plan.warnings.push_back("the points in the weights are taken as decimal points; if they mark thousands, give " +
                            core::option_name("decimal-comma"));
  if (!layout.comments.empty() && tables::lower_case(layout.comments.front()).starts_with("%matrixmarket matrix"))
    plan.warnings.push_back(fmt::format(
        "it begins like a Matrix Market file, whose line of sizes is no edge; {} matrixmarket reads it as one",
        core::option_name("format")));
  add_doubts_about_ids(edges, plan);
  if (!layout.has_header && !layout.has_dictionaries && options.columns.empty() && layout.columns.size() >= 2 &&
      !options.time_column)
    add_doubts_about_positions(edges, plan);
}

void add_doubts_about_graph(const core::Communicator& comm, const EdgeTable& edges, std::uint64_t rows,
                            const NameDirectory* names, tables::Plan& plan) {
  if (edges.options.columns.empty() && !edges.konect && looks_like_matrix(edges.table.layout(), rows)) {
    plan.guess("rows", "edges",
               fmt::format("this looks like an adjacency matrix, and is read as an edge in each row; write a matrix in "
                           "Matrix Market's format, or confirm the edges with {}",
                           core::option_name("columns")));
  }
  if (names != nullptr && edges.names) add_doubts_about_names(comm, *names, edges.options.ids == IdKind::text, plan);
}

std::string warning_of_two_kinds(const tables::Layout& layout, const EdgeColumns& columns, bool are_numbers) {
  if (!layout.has_header || std::max(columns.source, columns.target) >= layout.columns.size() ||
      !tables::name_different_kinds(layout.columns[columns.source].name, layout.columns[columns.target].name,
                                    are_numbers))
    return "";
  return fmt::format("an id that occurs in both {} and {} is one vertex; {} keeps the two kinds apart",
                     column_title(layout, columns.source), column_title(layout, columns.target),
                     core::option_name("bipartite"));
}

bool says_undirected(const std::vector<std::string>& comments) {
  if (comments.empty()) return false;
  const std::string line = tables::lower_case(core::trimmed(comments.front())) + ':';
  return line.starts_with("# undirected graph:") || line.starts_with("# undirected graph (");
}

std::optional<std::size_t> column_of_directions(const tables::Table& table) {
  const std::vector<tables::Column>& columns = table.layout().columns;
  for (std::size_t i = 0; i < columns.size(); ++i) {
    const std::string name = tables::lower_case(columns[i].name);
    const bool may_be_type = name == "type" && columns[i].likely_content() == tables::Content::text;
    if ((!may_be_type && name != "directed") || !columns[i].conflict.empty()) continue;
    const auto is_direction = [&](const std::string& value) {
      const std::string word = tables::lower_case(value);
      return may_be_type ? word == "directed" || word == "undirected"
                         : word == "true" || word == "false" || word == "0" || word == "1";
    };
    if (std::ranges::any_of(table.first_values(i), is_direction)) return i;
  }
  return std::nullopt;
}

bool is_undirected(const tables::Cell& cell, bool is_flag) {
  if (is_flag) return truth_in(cell) == false || integer_in(cell) == 0;
  return cell.is_text() && tables::lower_case(cell.text()) == "undirected";
}

} // namespace pregel
