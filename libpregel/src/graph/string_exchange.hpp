// Strings between ranks: lengths and bytes, packed. All functions are collective.
#pragma once

#include <cstddef>
#include <cstdint>
#include <numeric>
#include <span>
#include <vector>

#include "core/mpi/collectives.hpp"
#include "pregel/graph/detail/string_pack.hpp"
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

/// Items in the order of the ranks that they go to. Local.
struct Routes {
  std::vector<std::size_t> counts; ///< by rank
  std::vector<std::size_t> items;  ///< in that order

  Routes(std::span<const int> rank_of_item, int ranks);
  /// For each item its position in `items`.
  [[nodiscard]] std::vector<std::size_t> places() const;
};

/// Sends counts[r] values to each rank r; `received` gets the counts that arrive.
template <class T>
[[nodiscard]] std::vector<T> exchange_values(const core::Communicator& comm, const std::vector<T>& values,
                                             std::span<const std::size_t> counts,
                                             std::vector<std::size_t>* received = nullptr) {
  core::ExchangeCounts exchange;
  exchange.update(comm, counts);
  std::vector<T> arrived(exchange.receive_total);
  core::all_to_all_varying(comm, values.data(), arrived.data(), exchange);
  if (received != nullptr) *received = exchange.receive_counts;
  return arrived;
}

/// For each of `ids`, what string_of(id) returns on the rank keeper_of(id).
template <class KeeperOf, class StringOf>
[[nodiscard]] PickedStrings fetch_strings(const core::Communicator& comm, std::span<const GlobalId> ids,
                                          core::ThreadTeam& team, const KeeperOf& keeper_of,
                                          const StringOf& string_of) {
  std::vector<int> keepers(ids.size());
  std::ranges::transform(ids, keepers.begin(), keeper_of);
  const Routes routes(keepers, comm.size());
  std::vector<GlobalId> questions(ids.size());
  std::ranges::transform(routes.items, questions.begin(), [&](std::size_t item) { return ids[item]; });
  std::vector<std::size_t> counts;
  questions = exchange_values(comm, questions, routes.counts, &counts);
  StringPack answers = StringPack::of(questions.size(), team, [&](std::size_t i) { return string_of(questions[i]); });
  return {exchange_strings(comm, std::move(answers), counts).strings, routes.places()};
}

} // namespace pregel
