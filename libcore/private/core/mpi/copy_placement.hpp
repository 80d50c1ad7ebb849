// Which ranks keep the copies of a rank's state. Ranks die together with their node, so a copy belongs on another one.
//
// The owners form a ring, node after node. A copy goes as many places ahead as the fullest node has owners: that leaves
// the owner's node, and gives every owner equally many copies to hold. Where the ring is too short for that, the
// remaining copies go to the ranks of other nodes that hold the fewest, be they owners or not.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "core/mpi/communicator.hpp"

namespace core {

/// For each rank, the lowest rank of its node. Nodes are told apart by MPI_Get_processor_name, which unlike
/// Communicator::split_shared() makes no communicator while ranks may die. Collective.
[[nodiscard]] std::vector<int> nodes_of_ranks(const Communicator& comm);
/// How many of these are this rank's node. Collective.
[[nodiscard]] int ranks_on_this_node(const Communicator& comm);

/// For each of the ranks `owners`, the other ranks that hold its `copies`; fewer if there are not so many ranks.
/// `nodes` has a number for each rank, equal for those of one node. An owner and its holders are on as many different
/// nodes as possible. On a single node the holders are the next owners. Local.
[[nodiscard]] std::vector<std::vector<int>> place_copies(std::span<const int> nodes, std::span<const int> owners,
                                                         std::size_t copies);

} // namespace core
