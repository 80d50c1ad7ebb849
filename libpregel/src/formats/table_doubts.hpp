// Signs that a table of edges may mean something else than it was read as.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "edge_table.hpp"
#include "pregel/graph/name_directory.hpp"

namespace pregel {

/// A sentence for each, on rank 0 at least. `rows` of all ranks were read; `names` may be null. Collective.
[[nodiscard]] std::vector<std::string> doubts_about(const core::Communicator& comm, const EdgeTable& edges,
                                                    std::uint64_t rows, const NameDirectory* names);

/// Gephi's column "Type", whose cells say Directed or Undirected. Local.
[[nodiscard]] std::optional<std::size_t> column_of_directions(const tables::Layout& layout);
/// Of a cell in it. Local.
[[nodiscard]] bool is_undirected(const tables::Cell& cell);

} // namespace pregel
