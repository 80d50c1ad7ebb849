// GraphML, as Gephi, Cytoscape, yEd, NetworkX and igraph write it. XML cannot be divided without parsing it, so the first rank
// reads the whole file.
//
// Ids are numbers if all of them are written as such, else names. The weight of an edge is its attribute "weight". Nested
// graphs are flattened, and ports are their nodes. Hyperedges, several graphs and mixed directions are refused.
#include "graphml.hpp"

#include <algorithm>
#include <charconv>
#include <unordered_set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/option_name.hpp"
#include "formats/format.hpp"
#include "formats/reading.hpp"
#include "pregel/error.hpp"
#include "pregel/formats/graph_writer.hpp"
#include "pregel/text/fields.hpp"

#ifdef SUPERSTEP_WITH_PUGIXML
#include "xml_document.hpp"
#endif

namespace pregel {

bool begins_graphml(std::string_view bytes) {
  const std::string text = lower_case(bytes.substr(std::min(bytes.size(), bytes.find_first_not_of(" \t\r\n"))));
  if (text.find("<gexf") != std::string::npos || text.find("<html") != std::string::npos) return false;
  return text.starts_with("<?xml") || text.starts_with("<graphml") || text.starts_with("<!-- ") ||
         text.starts_with("<!doctype graphml");
}

#ifdef SUPERSTEP_WITH_PUGIXML
namespace {

/// Whether `text` is a number as std::to_string() writes it.
template <class Number>
bool reads_as(std::string_view text, Number& number) {
  return std::from_chars(text.data(), text.data() + text.size(), number).ec == std::errc{} &&
         std::to_string(number) == text;
}

std::string_view without_blanks(std::string_view text) {
  constexpr std::string_view kBlanks = " \t\r\n";
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(kBlanks)));
  return text.substr(0, text.find_last_not_of(kBlanks) + 1);
}

/// The elements of a file. Members are local.
struct GraphmlFile {
  struct EdgeElement {
    pugi::xml_node element;
    bool directed;
  };

  explicit GraphmlFile(const std::string& path) : xml(path) {
    if (local_name(xml.root()) != "graphml")
      xml.refuse(xml.root(), fmt::format("this is XML with the root <{}>; only GraphML is read", xml.root().name()));
    for (const pugi::xml_node child : xml.root().children()) {
      if (local_name(child) != "graph") continue;
      if (std::exchange(graph, child)) xml.refuse(child, "a second graph: write one graph per file");
      collect(child);
    }
    if (!graph) xml.refuse(xml.root(), "there is no <graph>");
  }

  [[nodiscard]] std::string_view id_at(pugi::xml_node element, const char* attribute) const {
    const std::string_view id = element.attribute(attribute).value();
    if (id.empty()) xml.refuse(element, fmt::format("<{}> lacks its {}", element.name(), attribute));
    if (id.find_first_of("\r\n") != std::string_view::npos) xml.refuse(element, "an id has a line break");
    return id;
  }

  /// The keys of nodes or edges. Several may have one name, for values of different types.
  [[nodiscard]] std::vector<pugi::xml_node> keys_for(std::string_view kind) const {
    std::vector<pugi::xml_node> keys;
    for (const pugi::xml_node key : xml.root().children()) {
      const std::string_view domain = key.attribute("for").as_string("all");
      if (local_name(key) == "key" && (domain == kind || domain == "all")) keys.push_back(key);
    }
    return keys;
  }
  [[nodiscard]] static std::string_view name_of(pugi::xml_node key) {
    return key.attribute("attr.name").as_string(key.attribute("id").value());
  }
  /// The <data> of one of `keys`, else their <default>, else nothing.
  [[nodiscard]] static pugi::xml_node value_of(pugi::xml_node element, const std::vector<pugi::xml_node>& keys) {
    for (const pugi::xml_node data : element.children()) {
      const auto is_its = [&](pugi::xml_node key) {
        return std::string_view(key.attribute("id").value()) == data.attribute("key").value();
      };
      if (local_name(data) == "data" && std::ranges::any_of(keys, is_its)) return data;
    }
    for (const pugi::xml_node key : keys)
      if (const auto usual = key.find_child([](pugi::xml_node child) { return local_name(child) == "default"; }))
        return usual;
    return {};
  }
  /// Comments and CDATA sections divide a text into pieces.
  [[nodiscard]] static std::string text_of(pugi::xml_node value) {
    std::string text;
    for (const pugi::xml_node piece : value.children()) text += piece.value();
    return text;
  }

