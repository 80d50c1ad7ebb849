// A sample sort of keys, on all threads of a rank. `Key` is one of keys.hpp. All functions are local.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "core/detail/threads/huge_vector.hpp"
#include "core/threads/thread_team.hpp"
#include "keys.hpp"

namespace pregel {

/// key_at(i) with the number i, for each i below `count`. It is called on any thread.
template <class Key, class KeyAt>
[[nodiscard]] KeySet<Key> numbered_keys(std::size_t count, const KeyAt& key_at, core::ThreadTeam& team) {
  const auto keys = std::make_shared<core::UntouchedVector<NumberedKey<Key>>>(count);
  team.for_blocks(count, KeySet<Key>::kKeysOfAPiece, [&](int, std::size_t begin, std::size_t end) {
    for (std::size_t i = begin; i < end; ++i) (*keys)[i] = {key_at(i), static_cast<std::uint32_t>(i)};
  });
  KeySet<Key> set;
  set.add(*keys, keys);
  set.number_bound = count;
  return set;
}

/// One key at random from each `distance` keys.
template <class Key>
[[nodiscard]] std::vector<Key> sample_of(const KeySet<Key>& keys, std::size_t distance, std::uint64_t seed);

/// The keys that divide a sample into so many equal parts, ascending; none for an empty sample.
template <class Key>
[[nodiscard]] std::vector<Key> splitters_of(std::vector<Key> sample, std::size_t parts);

template <class Key>
struct GroupedKeys {
  core::UntouchedVector<NumberedKey<Key>> keys;
  std::vector<std::size_t> bounds; ///< where each group begins, and the end
};
/// Group g gets the keys that have reached g of the ascending `splitters`.
template <class Key>
[[nodiscard]] GroupedKeys<Key> group_by_splitters(const KeySet<Key>& keys, std::span<const Key> splitters,
                                                  core::ThreadTeam& team);

template <class Key>
struct RankedKeys {
  core::UntouchedVector<Key> keys;                ///< ascending, each once
  core::UntouchedVector<std::uint32_t> positions; ///< by number: where its key is; kNoNumber for an unused one
  std::vector<std::shared_ptr<const void>> texts; ///< as in a KeySet
};
/// Frees the set as soon as it can.
template <class Key>
[[nodiscard]] RankedKeys<Key> rank_keys(KeySet<Key> keys, core::ThreadTeam& team);

/// `count` times kNoNumber.
[[nodiscard]] core::UntouchedVector<std::uint32_t> no_numbers(std::size_t count, core::ThreadTeam& team);

} // namespace pregel
