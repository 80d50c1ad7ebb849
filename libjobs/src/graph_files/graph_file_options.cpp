#include "graph_file_options.hpp"

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <sstream>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "common/option_values.hpp"
#include "common/separator_option.hpp"
#include "core/error.hpp"
#include "core/files/file_system.hpp"
#include "core/parse_integer.hpp"
#include "core/reading/compressed_stream.hpp"
#include "pregel/detail/io/stored/prepared_graph.hpp"
#include "pregel/results/results.hpp"
#include "tables/condition.hpp"
#include "tables/table.hpp"

namespace jobs {
namespace {

[[noreturn]] void refuse_old_ids() {
  throw core::InputError("--old-ids: vertices keep their ids here; it goes with --relabel degree");
}

/// For an option that specifies something which files in the format `asked_for` do not have; `choice` is true for
/// formats that have it.
[[noreturn]] void refuse_choice(std::string_view option, bool pregel::FormatChoices::*choice,
                                const std::string& asked_for) {
  std::vector<std::string> names;
  for (const std::string& name : pregel::graph_format_names()) {
    const pregel::GraphFormat format = pregel::format_named(name);
    if (format != pregel::GraphFormat() && pregel::choices_of(format).*choice) names.push_back(name);
  }
  std::ranges::sort(names);
  throw core::InputError(fmt::format("{} goes with the format{} {}; leave --format {} out", option,
                                     names.size() == 1 ? "" : "s", fmt::join(names, names.size() == 2 ? " and " : ", "),
                                     asked_for));
}

} // namespace

bool GraphFileOptions::describe_file() const {
  static const GraphFileOptions usual;
  return !where.empty() || skip_nulls || bipartite || decimal_comma || unquoted || ids == "string" ||
         format != usual.format || columns != usual.columns || header != usual.header || separator != usual.separator;
}

bool GraphFileOptions::carries() const {
  const std::size_t count = split_at_commas(vertex_columns).size();
  return count > 1 || (count == 1 && vertex_columns != "id" && tables::has_ending(vertices, ".graphml"));
}

std::optional<bool> GraphFileOptions::asked_direction() const {
  if (directed) return true;
  if (undirected || symmetrise) return false;
  return std::nullopt;
}

void add_graph_file_options(OptionTable& add, GraphFileOptions& o) {
  add.group = "Input";
  std::vector<std::string> readable = pregel::graph_format_names();
  std::erase(readable, "gexf"); // it stays a choice, for its refusal names the remedy
  add("format", o.format,
      fmt::format("one of {}; auto detects the input's format from the file's name and first bytes",
                  fmt::join(readable, ", ")),
      {.placeholder = "NAME", .choices = pregel::graph_format_names()});
  add("columns", o.columns,
      "table columns with source, target and weight, by name or by number from 1; A+B joins two columns into one id; a "
      "weight column implies --weighted",
      {.placeholder = "SRC,DST[,W]", .quirk = OptionQuirk::may_be_empty});
  add.rows.back().set = [&o](const std::string& text) { o.weighted |= std::ranges::count(o.columns = text, ',') == 2; };
  add("header", o.header, "whether the first line of a table or edge list holds column names",
      {.choices = {"auto", "yes", "no"}});
  add("separator", o.separator, jobs::kSeparatorHelp, {"NAME"});
  add("unquoted", o.unquoted, "the table of edges has no quoting, so quotes are ordinary characters");
  add("decimal-comma", o.decimal_comma, "the numbers in the table of edges are written as 0,5 and 1.234,5");
  add("bipartite", o.bipartite,
      "sources and targets are different kinds of ids, such as users and films; vertices are then named COLUMN:ID, "
      "and edges are undirected by default");
  add("unipartite", o.unipartite, "equal ids are one vertex, although the columns suggest different kinds",
      {.excludes = {"bipartite"}});
  add("ids", o.ids,
      "vertex ids: 64-bit integers or strings; auto uses strings if it finds string ids in a table or a stored graph",
      {.choices = {"auto", "number", "string"}});
  add("where", o.where, "read only the rows that meet an SQL condition, such as \"score >= 0.9 and kind != 'spam'\"",
      {"CONDITION"});
  add("skip-nulls", o.skip_nulls, "skip and count rows whose id or weight is null or empty, instead of rejecting them");
  add("strict", o.strict, "has no effect: ambiguous input is always refused");
  add("directed", o.directed, "treat edges as directed (the default unless the file says otherwise)");
  add("undirected", o.undirected, "treat edges as undirected; `u v` and `v u` are then one edge",
      {.excludes = {"directed"}});
  add("symmetrise", o.symmetrise,
      "merge `u v` and `v u` into one undirected edge, like --undirected with --multi-edges drop",
      {.excludes = {"directed"}});
  add("weighted", o.weighted, "require weights, such as a third column, and use them where possible");
  add("unweighted", o.unweighted, "leave out the input's weights", {.excludes = {"weighted"}});
  add("self-loops", o.self_loops,
      "keep or drop self-loops; auto, the default, keeps those read from a file and drops those of a random generator",
      {.choices = {"auto", "keep", "drop"}});
  add("multi-edges", o.multi_edges,
      "keep duplicate edges, or merge them with the smallest weight (drop), the first weight (first) or the total "
      "weight (sum, which counts the duplicates if there are no weights); auto works as for --self-loops",
      {.choices = {"auto", "keep", "drop", "first", "sum"}});
  add("largest-component", o.largest_component, "keep only the largest weakly connected component");
  add("relabel", o.relabel, "renumber the vertices from 0 by descending degree", {.choices = {"none", "degree"}});
  add("old-ids", o.old_ids, "after renumbering, write the ids as `new old` lines, or as HDF5 if the name ends in .h5",
      {"FILE"});
}

void check_graph_file_options(const GraphFileOptions& o, bool numbers_from_one) {
  const pregel::FormatChoices choices = pregel::choices_of(pregel::format_named(o.format));
  if (!o.vertices.empty() && !choices.vertex_file)
    throw core::InputError("--vertices goes with edge lists and tables; leave --format " + o.format + " out");
  if (!o.vertex_columns.empty() && o.vertices.empty()) throw core::InputError("--vertex-columns needs --vertices");
  if (o.carries() && o.relabel != "none")
    throw core::InputError("--vertex-columns carries columns by id; it does not go with --relabel");
  (void)tables::parse_condition(o.where);
  if (o.weighted && o.unweighted) throw core::InputError("--columns names a weight; it does not go with --unweighted");
  using Choices = pregel::FormatChoices;
  if (!o.columns.empty() && !choices.columns) refuse_choice("--columns", &Choices::columns, o.format);
  if (o.separator != "auto" && !choices.columns) refuse_choice("--separator", &Choices::columns, o.format);
  if (o.header != "auto" && !choices.header) refuse_choice("--header", &Choices::header, o.format);
  if (o.relabel != "none" && o.ids == "string")
    throw core::InputError("--relabel renumbers vertices; it does not go with --ids string");
  if (o.symmetrise && o.multi_edges == "keep")
    throw core::InputError("--symmetrise makes u v and v u one edge; use --undirected to keep both");
  if (o.old_ids.empty()) return;
  if (o.relabel == "none" && !numbers_from_one) refuse_old_ids();
  pregel::require_result_form(o.old_ids);
  require_shared_target(o.old_ids, "results");
}

namespace {

[[nodiscard]] pregel::TableHeader parse_header(const std::string& word) {
  if (word == "yes") return pregel::TableHeader::yes;
  return word == "no" ? pregel::TableHeader::no : pregel::TableHeader::automatic;
}

[[nodiscard]] pregel::ReadOptions read_options_of(const GraphFileOptions& o, const std::string& graph) {
  pregel::ReadOptions read;
  read.graph_file = graph;
  if (!o.vertices.empty()) read.vertex_file = o.vertices;
  read.format = pregel::format_named(o.format);
  read.ids = o.ids == "string" ? pregel::IdKind::text : pregel::IdKind::number;
  read.ids_if_declared = o.ids == "auto";
  read.where = o.where;
  read.skip_nulls = o.skip_nulls;
  read.decimal_comma = o.decimal_comma;
  read.unquoted = o.unquoted;
  read.bipartite = o.bipartite;
  read.unipartite = o.unipartite;
  read.vertex_columns = split_at_commas(o.vertex_columns);
  read.time_column = o.time_column;
  read.columns = split_at_commas(o.columns);
  if (!o.columns.empty() && (read.columns.size() < 2 || read.columns.size() > 3))
    throw core::InputError("--columns " + o.columns + ": expected source,target or source,target,weight");
  read.header = parse_header(o.header);
  read.separator = jobs::parse_separator(o.separator);
  return read;
}

} // namespace

std::vector<std::string> split_at_commas(const std::string& text) {
  std::vector<std::string> words;
  std::istringstream stream(text);
  for (std::string word; std::getline(stream, word, ',');) words.push_back(word);
  return words;
}

std::string vertex_file_beside(const std::string& graph) {
  std::filesystem::path file = core::unpacked_name(graph);
  return file.extension() == ".e" ? file.replace_extension(".v").string() : "";
}

std::string properties_beside(const std::string& graph) {
  std::filesystem::path file = core::unpacked_name(graph);
  return file.extension() == ".e" ? file.replace_extension(".properties").string() : "";
}

pregel::GraphSource graph_source_of(const GraphFileOptions& o, const std::string& graph, const std::string& generator,
                                    bool numbers_from_one) {
  pregel::GraphSource source;
  if (graph.empty())
    source.generator = generator;
  else
    source.file = read_options_of(o, graph);
  source.file.weighted = o.weighted;
  source.unweighted = o.unweighted;
  if (!o.weighted && !o.unweighted && !o.has_old_defaults) pregel::detail::look_for(o.weight_need, source.file);
  source.file.directed = o.asked_direction();
  if (o.self_loops != "auto")
    source.self_loops = o.self_loops == "keep" ? pregel::SelfLoops::keep : pregel::SelfLoops::drop;
  constexpr std::pair<std::string_view, pregel::RepeatedEdges> kRepeated[] = {{"keep", pregel::RepeatedEdges::keep},
                                                                              {"drop", pregel::RepeatedEdges::smallest},
                                                                              {"first", pregel::RepeatedEdges::first},
                                                                              {"sum", pregel::RepeatedEdges::sum}};
  if (o.symmetrise) source.repeated_edges = pregel::RepeatedEdges::smallest;
  for (const auto& [name, policy] : kRepeated) {
    if (o.multi_edges == name) source.repeated_edges = policy;
  }
  if (o.has_old_defaults) { // release 0.6.0 took opposite edges for two, and a bipartite graph for directed
    if (!source.repeated_edges && !graph.empty() && !pregel::is_prepared_graph(graph))
      source.repeated_edges = pregel::RepeatedEdges::keep;
    if (o.bipartite && !source.file.directed) source.file.directed = true;
  }
  source.largest_component = o.largest_component;
  if (o.relabel == "degree") source.renumber = pregel::NewOrder::degree;
  source.first_id = numbers_from_one ? 1 : 0;
  source.keep_old_ids = !o.old_ids.empty();
  return source;
}

pregel::GraphOrigin graph_origin_of(const GraphFileOptions& o, const std::string& graph) {
  pregel::GraphSource source = graph_source_of(o, graph, "");
  const bool sums_repeats = source.repeated_edges == pregel::RepeatedEdges::sum;
  if (!source.renumber) return {source.file, {}, sums_repeats};
  source.keep_old_ids = true;
  const auto old_ids = [source](const core::Communicator& comm) {
    core::ThreadTeam team(1);
    return pregel::read_edges(comm, source, team).old_ids;
  };
  return {source.file, old_ids, sums_repeats};
}

std::vector<std::string> tell_of_input(const pregel::ReadNotes& notes) {
  std::vector<std::string> lines;
  if (!notes.columns.empty()) lines.push_back("columns: " + notes.columns);
  if (notes.rows) lines.push_back("rows: " + notes.rows->text());
  if (notes.vertex_rows) lines.push_back("rows of vertices: " + notes.vertex_rows->text());
  return lines;
}

void require_old_ids(const GraphFileOptions& o, const pregel::GraphEdges& edges) {
  if (!o.old_ids.empty() && edges.old_ids.columns.empty()) refuse_old_ids();
}

std::vector<NamedFile> files_of_graph(const std::string& option, const std::string& graph) {
  std::vector<NamedFile> files{{option, graph}, {"the properties of " + option, properties_beside(graph)}};
  if (pregel::is_prepared_graph(graph)) files.push_back({option, std::filesystem::path(graph).parent_path()});
  const std::string vertices = vertex_file_beside(graph);
  if (vertices.empty()) return files;
  files.push_back({"the vertices of " + option, vertices});
  for (const std::string_view ending : core::compression_endings()) {
    const std::string packed = vertices + std::string(ending);
    if (core::path_exists(packed)) files.push_back({"the vertices of " + option, packed});
  }
  return files;
}

} // namespace jobs
