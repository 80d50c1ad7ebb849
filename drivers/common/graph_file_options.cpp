#include "graph_file_options.hpp"

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <sstream>
#include <string_view>
#include <utility>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "command_line.hpp"
#include "core/error.hpp"
#include "core/reading/compressed_stream.hpp"
#include "pregel/results/results.hpp"

namespace drivers {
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
                                     names.size() == 1 ? "" : "s", fmt::join(names, " and "), asked_for));
}

} // namespace

bool GraphFileOptions::describe_file() const {
  const GraphFileOptions usual;
  return ids != usual.ids || format != usual.format || columns != usual.columns || header != usual.header ||
         separator != usual.separator;
}

std::optional<bool> GraphFileOptions::asked_direction() const {
  if (directed) return true;
  if (undirected || symmetrise) return false;
  return std::nullopt;
}

void add_graph_file_options(CLI::App& app, GraphFileOptions& o) {
  app.add_option("--format", o.format, "auto (by the file's name and first bytes), or one of the formats")
      ->check(CLI::IsMember(pregel::graph_format_names()))
      ->capture_default_str()
      ->group("Input");
  app.add_option("--columns", o.columns,
                 "tables: names (or numbers from 1) of the columns with source, target and weight, as src,dst,weight; "
                 "the third asks for weights, as --weighted does")
      ->each([&o](const std::string& columns) {
        if (std::count(columns.begin(), columns.end(), ',') == 2) o.weighted = true;
      })
      ->group("Input");
  app.add_option("--header", o.header,
                 "tables and edge lists: whether the first line names the columns (auto: by looks)")
      ->check(CLI::IsMember({"auto", "yes", "no"}))
      ->capture_default_str()
      ->group("Input");
  app.add_option("--separator", o.separator, "tables: comma, semicolon, tab, blank or a character (auto: by looks)")
      ->capture_default_str()
      ->group("Input");
  app.add_option("--ids", o.ids, "number (unsigned 64-bit) or string (names)")
      ->check(CLI::IsMember({"number", "string"}))
      ->capture_default_str()
      ->group("Input");
  auto* directed = app.add_flag("--directed", o.directed, "edges have a direction (default for files that do not say)")
                       ->group("Input");
  app.add_flag("--undirected", o.undirected, "each edge counts both ways")->excludes(directed)->group("Input");
  app.add_flag("--symmetrise", o.symmetrise,
               "undirected, and u v and v u are one edge: --undirected --multi-edges drop")
      ->excludes(directed)
      ->group("Input");
  app.add_flag("--weighted", o.weighted, "read weights (else they are 1); an edge list's third column")->group("Input");
  app.add_option("--self-loops", o.self_loops,
                 "keep or drop edges u u (auto: keep for files, the generator's habit else)")
      ->check(CLI::IsMember({"auto", "keep", "drop"}))
      ->capture_default_str()
      ->group("Input");
  app.add_option("--multi-edges", o.multi_edges,
                 "repeated edges: keep, or make one of them with the smallest weight (drop), the first one's, or the "
                 "sum (auto as above)")
      ->check(CLI::IsMember({"auto", "keep", "drop", "first", "sum"}))
      ->capture_default_str()
      ->group("Input");
  app.add_flag("--largest-component", o.largest_component, "leave out all but the largest (weak) component")
      ->group("Input");
  app.add_option("--relabel", o.relabel, "degree: number the vertices 0, 1, ... by descending degree")
      ->check(CLI::IsMember({"none", "degree"}))
      ->capture_default_str()
      ->group("Input");
  app.add_option("--old-ids", o.old_ids,
                 "where vertices were renumbered: write this file, a line a vertex with its new id and the one it had")
      ->check(not_empty())
      ->group("Input");
}

void check_graph_file_options(const GraphFileOptions& o, bool numbers_from_one) {
  const pregel::FormatChoices choices = pregel::choices_of(pregel::format_named(o.format));
  if (!o.vertices.empty() && !choices.vertex_file)
    throw core::InputError("--vertices goes with the Graphalytics format; leave --format " + o.format + " out");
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
  require_shared_target(o.old_ids, "results");
}

namespace {

/// --separator, a word or the character itself; 0 for auto.
[[nodiscard]] char parse_separator(const std::string& word) {
  constexpr std::pair<std::string_view, char> kNames[] = {{"auto", '\0'}, {"comma", ','}, {"semicolon", ';'},
                                                          {"tab", '\t'},  {"\\t", '\t'},  {"blank", ' '}};
  for (const auto& [name, separator] : kNames) {
    if (word == name) return separator;
  }
  constexpr std::string_view kNever = "\"#%.+-_\r\n";
  const bool is_letter = word.size() == 1 && std::isalnum(static_cast<unsigned char>(word[0])) != 0;
  if (word.size() != 1 || is_letter || kNever.find(word[0]) != std::string_view::npos)
    throw core::InputError("--separator " + word +
                           ": expected comma, semicolon, tab, blank, or one character that no " + "number holds");
  return word[0];
}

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
  std::istringstream names(o.columns);
  for (std::string name; std::getline(names, name, ',');) read.columns.push_back(name);
  if (!o.columns.empty() && (read.columns.size() < 2 || read.columns.size() > 3))
    throw core::InputError("--columns " + o.columns + ": expected source,target or source,target,weight");
  read.header = parse_header(o.header);
  read.separator = parse_separator(o.separator);
  return read;
}

} // namespace

std::string vertex_file_beside(const std::string& graph) {
  std::filesystem::path file = core::unpacked_name(graph);
  return file.extension() == ".e" ? file.replace_extension(".v").string() : "";
}

std::string properties_beside(const std::string& graph) {
  std::filesystem::path file = core::unpacked_name(graph);
  return file.extension() == ".e" ? file.replace_extension(".properties").string() : "";
}

std::string tell_guesses(const std::string& guessed) {
  return guessed.empty() ? "" : "; taken to be " + guessed;
}

pregel::GraphSource graph_source_of(const GraphFileOptions& o, const std::string& graph, const std::string& generator,
                                    bool numbers_from_one) {
  pregel::GraphSource source;
  if (graph.empty())
    source.generator = generator;
  else
    source.file = read_options_of(o, graph);
  source.file.weighted = o.weighted;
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
  source.largest_component = o.largest_component;
  if (o.relabel == "degree") source.renumber = pregel::NewOrder::degree;
  source.first_id = numbers_from_one ? 1 : 0;
  source.keep_old_ids = !o.old_ids.empty();
  return source;
}

void require_old_ids(const GraphFileOptions& o, const pregel::GraphEdges& edges) {
  if (!o.old_ids.empty() && edges.old_ids.columns.empty()) refuse_old_ids();
}

} // namespace drivers
