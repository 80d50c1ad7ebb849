// The rows of a table of vertices as the cells that a vertex program reads, before they go to their vertices.
#pragma once

#include <cstdint>
#include <vector>

#include "column_cells.hpp"

namespace pregel::detail {

/// This rank's share.
struct VertexCellRows {
  std::vector<GlobalId> ids{};
  std::vector<WantedColumn> columns{};
  std::vector<std::uint64_t> cells{}; ///< row by row
  ColumnTexts texts{};
};

/// `names` may be null. InputError on all ranks for a cell that does not fit its column, and for a vertex that the graph
/// lacks, unless the source may list others. Collective.
[[nodiscard]] VertexCellRows read_vertex_source(const DistributedGraph& graph, const NameDirectory* names,
                                                const VertexSource& source, std::vector<WantedColumn> columns,
                                                core::ThreadTeam& team);

} // namespace pregel::detail
