// Strings between ranks: lengths and bytes, packed. All functions are collective.
#pragma once

#include <cstddef>
#include <cstdint>
#include <numeric>
#include <span>
#include <vector>

#include "core/mpi/collectives.hpp"
#include "pregel/graph/detail/string_pack.hpp"
#include "pregel/graph/item_exchange.hpp"
#include "pregel/input/types.hpp"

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

/// For each of `ids`, what string_of(id) returns on the rank keeper_of(id).
template <class KeeperOf, class StringOf>
[[nodiscard]] PickedStrings fetch_strings(const core::Communicator& comm, std::span<const GlobalId> ids,
                                          core::ThreadTeam& team, const KeeperOf& keeper_of,
                                          const StringOf& string_of) {
  ItemExchange exchange(comm);
  Requests requests(exchange, ids.size(), [&](std::size_t i) { return keeper_of(ids[i]); });
  const std::span<const GlobalId> questions = requests.send([&](std::size_t i) { return ids[i]; });
  StringPack answers = StringPack::of(questions.size(), team, [&](std::size_t i) { return string_of(questions[i]); });
  return {exchange_strings(comm, std::move(answers), requests.arrivals()).strings,
          {requests.places().begin(), requests.places().end()}};
}

} // namespace pregel
