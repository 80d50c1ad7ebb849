// What a stored graph (pregel/detail/io/stored/stored_graph.hpp) records so that as many ranks with the same partition need
// not build it again: the order of each rank's slots, and the exchange plan. A rank then restores its part alone, or
// keeps the one that it has.
#pragma once

#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "pregel/detail/io/stored/stored_graph.hpp"

namespace pregel {

/// Adds to what save_graph() and describe_graph() have made, unless hubs are cut. Collective.
void add_layout(const DistributedGraph& graph, core::checkpoint::Part& part, nlohmann::json& description);

/// Whether add_layout() has added anything, and restore_layout() gives the ranks of `comm` what they want. Collective.
[[nodiscard]] bool layout_fits(const core::Communicator& comm, const nlohmann::json& description,
                               const GraphNeeds& needs, const Placement& placement);

/// Whether `graph` is the part of `rank` in a layout that fits. Local.
[[nodiscard]] bool is_stored_part(const DistributedGraph& graph, int rank, const nlohmann::json& description);

/// All of a stored graph but LoadedGraph::graph and its time. Collective.
[[nodiscard]] LoadedGraph described_graph(const core::Communicator& comm,
                                          const std::vector<core::checkpoint::Part>& parts,
                                          const nlohmann::json& description);

/// As rebuild_graph(), if the layout fits. `parts` has this rank's own. With `kept`, for which is_stored_part() holds,
/// only its names are needed. Collective.
[[nodiscard]] LoadedGraph restore_layout(const core::Communicator& comm,
                                         const std::vector<core::checkpoint::Part>& parts,
                                         const nlohmann::json& description, const GraphNeeds& needs,
                                         const Placement& placement, core::ThreadTeam& team, DistributedGraph* kept);

} // namespace pregel
