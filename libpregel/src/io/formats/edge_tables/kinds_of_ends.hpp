// Tables that say of what kind each end is, as Person and City. Their ids may be unique only within a kind.
#pragma once

#include <cstdint>

#include "edge_columns.hpp"

namespace pregel {

/// Adds to `plan` if an id has two kinds in the first rows. Returns whether one has. Collective.
bool doubt_kinds_in_first_rows(const tables::Table& table, const EdgeColumns& columns, const ReadOptions& options,
                               tables::Plan& plan);
/// The same for all `rows`, which are read again. Of a large table, a sample of the ids is looked at. Collective.
void doubt_kinds_in_all_rows(const core::Communicator& comm, core::ThreadTeam& team, const tables::Table& table,
                             const EdgeColumns& columns, const ReadOptions& options, std::uint64_t rows,
                             tables::Plan& plan);

} // namespace pregel
