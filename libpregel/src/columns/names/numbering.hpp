// The ids of the keys that the ranks have, by a sample sort between ranks.
//
//   1. Splitters give each rank an interval of keys. Intervals ascend with the rank.
//   2. Each key travels to the rank of its interval, which sorts what arrives.
//   3. The position of each key in its interval travels back. With the keys of lower ranks, that is its id.
//
// Hubs do not unbalance it, as a rank sends each of its keys once. `Key` is one of keys.hpp. Functions are collective.
#pragma once

#include "graph/keys/keys.hpp"
#include "id_collector.hpp"
#include "pregel/graph/name_directory.hpp"

namespace pregel {

/// The directory of the keys of all ranks, which have that `form`.
template <class Key>
[[nodiscard]] NameDirectory number_keys(const core::Communicator& comm, KeySet<Key> keys, NameForm form,
                                        core::ThreadTeam& team, IdsOfNumbers& ids);

/// The same for keys on disk, in several passes (numbering_in_passes.cpp). All numbers are below `number_bound`. Keys of
/// another form become texts.
[[nodiscard]] NameDirectory number_spilled_keys(const core::Communicator& comm, SpilledKeys& keys,
                                                std::size_t number_bound, NameForm form, core::ThreadTeam& team,
                                                IdsOfNumbers& ids);

/// About what number_keys() allocates for so many keys, of which texts have so many `letters` together. Local.
[[nodiscard]] std::uint64_t bytes_to_number(std::uint64_t keys, std::uint64_t letters, NameForm form, int ranks);

/// The keys have the form of `known`.
template <class Key>
[[nodiscard]] IdsOfNumbers look_up_keys(const core::Communicator& comm, KeySet<Key> keys, const NameDirectory& known,
                                        core::ThreadTeam& team);

/// The first position from `from` on whose key is not below `key`, in an ascending list. Local.
template <class Key>
[[nodiscard]] std::size_t position_for(const detail::NameList& list, Key key, std::size_t from = 0) noexcept {
  std::size_t step = 1; // doubles, as the next of some ascending keys is near
  for (; from + step <= list.size() && list.key_at<Key>(from + step - 1) < key; step *= 2) from += step;
  for (std::size_t end = std::min(from + step - 1, list.size()); from < end;) {
    const std::size_t middle = from + (end - from) / 2;
    if (list.key_at<Key>(middle) < key)
      from = middle + 1;
    else
      end = middle;
  }
  return from;
}

} // namespace pregel
