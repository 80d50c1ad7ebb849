// What GraphML offers beyond its row in the table of formats.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "io/formats/writing.hpp"
#include "pregel/detail/columns/vertex_columns.hpp"
#include "pregel/detail/graph/string_pack.hpp"

namespace pregel {

/// Whether text that begins so is XML, and of no other kind that is known. Local.
[[nodiscard]] bool begins_graphml(std::string_view bytes);

/// Attributes of the nodes of a file.
struct NodeAttributes {
  std::vector<VertexColumns::Column> columns;
  std::vector<std::string> ids;
  detail::StringPack rows; ///< made by VertexColumns::pack()
};
/// Those of these names, of which the first may stand for the ids. FileError for a name that the file lacks, or a value that is not of its type. Local.
[[nodiscard]] NodeAttributes read_node_attributes(const std::string& path, std::span<const std::string> wanted);

/// Collective. In xml_writer.cpp.
std::uint64_t write_graphml(const Writing& writing);

} // namespace pregel
