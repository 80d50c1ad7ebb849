// GraphML, as Gephi, Cytoscape, yEd, NetworkX and igraph write it. Ids are numbers if all of them are written as such, else
// names. Mixed directions are refused unless the user settles them.
#include "graphml.hpp"

#include <algorithm>
#include <charconv>
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/option_name.hpp"
#include "core/run/option_setting.hpp"
#include "graphml_edges.hpp"
#include "io/formats/format.hpp"
#include "io/formats/graph_writer.hpp"
#include "io/formats/reading.hpp"
#include "pregel/error.hpp"
#include "tables/column_names.hpp"
#include "tables/fields.hpp"
#include "xml_census.hpp"

namespace pregel {

bool begins_graphml(std::string_view bytes) {
  const std::string text = lower_case(bytes.substr(std::min(bytes.size(), bytes.find_first_not_of(" \t\r\n"))));
  if (text.contains("<gexf") || text.contains("<html")) return false;
  return text.starts_with("<?xml") || text.starts_with("<graphml") || text.starts_with("<!-- ") ||
         text.starts_with("<!doctype graphml");
}

namespace {

/// Whether `text` is a number as std::to_string() writes it.
template <class Number>
bool reads_as(std::string_view text, Number& number) {
  return std::from_chars(text.data(), text.data() + text.size(), number).ec == std::errc{} &&
         std::to_string(number) == text;
}

/// What the first rank tells the others.
struct GraphmlFacts {
  bool directed, names, is_signed;
};

/// The nodes are vertices unless attributes of the edges are chosen as their ends.
struct GraphmlGraph {
  const GraphmlFile& file;
  std::span<const pugi::xml_node> nodes;
  const std::vector<GraphmlEdges::Row>& edges;
};

GraphmlFacts survey(const GraphmlGraph& graph, const ReadOptions& options) {
  const GraphmlFile& file = graph.file;
  GraphmlFacts facts{file.graph.attribute("edgedefault").value() == std::string_view("directed"),
                     options.ids == IdKind::text, false};
  bool are_unsigned = true, are_signed = true;
  const auto look_at = [&](pugi::xml_node element, std::string_view id) {
    std::uint64_t unsigned_id = 0;
    std::int64_t signed_id = 0;
    are_unsigned = are_unsigned && reads_as(id, unsigned_id) && GlobalId{unsigned_id} != kNoVertex;
    are_signed = are_signed && reads_as(id, signed_id);
    if (!are_unsigned && !are_signed && !facts.names && !options.ids_if_declared)
      file.xml.refuse(
          element, tables::in_quotes(id) + " is not a plain number; for names give " + core::option_name("ids string"));
  };
  for (const pugi::xml_node node : graph.nodes) look_at(node, file.id_at(node, "id"));
  if (!graph.edges.empty()) facts.directed = file.is_directed[graph.edges.front().number];
  for (const GraphmlEdges::Row& edge : graph.edges) {
    const pugi::xml_node element = file.edges[edge.number];
    look_at(element, edge.source);
    look_at(element, edge.target);
    if (file.is_directed[edge.number] != facts.directed && !options.directed) {
      file.xml.refuse(element, fmt::format("directed and undirected edges are mixed; give {} or {}",
                                           core::option_setting("directed"), core::option_setting("undirected")));
    }
  }
  facts.is_signed = !facts.names && !are_unsigned && are_signed;
  facts.names = facts.names || !are_unsigned;
  return facts;
}

/// id_of(word) is a name or a number.
template <class IdOf>
void take_elements(const GraphmlGraph& graph, const IdOf& id_of, bool both_ways, ThreadShare& share) {
  share.vertices.reserve(graph.nodes.size());
  for (const pugi::xml_node node : graph.nodes) share.add_vertex(id_of(graph.file.id_at(node, "id")));
  for (const GraphmlEdges::Row& row : graph.edges) {
    const auto source = id_of(row.source), target = id_of(row.target);
    share.add_edge(source, target, row.weight);
    if (both_ways && !graph.file.is_directed[row.number] && source != target)
      share.add_edge(target, source, row.weight);
  }
  share.flush();
}

/// Fills the notes too. Collective.
GraphmlFacts read_shares_of(const Reading& reading, ThreadShares& shares) {
  const ReadOptions& options = reading.options;
  const GraphmlEdges edges(reading.comm, options);
  std::vector<GraphmlEdges::Row> rows;
  const tables::ScanResult found = edges.scan([&](const GraphmlEdges::Row& row) { rows.push_back(row); });
  const GraphmlFacts mine = core::agree(reading.comm, [&] {
    shares = make_shares(reading, edges.weighted);
    if (!edges.file) return GraphmlFacts{};
    const bool has_nodes = std::min(edges.columns.source, edges.columns.target) < edges.rows->first_attribute();
    const GraphmlGraph graph{*edges.file, has_nodes ? edges.file->nodes : std::span<const pugi::xml_node>(), rows};
    const GraphmlFacts facts = survey(graph, options);
    if (facts.is_signed) shares = make_shares(reading, edges.weighted, NameOrder::signed_numbers);
    const auto as_name = [](std::string_view word) { return word; };
    const auto as_number = [](std::string_view word) { return parse_count(word).value_or(0); };
    if (facts.names)
      take_elements(graph, as_name, options.directed.value_or(false), shares.front());
    else
      take_elements(graph, as_number, options.directed.value_or(false), shares.front());
    return facts;
  });
  ReadNotes& notes = reading.notes;
  notes.plan.append(edges.columns.plan);
  notes.plan.append(found.plan);
  notes.rows = found.rows;
  if (edges.weighted) notes.columns = "weight " + column_title(edges.table.layout(), edges.columns.weight);
  return core::broadcast_value(reading.comm, mine, 0);
}

GraphInput read_graphml(const Reading& reading) {
  ThreadShares shares;
  const GraphmlFacts facts = read_shares_of(reading, shares);
  const bool is_open = reading.options.ids != IdKind::text && reading.options.ids_if_declared;
  reading.notes.plan.choose("ids", facts.names && !facts.is_signed ? "strings" : "numbers",
                            is_open ? tables::Basis::only_sensible : tables::Basis::stated);
  GraphInput input =
      join(reading, std::move(shares), facts.names, facts.is_signed ? NameOrder::signed_numbers : NameOrder::bytewise);
  input.directed = facts.directed;
  return input;
}

/// Beside the document, the reader holds lists of its elements, which double as they grow, and the set of its ids.
std::optional<GraphSize> size_of_graphml(const std::string& path) {
  constexpr std::uint64_t kBytesOfANode = 160, kBytesOfAnEdge = 112, kBytesOfAValue = 2 * sizeof(GraphmlRows::Value);
  const XmlCensus census = take_xml_census(path);
  GraphSize size;
  size.vertices = census.nodes != 0 ? census.nodes : census.edges; // some files do not declare them
  size.edges = census.edges;
  size.source = "a count of its elements";
  const std::uint64_t names = census.bytes / 2; // an id stands in its node and in an edge
  size.reader_bytes = census.document_bytes() + names + kBytesOfANode * size.vertices + kBytesOfAnEdge * size.edges +
                      kBytesOfAValue * census.data;
  return size;
}

/// As a table's cell of that type would give it.
std::optional<std::string> typed_value(const GraphmlRows& nodes, std::size_t row, std::size_t column) {
  const tables::Cell cell = nodes.at(row, column);
  const std::string& type = nodes.columns()[column].type;
  if (cell.is_null()) return std::nullopt;
  if (type == "string") return std::string(cell.text());
  const std::string word = lower_case(cell.text());
  if (type == "bool" && (word == "true" || word == "1")) return "true";
  if (type == "bool" && (word == "false" || word == "0")) return "false";
  const char *const first = word.data() + (word.starts_with('+') ? 1 : 0), *const last = word.data() + word.size();
  const auto is_whole = [last](std::from_chars_result read) { return read.ec == std::errc{} && read.ptr == last; };
  if (std::int64_t number = 0; type == "int64" && is_whole(std::from_chars(first, last, number)))
    return std::to_string(number);
  if (double number = 0; type == "double" && is_whole(std::from_chars(first, last, number)))
    return fmt::format("{}", number);
  nodes.refuse_value(row, column, fmt::format("{} is not of the type {}", tables::in_quotes(cell.text()), type));
}

} // namespace

NodeAttributes read_node_attributes(const std::string& path, std::span<const std::string> wanted) {
  const GraphmlFile file(path, {});
  const GraphmlRows nodes(file, GraphmlRows::Of::nodes);
  std::vector<std::string_view> known;
  for (std::size_t column = nodes.first_attribute(); column < nodes.columns().size(); ++column)
    known.emplace_back(nodes.attribute_name(column));
  if (const std::string& first = wanted.front();
      first == "id" || first == "1" || (means(first, tables::Meaning::vertex) && !std::ranges::contains(known, first)))
    wanted = wanted.subspan(1);
  std::map<std::string_view, std::size_t> positions;
  for (std::size_t i = 0; i < known.size(); ++i) positions.emplace(known[i], i);
  NodeAttributes found;
  std::vector<std::size_t> columns;
  for (const std::string& name : wanted) {
    const auto position = positions.find(name);
    if (position == positions.end())
      file.xml.refuse(file.xml.root(), fmt::format("nodes have no attribute {}; they have: {}", tables::in_quotes(name),
                                                   fmt::join(known, ", ")));
    columns.push_back(nodes.first_attribute() + position->second);
    found.columns.push_back({name, nodes.columns()[columns.back()].type});
  }
  for (std::size_t row = 0; row < nodes.size(); ++row) {
    std::string packed;
    std::optional<std::string> value;
    VertexColumns::pack(packed, columns.size(), [&](std::size_t c) {
      return std::optional<std::string_view>(value = typed_value(nodes, row, columns[c]));
    });
    found.ids.emplace_back(nodes.at(row, 0).text());
    found.rows.add(packed);
  }
  return found;
}

Format graphml_format() {
  return {.name = "graphml",
          .endings = {".graphml"},
          .has_signature = begins_graphml,
          .read = read_graphml,
          .size_in_header = size_of_graphml,
          .choices = {.columns = true, .vertex_file = true},
          .describes_vertices = true,
          .fetches_names = true,
          .write = write_graphml};
}

} // namespace pregel
