// A graph with attributes, as the writers of GraphML and GEXF take it: results and carried columns become text here.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "io/formats/graph_writer.hpp"
#include "io/formats/writing.hpp"

namespace pregel {

using AttributeText = std::optional<std::string>;

struct Attribute {
  std::string name;
  std::string type;                                    ///< double, long, boolean or string
  std::function<AttributeText(std::size_t row)> value; ///< nothing where a row has none
  /// If it is set, `value` knows only the rows of its latest call. Collective.
  std::function<void(std::size_t begin, std::size_t end)> fetch{};
  std::uint64_t fetched_bytes = 0; ///< about what `fetch` takes for a row
};

/// This rank's nodes and edges; they follow those of the rank before.
struct AttributedGraph {
  bool directed = true;
  std::size_t nodes = 0, edges = 0;
  Attribute id, source, target;
  std::vector<Attribute> of_nodes, of_edges;
  std::vector<Attribute> of_graph{}; ///< with one row, on the first rank; GraphML alone has them, and the next
  Attribute edge_id{};               ///< may be unset
};

/// What the rows of an AttributedGraph are.
struct WrittenRows {
  std::vector<GlobalId> nodes;
  std::vector<Edge> edges{};
  std::vector<double> weights{}; ///< may be empty
  bool edges_are_results = false;
};
/// Adds the attributes of the graph's input, if that is GraphML, except those that are `carried`. Only then is `list_rows`
/// called. Collective.
void keep_attributes(const Writing& writing, const GraphOrigin& origin, core::FunctionRef<WrittenRows()> list_rows,
                     const VertexColumns* carried, AttributedGraph& graph);

/// Of a column of Arrow; those of text files are strings. Local.
[[nodiscard]] std::string xml_type_of(const std::string& type);

enum class XmlDialect { graphml, gexf };
/// InputError for text that XML cannot hold. Returns the bytes written by all ranks. Collective.
std::uint64_t write_xml(const core::Communicator& comm, const AttributedGraph& graph, XmlDialect dialect,
                        const std::string& path);

} // namespace pregel
