// A list of names in one form, and how it travels between ranks.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "core/mpi/communicator.hpp"
#include "core/threads/thread_team.hpp"
#include "graph/keys/keys.hpp"
#include "name_form.hpp"
#include "pregel/detail/graph/string_pack.hpp"

namespace pregel::detail {

/// Only the array that belongs to the form has elements. Members are local.
struct NameList {
  NameForm form = NameForm::text;
  StringPack texts{};
  core::UntouchedVector<WordKey> words{};
  core::UntouchedVector<WideKey> wide_words{};

  /// The keys key_at(0 .. count-1), which is called on any thread.
  template <class KeyAt>
  [[nodiscard]] static NameList of(NameForm form, std::size_t count, const KeyAt& key_at, core::ThreadTeam& team) {
    using Key = std::decay_t<decltype(key_at(std::size_t{0}))>;
    NameList list{.form = form};
    if constexpr (std::same_as<Key, TextKey>) {
      list.texts = StringPack::of(count, team, [&](std::size_t i) { return key_at(i).text(); });
    } else {
      core::UntouchedVector<Key>& keys = list.array_of(Key{});
      keys.resize(count);
      team.for_blocks(count, KeySet<Key>::kKeysOfAPiece, [&](int, std::size_t begin, std::size_t end) {
        for (std::size_t i = begin; i < end; ++i) keys[i] = key_at(i);
      });
    }
    return list;
  }
  /// The same for an array of keys.
  template <class Key>
  [[nodiscard]] static NameList of(NameForm form, core::UntouchedVector<Key> keys, core::ThreadTeam& team) {
    if constexpr (std::same_as<Key, TextKey>) {
      return of(
          form, keys.size(), [&](std::size_t i) { return keys[i]; }, team);
    } else {
      NameList list{.form = form};
      list.array_of(Key{}) = std::move(keys);
      return list;
    }
  }

  [[nodiscard]] std::size_t size() const noexcept { return texts.size() + words.size() + wide_words.size(); }
  /// Of all arrays.
  [[nodiscard]] std::size_t bytes() const noexcept {
    return texts.bytes.size() + texts.size() * sizeof(std::uint64_t) + words.size() * sizeof(WordKey) +
           wide_words.size() * sizeof(WideKey);
  }
  /// The names so far do not change any more, and may move to disk.
  void finish() const;
  /// `Key` must be that of the form.
  template <class Key>
  [[nodiscard]] Key key_at(std::size_t i) const noexcept {
    if constexpr (std::same_as<Key, TextKey>)
      return TextKey::of(texts[i]);
    else if constexpr (std::same_as<Key, WordKey>)
      return words[i];
    else
      return wide_words[i];
  }
  /// It may lie in `buffer`.
  [[nodiscard]] std::string_view name_at(std::size_t i, NameBuffer& buffer) const noexcept {
    return with_key_of(form, [&]<class Key>(Key) { return name_of(key_at<Key>(i), form, buffer); });
  }
  /// Appends the names at some positions; an empty one for kNoNumber.
  void copy_names(std::span<const std::uint32_t> positions, StringPack& names) const;
  /// The same as a new pack, on all threads.
  [[nodiscard]] StringPack names_at(std::span<const std::uint32_t> positions, core::ThreadTeam& team) const;
  /// Of all positions.
  [[nodiscard]] StringPack all_names(core::ThreadTeam& team) const;

 private:
  [[nodiscard]] core::UntouchedVector<WordKey>& array_of(WordKey /*kind*/) noexcept { return words; }
  [[nodiscard]] core::UntouchedVector<WideKey>& array_of(WideKey /*kind*/) noexcept { return wide_words; }
};

struct NameDelivery {
  NameList names;                  ///< by sender in rank order, each sender's in its order
  std::vector<std::size_t> counts; ///< from each sender
};
/// Sends the first counts[0] names to rank 0, and so on. All ranks have the same form. Collective.
[[nodiscard]] NameDelivery exchange_names(const core::Communicator& comm, NameList names,
                                          std::span<const std::size_t> counts);
/// The names of all ranks, in rank order, on every rank. Collective.
[[nodiscard]] NameList gather_names(const core::Communicator& comm, const NameList& mine);

} // namespace pregel::detail
