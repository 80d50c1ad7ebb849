// The ids of the same vertices in the numberings of different graphs. Functions are collective, and keep kNoVertex.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "pregel/detail/job/pipeline/vertex_table.hpp"

namespace pregel::detail {

/// By the names of the vertices. Either directory is null where ids are the user's numbers. kNoVertex for a vertex that
/// has no id in `to`.
[[nodiscard]] std::vector<GlobalId> translated_ids(const core::Communicator& comm, std::span<const GlobalId> ids,
                                                   const NameDirectory* from, const NameDirectory* to,
                                                   core::ThreadTeam& team);

/// The names of `ids`, or without a directory their digits; empty for kNoVertex.
[[nodiscard]] PickedStrings words_of(const core::Communicator& comm, std::span<const GlobalId> ids,
                                     const NameDirectory* names, core::ThreadTeam& team);

/// A directory with the names of the ranks' `ids` and no others. `ids` become those that it gives them. No name moves to
/// another rank. Without `names`, nothing changes.
[[nodiscard]] std::shared_ptr<const NameDirectory> keep_names_of(const core::Communicator& comm,
                                                                 std::vector<GlobalId>& ids,
                                                                 std::shared_ptr<const NameDirectory> names,
                                                                 core::ThreadTeam& team);

} // namespace pregel::detail
