// The groups of vertices, and what is computed for each. A rank first reduces its own rows of a group, so the keeper of
// the group gets a few items from each rank, however large the group is. Functions are collective.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "pregel/detail/job/pipeline/vertex_table.hpp"

namespace pregel::detail {

/// A group is a vertex of a graph of its own.
struct Grouping {
  std::vector<GlobalId> keys; ///< kNoVertex for a vertex without a group
  VertexNaming naming;        ///< of the keys
};

/// The groups that the first column of `by` gives to its own rows.
[[nodiscard]] Grouping groups_in(const VertexTable& by);
/// Those that it gives to the rows of `table`.
[[nodiscard]] Grouping groups_of(const VertexTable& table, const VertexTable& by);

/// The rows of VertexTable::totals(). `keys` has the group of each row of `table`.
[[nodiscard]] ResultTable totals_of_groups(const core::Communicator& comm, const ResultTable& table,
                                           std::span<const GlobalId> keys);

/// For each row its place in its group, from 1, as in VertexTable::top_per_group(); 0 beyond `count`.
[[nodiscard]] std::vector<std::int64_t> places_in_groups(const core::Communicator& comm, const ResultTable& table,
                                                         const NamedColumn& column, std::span<const GlobalId> keys,
                                                         std::uint64_t count);

} // namespace pregel::detail