  XmlDocument xml;
  pugi::xml_node graph;
  std::vector<pugi::xml_node> nodes;
  std::vector<EdgeElement> edges;

 private:
  void collect(pugi::xml_node within) {
    const std::string_view usual = within.attribute("edgedefault").as_string("undirected");
    if (usual != "directed" && usual != "undirected") xml.refuse(within, "edgedefault is directed or undirected");
    for (const pugi::xml_node child : within.children()) {
      const std::string_view name = local_name(child);
      if (name == "hyperedge" || name == "locator") xml.refuse(child, fmt::format("<{}> is not read", name));
      if (name == "node") {
        if (!ids_.insert(id_at(child, "id")).second)
          xml.refuse(child, in_quotes(id_at(child, "id")) + " is the id of an earlier node");
        nodes.push_back(child);
      } else if (name == "edge") {
        const std::string_view said = child.attribute("directed").as_string(usual == "directed" ? "true" : "false");
        if (said != "true" && said != "1" && said != "false" && said != "0")
          xml.refuse(child, "directed is true or false");
        edges.push_back({child, said == "true" || said == "1"});
      } else if (!name.empty() && name != "data" && name != "desc" && name == child.name()) {
        xml.refuse(child, fmt::format("a graph has no <{}>", name));
      }
      for (const pugi::xml_node inner : child.children())
        if (local_name(inner) == "graph" && name != "data") collect(inner);
    }
  }

  std::unordered_set<std::string_view> ids_;
};

/// What the first rank tells the others.
struct GraphmlFacts {
  bool directed, has_weights, names, is_signed;
  std::uint64_t line;
};

GraphmlFacts survey(const GraphmlFile& file, const ReadOptions& options, bool has_weights) {
  GraphmlFacts facts{file.graph.attribute("edgedefault").value() == std::string_view("directed"), has_weights,
                     options.ids == IdKind::text, false, file.xml.line_of(file.graph)};
  bool are_unsigned = true, are_signed = true;
  const auto look_at = [&](pugi::xml_node element, const char* attribute) {
    const std::string_view id = file.id_at(element, attribute);
    std::uint64_t unsigned_id = 0;
    std::int64_t signed_id = 0;
    are_unsigned = are_unsigned && reads_as(id, unsigned_id) && GlobalId{unsigned_id} != kNoVertex;
    are_signed = are_signed && reads_as(id, signed_id);
    if (!are_unsigned && !are_signed && !facts.names && !options.ids_if_declared)
      file.xml.refuse(element,
                      in_quotes(id) + " is not a plain number; for names give " + core::option_name("ids string"));
  };
  for (const pugi::xml_node node : file.nodes) look_at(node, "id");
  if (!file.edges.empty()) facts.directed = file.edges.front().directed;
  for (const auto& [element, directed] : file.edges) {
    look_at(element, "source");
    look_at(element, "target");
    if (directed != facts.directed && !options.directed) {
      file.xml.refuse(element, fmt::format("directed and undirected edges are mixed; give {} or {}",
                                           core::option_name("directed"), core::option_name("undirected")));
    }
  }
  facts.is_signed = !facts.names && !are_unsigned && are_signed;
  facts.names = facts.names || !are_unsigned;
  return facts;
}

void take_elements(const GraphmlFile& file, const std::vector<pugi::xml_node>& weight_keys, bool names, bool both_ways,
                   ThreadShare& share) {
  const auto vertex = [&](pugi::xml_node element, const char* attribute) {
    const std::string_view id = file.id_at(element, attribute);
    return names ? to_id(id, share.table) : GlobalId{parse_count(id).value_or(0)};
  };
  share.vertices.reserve(file.nodes.size());
  for (const pugi::xml_node node : file.nodes) share.vertices.push_back(vertex(node, "id"));
  std::string scratch;
  for (const auto& [element, directed] : file.edges) {
    double weight = 1;
    if (const pugi::xml_node value = GraphmlFile::value_of(element, weight_keys); value && share.edges.weighted()) {
      const std::string text = GraphmlFile::text_of(value);
      const std::string_view field = without_blanks(text);
      if (!read_weight(field, weight, scratch)) file.xml.refuse(value, why_not_a_weight(field, "weight"));
    }
    const Edge edge{vertex(element, "source"), vertex(element, "target")};
    share.edges.append(edge, weight);
    if (both_ways && !directed && edge.source != edge.target) share.edges.append({edge.target, edge.source}, weight);
  }
}

