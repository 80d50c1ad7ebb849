// A graph with attributes, as the writers of GraphML and GEXF take it: results and carried columns become text here.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "formats/writing.hpp"

namespace pregel {

struct Attribute {
  std::string name;
  std::string type;                                                 ///< double, long, boolean or string
  std::function<std::optional<std::string>(std::size_t row)> value; ///< nothing where a row has none
};

/// This rank's nodes and edges; they follow those of the rank before.
struct AttributedGraph {
  bool directed = true;
  std::size_t nodes = 0, edges = 0;
  Attribute id, source, target;
  std::vector<Attribute> of_nodes, of_edges;
};

/// The graph alone, with the attribute "weight" if it has weights. What `writing` refers to must outlive it. Local.
[[nodiscard]] AttributedGraph attributed_graph(const Writing& writing);

enum class XmlDialect { graphml, gexf };
/// InputError for text that XML cannot hold. Returns the bytes written by all ranks. Collective.
std::uint64_t write_xml(const core::Communicator& comm, const AttributedGraph& graph, XmlDialect dialect,
                        const std::string& path);

} // namespace pregel
