// Strings between ranks: lengths and bytes, packed. All functions are collective.
#pragma once

#include <cstddef>
#include <cstdint>
#include <numeric>
#include <span>
#include <vector>

#include "core/mpi/collectives.hpp"
#include "pregel/detail/graph/input/types.hpp"
#include "pregel/detail/graph/string_pack.hpp"
#include "pregel/graph/item_exchange.hpp"

namespace pregel {

using detail::PickedStrings, detail::StringPack;

/// What exchange_strings() brings.
struct StringDelivery {
  StringPack strings;              ///< by sender in rank order, each sender's in its order
  std::vector<std::size_t> counts; ///< from each sender
};

/// Sends the first counts[0] strings to rank 0, the next counts[1] to rank 1, and so on.
[[nodiscard]] StringDelivery exchange_strings(const core::Communicator& comm, StringPack send,
                                              std::span<const std::size_t> counts);

/// The strings of all ranks, in rank order, on every rank.
[[nodiscard]] StringPack gather_strings(const core::Communicator& comm, const StringPack& mine);

/// string_at(i) for each request, in the order of their ranks. Local.
template <class StringAt>
[[nodiscard]] StringPack strings_by_rank(const Requests& requests, core::ThreadTeam& team, const StringAt& string_at) {
  const std::vector<std::uint32_t> order = requests.order();
  return StringPack::of(order.size(), team, [&](std::size_t place) { return string_at(order[place]); });
}

} // namespace pregel
