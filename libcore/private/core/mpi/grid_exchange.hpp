// An all-to-all of small blocks on many ranks, in two hops over a grid of about sqrt(P) rows and columns: a block goes
// along the sender's row to the receiver's column, and then along that column. A rank has 2 sqrt(P) peers instead of P,
// and every byte travels twice (Kale, Kumar, Varadarajan, "A framework for collective personalized communication", IPDPS
// 2003). It needs no communicator of its own, so it also serves where ranks may die.
#pragma once

#include <cstddef>
#include <span>

#include "core/mpi/communicator.hpp"

namespace core {

/// Whether the grid is faster than a message for each pair of ranks, if these have `block_bytes` on average. Local.
[[nodiscard]] bool grid_pays(const Communicator& comm, double block_bytes) noexcept;
/// For tests: sets from how many ranks on it may pay, equally on all ranks, and returns the number before. Local.
int set_least_grid_ranks(int ranks) noexcept;

/// Brings outgoing[p] to rank p, and fills incoming[p], which has the size of what p sends. Collective.
void exchange_over_grid(const Communicator& comm, std::span<const std::span<const std::byte>> outgoing,
                        std::span<const std::span<std::byte>> incoming);

} // namespace core
