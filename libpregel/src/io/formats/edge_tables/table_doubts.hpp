// Signs that a table of edges may mean something else than it was read as.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "edge_table.hpp"
#include "pregel/graph/name_directory.hpp"

namespace pregel {

/// InputError for rows such as (1,2). Local, and alike on all ranks.
void refuse_printed_tuples(const tables::Table& table);
/// Those that its first rows show. Collective.
void add_doubts_about_sample(const EdgeTable& edges, tables::Plan& plan);
/// Those that show once all `rows` of all ranks are read; `names` may be null. Collective.
void add_doubts_about_graph(const core::Communicator& comm, const EdgeTable& edges, std::uint64_t rows,
                            const NameDirectory* names, tables::Plan& plan);
/// For numbers such as 007. Local.
void doubt_leading_zeros(tables::Plan& plan);

/// For ends that are named after different kinds of things, should an id occur in both; else empty. Local.
[[nodiscard]] std::string warning_of_two_kinds(const tables::Layout& layout, const EdgeColumns& columns,
                                               bool are_numbers);

/// SNAP's first line, "# Undirected graph: …". Local.
[[nodiscard]] bool says_undirected(const std::vector<std::string>& comments);
/// Gephi's column "Type", whose cells say Directed or Undirected, or a column "directed" of booleans. Collective.
[[nodiscard]] std::optional<std::size_t> column_of_directions(const tables::Table& table);
/// Of a cell in it; `is_flag` for the latter. Local.
[[nodiscard]] bool is_undirected(const tables::Cell& cell, bool is_flag);

} // namespace pregel
