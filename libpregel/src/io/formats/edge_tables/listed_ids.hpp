// Whether the ends of edges are among some other ids, on any rank. Functions are collective, and work on all threads.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "core/mpi/communicator.hpp"
#include "core/threads/thread_team.hpp"
#include "pregel/detail/graph/input/edge_blocks.hpp"

namespace pregel {

/// The endpoints of this rank's edges that no rank's `vertices` list, ascending.
[[nodiscard]] std::vector<std::uint64_t> unlisted_endpoints(const core::Communicator& comm,
                                                            std::span<const GlobalId> vertices, const EdgeBlocks& edges,
                                                            core::ThreadTeam& team);

/// Whether some id is the source of one edge and the target of one.
[[nodiscard]] bool ends_overlap(const core::Communicator& comm, const EdgeBlocks& edges, core::ThreadTeam& team);

} // namespace pregel
