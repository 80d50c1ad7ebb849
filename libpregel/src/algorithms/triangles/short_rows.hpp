// Triangles where rows are short, as in roads and meshes. Orienting the edges would take longer than comparing the rows as
// they are. A rank knows all three edges of a triangle of which it owns two corners, so no list travels; only for a
// triangle on three ranks does the first of them ask the owner of another corner.
#pragma once

#include <cstdint>
#include <span>

#include "pregel/part/graph_part.hpp"

namespace pregel {

/// Whether the rows are short enough. It does not depend on the partition. Collective.
[[nodiscard]] bool has_short_rows(GraphPart& part);

/// Adds each triangle, on one rank, to the counts of its corners, which are by local vertex and by mirror. Returns the
/// number of this rank. The graph must have all neighbours of a vertex among its arcs. Collective.
std::uint64_t count_in_short_rows(GraphPart& part, std::span<std::uint64_t> of_vertices,
                                  std::span<std::uint64_t> of_mirrors);

} // namespace pregel