GraphInput read_graphml(const Reading& reading) {
  const ReadOptions& options = reading.options;
  std::optional<GraphmlFile> file;
  std::vector<pugi::xml_node> weight_keys;
  const auto open = [&] {
    if (reading.comm.rank() != 0) return GraphmlFacts{};
    weight_keys = file.emplace(options.graph_file).keys_for("edge");
    std::erase_if(weight_keys, [](pugi::xml_node key) { return lower_case(GraphmlFile::name_of(key)) != "weight"; });
    return survey(*file, options, !weight_keys.empty());
  };
  const GraphmlFacts facts = core::broadcast_value(reading.comm, core::agree(reading.comm, open), 0);
  ThreadShares shares = core::agree(reading.comm, [&] {
    ThreadShares made = make_shares(
        reading, reads_weights(reading, {facts.line, 0}, facts.has_weights, "edges have no attribute \"weight\""));
    if (file) take_elements(*file, weight_keys, facts.names, options.directed.value_or(false), made.front());
    return made;
  });
  file.reset();
  GraphInput input =
      join(reading, std::move(shares), facts.names, facts.is_signed ? NameOrder::signed_numbers : NameOrder::bytewise);
  input.directed = facts.directed;
  return input;
}

/// The type of Arrow that holds the values of all `keys`.
std::string type_of(const std::vector<pugi::xml_node>& keys) {
  const auto all_among = [&](std::initializer_list<std::string_view> types) {
    return std::ranges::all_of(
        keys, [&](pugi::xml_node key) { return std::ranges::count(types, key.attribute("attr.type").value()) != 0; });
  };
  if (all_among({"boolean"})) return "bool";
  if (all_among({"int", "long"})) return "int64";
  return all_among({"int", "long", "float", "double"}) ? "double" : "string";
}

/// As a table's cell of that type would give it.
std::optional<std::string> cell_of(const GraphmlFile& file, pugi::xml_node value, const std::string& type) {
  std::string text = GraphmlFile::text_of(value);
  if (value && type == "string") return text;
  const std::string word = lower_case(without_blanks(text));
  if (word.empty()) return std::nullopt;
  if (type == "bool" && (word == "true" || word == "1")) return "true";
  if (type == "bool" && (word == "false" || word == "0")) return "false";
  const char *const first = word.data() + (word.starts_with('+') ? 1 : 0), *const last = word.data() + word.size();
  const auto is_whole = [last](std::from_chars_result read) { return read.ec == std::errc{} && read.ptr == last; };
  if (std::int64_t number = 0; type == "int64" && is_whole(std::from_chars(first, last, number)))
    return std::to_string(number);
  if (double number = 0; type == "double" && is_whole(std::from_chars(first, last, number)))
    return fmt::format("{}", number);
  file.xml.refuse(value, fmt::format("{} is not of the type {}", in_quotes(text), type));
}

} // namespace

NodeAttributes read_node_attributes(const std::string& path, std::span<const std::string> wanted) {
  const GraphmlFile file(path);
  NodeAttributes found;
  std::vector<std::vector<pugi::xml_node>> keys(wanted.size());
  for (std::size_t c = 0; c < wanted.size(); ++c) {
    std::vector<std::string_view> known;
    for (const pugi::xml_node key : file.keys_for("node"))
      if (known.emplace_back(GraphmlFile::name_of(key)) == wanted[c]) keys[c].push_back(key);
    if (keys[c].empty())
      file.xml.refuse(file.xml.root(), fmt::format("nodes have no attribute {}; they have: {}", in_quotes(wanted[c]),
                                                   fmt::join(known, ", ")));
    found.columns.push_back({wanted[c], type_of(keys[c])});
  }
  for (const pugi::xml_node node : file.nodes) {
    std::string row;
    for (std::size_t c = 0; c < wanted.size(); ++c)
      VertexColumns::append_value(row, cell_of(file, GraphmlFile::value_of(node, keys[c]), found.columns[c].type));
    found.ids.emplace_back(file.id_at(node, "id"));
    found.rows.add(row);
  }
  return found;
}

#else

NodeAttributes read_node_attributes(const std::string& path, std::span<const std::string> /*wanted*/) {
  require_xml("read " + path);
  return {};
}
static GraphInput read_graphml(const Reading& reading) {
  core::agree(reading.comm, [&] { require_xml("read " + reading.options.graph_file); });
  return {};
}

#endif

Format graphml_format() {
  return {.name = "graphml",
          .endings = {".graphml"},
          .has_signature = begins_graphml,
          .read = read_graphml,
          .choices = {.vertex_file = true},
          .describes_vertices = true,
          .write = write_graphml};
}

} // namespace pregel
