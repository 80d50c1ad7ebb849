// An all-to-all whose receivers do not know who sends to them, at the cost of one all-reduce if the blocks are small.
//
// That first step, the announcement, tells each rank the sizes of its blocks, and brings the small ones along. It also
// carries failures, votes, and the totals by which all ranks choose the same transport for the large blocks: a message for
// each, MPI_Alltoallv where most pairs have one, and two hops (grid_exchange.hpp) where ranks have very many.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "core/detail/function_ref.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"

namespace core::detail {

/// Up to so many small messages from a rank take less time than their counts and two hops would.
inline constexpr std::size_t kMostDirectPeers = 64;

/// Numbers that are reduced along with an exchange.
struct Votes {
  std::uint64_t least = ~std::uint64_t{0}; ///< becomes the smallest of the ranks' values
  std::uint64_t sum = 0;                   ///< becomes their sum
};

/// Sends the blocks that counts.set_blocks() has described, and sets the rest of `counts`. make_room(items) returns the
/// place for what arrives. Returns the reduced votes. Collective.
Votes exchange_sparse(const Communicator& comm, const std::byte* items, std::size_t item_bytes, ExchangeCounts& counts,
                      FunctionRef<std::byte*(std::size_t)> make_room, Votes votes = {});

/// agree_on_failure() in the form of an announcement. A rank with a failure may call it while the others call
/// exchange_sparse(), which then throws too. Collective.
void agree_by_announcement(const Communicator& comm, const std::optional<LocalFailure>& failure);

/// exchange_sparse() without blocks. Collective.
Votes vote(const Communicator& comm, Votes votes);
/// Whether blocks with so many `bytes` on all ranks together are likely to need no further message. Local.
[[nodiscard]] bool travels_with_announcement(const Communicator& comm, std::size_t bytes);

/// all_to_all_varying() by a message for each block that is not empty. It waits for this rank's peers only. Collective.
void exchange_directly(const Communicator& comm, const std::byte* items, std::size_t item_bytes,
                       const ExchangeCounts& counts, std::byte* received);

/// The faster of all_to_all_varying() and exchange_directly(), as far as counts.grand_total tells. Collective.
void exchange_counted(const Communicator& comm, const std::byte* items, std::size_t item_bytes,
                      const ExchangeCounts& counts, std::byte* received);

} // namespace core::detail
