// Steps 2 and 3 of the sample sort between ranks (numbering.hpp).
#pragma once

#include <algorithm>
#include <memory>
#include <numeric>
#include <span>
#include <vector>

#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "graph/keys/key_sort.hpp"
#include "id_collector.hpp"
#include "name_list.hpp"

namespace pregel {

/// Local.
template <class Key>
[[nodiscard]] std::vector<Key> keys_in(const detail::NameList& list) {
  std::vector<Key> keys(list.size());
  for (std::size_t i = 0; i < keys.size(); ++i) keys[i] = list.key_at<Key>(i);
  return keys;
}

/// This rank's keys on their way to the ranks of their intervals, and their positions there on the way back.
template <class Key>
class IntervalRequests {
 public:
  /// Interval i begins with splitter i-1. The ranks behind the last splitter get nothing. Collective.
  IntervalRequests(const core::Communicator& comm, KeySet<Key> keys, std::span<const Key> splitters, NameForm form,
                   core::ThreadTeam& team)
      : comm_(comm), team_(team), number_bound_(keys.number_bound) {
    if (comm.size() == 1) {
      arrived = core::agree(comm, [&] { return rank_keys(std::move(keys), team); });
      return;
    }
    detail::NameList sent = core::agree(comm, [&] { return grouped_by_rank(std::move(keys), splitters, form); });
    std::vector<std::size_t> counts(static_cast<std::size_t>(comm.size()));
    std::adjacent_difference(bounds_.begin() + 1, bounds_.end(), counts.begin());
    detail::NameDelivery delivery = exchange_names(comm, std::move(sent), counts);
    arrivals_ = std::move(delivery.counts);
    arrived = core::agree(comm, [&] { return rank_keys(keys_of(std::move(delivery.names)), team); });
  }

  /// Sends arrived.positions back. The ids of a rank begin at first_ids[rank]. Collective.
  [[nodiscard]] IdsOfNumbers ids(std::span<const std::uint64_t> first_ids) {
    const auto id_of = [](std::uint64_t first, std::uint32_t position) {
      return position == kNoNumber ? kNoVertex : GlobalId{first + position};
    };
    IdsOfNumbers ids(number_bound_);
    team_.for_blocks(ids.size(), kKeysOfAThread, [&](int, std::size_t begin, std::size_t end) {
      for (std::size_t n = begin; n < end; ++n)
        ids[n] = comm_.size() == 1 ? id_of(first_ids[0], arrived.positions[n]) : kNoVertex;
    });
    if (comm_.size() == 1) return ids;
    core::ExchangeCounts exchange;
    exchange.update(comm_, arrivals_);
    core::UntouchedVector<std::uint32_t> positions(exchange.receive_total);
    core::all_to_all_varying(comm_, arrived.positions.data(), positions.data(), exchange);
    team_.for_blocks(positions.size(), kKeysOfAThread, [&](int, std::size_t begin, std::size_t end) {
      auto rank = static_cast<std::size_t>(std::ranges::upper_bound(bounds_, begin) - bounds_.begin()) - 1;
      for (std::size_t i = begin; i < end; ++i) {
        while (i >= bounds_[rank + 1]) ++rank;
        ids[numbers_[i]] = id_of(first_ids[rank], positions[i]);
      }
    });
    return ids;
  }

  RankedKeys<Key> arrived;

 private:
  static constexpr std::size_t kKeysOfAThread = KeySet<Key>::kKeysOfAPiece;

  [[nodiscard]] detail::NameList grouped_by_rank(KeySet<Key> keys, std::span<const Key> splitters, NameForm form) {
    const GroupedKeys<Key> grouped = group_by_splitters(keys, splitters, team_);
    keys.owners.clear();
    bounds_ = grouped.bounds;
    numbers_.resize(keys.size);
    team_.for_blocks(keys.size, kKeysOfAThread, [&](int, std::size_t begin, std::size_t end) {
      for (std::size_t i = begin; i < end; ++i) numbers_[i] = grouped.keys[i].number;
    });
    const auto key_at = [&](std::size_t i) { return grouped.keys[i].key; };
    return detail::NameList::of(form, keys.size, key_at, team_);
  }

  [[nodiscard]] KeySet<Key> keys_of(detail::NameList names) const {
    if (names.size() >= kNoNumber) throw core::InputError("a rank has to sort 2^32 ids: use more ranks");
    const auto list = std::make_shared<const detail::NameList>(std::move(names));
    const auto key_at = [&](std::size_t i) { return list->key_at<Key>(i); };
    KeySet<Key> keys = numbered_keys<Key>(list->size(), key_at, team_);
    if (list->form == NameForm::text) keys.texts.push_back(list);
    return keys;
  }

  const core::Communicator& comm_;
  core::ThreadTeam& team_;
  std::size_t number_bound_;
  std::vector<std::size_t> bounds_;              // of the sent keys, by rank
  core::UntouchedVector<std::uint32_t> numbers_; // of the sent keys
  std::vector<std::size_t> arrivals_;            // from each rank
};

} // namespace pregel
