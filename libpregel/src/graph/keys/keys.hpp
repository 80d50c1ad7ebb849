// The three kinds of key that ids are hashed and sorted as. Each orders as the ids do that it stands for.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "core/random.hpp"

namespace pregel {

// With an alignment of four bytes, a key and its number need no padding.
#pragma pack(push, 4)
/// An integer of 64 bits.
struct WordKey {
  std::uint64_t value;
};
/// One of 128 bits, such as a UUID.
struct WideKey {
  std::uint64_t high, low;
};
/// Borrowed text.
struct TextKey {
  const char* data;
  std::uint32_t size;
  std::uint32_t hash; ///< set in a KeyTable, and no part of the key

  [[nodiscard]] static TextKey of(std::string_view text) noexcept {
    return {text.data(), static_cast<std::uint32_t>(text.size()), 0};
  }
  [[nodiscard]] std::string_view text() const noexcept { return {data, size}; }
};
#pragma pack(pop)

[[nodiscard]] inline bool operator==(WordKey a, WordKey b) noexcept {
  return a.value == b.value;
}
[[nodiscard]] inline bool operator<(WordKey a, WordKey b) noexcept {
  return a.value < b.value;
}
[[nodiscard]] inline bool operator==(WideKey a, WideKey b) noexcept {
  return ((a.high ^ b.high) | (a.low ^ b.low)) == 0;
}
[[nodiscard]] inline bool operator<(WideKey a, WideKey b) noexcept {
  return (core::Uint128{a.high} << 64U | a.low) < (core::Uint128{b.high} << 64U | b.low);
}
[[nodiscard]] inline bool operator==(TextKey a, TextKey b) noexcept {
  return a.text() == b.text();
}
[[nodiscard]] inline bool operator<(TextKey a, TextKey b) noexcept {
  return a.text() < b.text();
}

[[nodiscard]] inline std::uint32_t hash_of(WordKey key) noexcept {
  return static_cast<std::uint32_t>(core::mix64(key.value) >> 32U);
}
[[nodiscard]] inline std::uint32_t hash_of(WideKey key) noexcept {
  return hash_of(WordKey{core::mix64(key.high) + key.low});
}
[[nodiscard]] inline std::uint32_t hash_of(TextKey key) noexcept {
  constexpr std::uint64_t kFirstSalt = 0x9e3779b97f4a7c15U, kSecondSalt = 0xbf58476d1ce4e5b9U;
  constexpr std::size_t kWord = sizeof(std::uint64_t);
  std::uint64_t hash = key.size;
  if (key.size < kWord) {
    for (const char c : key.text()) hash = hash << 8U | static_cast<unsigned char>(c);
    return hash_of(WordKey{hash});
  }
  const auto add_words_at = [&](std::size_t first, std::size_t second) {
    std::uint64_t a = 0, b = 0;
    std::memcpy(&a, key.data + first, kWord);
    std::memcpy(&b, key.data + second, kWord);
    const core::Uint128 product = core::Uint128{a ^ kFirstSalt} * (b ^ hash ^ kSecondSalt);
    hash = static_cast<std::uint64_t>(product ^ product >> 64U);
  };
  for (std::size_t position = 0; position + 2 * kWord < key.size; position += 2 * kWord)
    add_words_at(position, position + kWord);
  add_words_at(key.size - std::min<std::size_t>(key.size, 2 * kWord), key.size - kWord);
  return hash_of(WordKey{hash});
}

/// Stands for no number, and for no position in a list.
inline constexpr std::uint32_t kNoNumber = ~std::uint32_t{0};

template <class Key>
struct NumberedKey {
  Key key;
  std::uint32_t number;
};

/// Keys in any order, each with a number of its own. A key may repeat. Copies share the memory.
template <class Key>
struct KeySet {
  static constexpr std::size_t kKeysOfAPiece = std::size_t{1} << 14;

  std::vector<std::span<const NumberedKey<Key>>> pieces;
  std::size_t size = 0;
  std::size_t number_bound = 0;                    ///< all numbers are below it
  std::vector<std::shared_ptr<const void>> owners; ///< of the pieces
  std::vector<std::shared_ptr<const void>> texts;  ///< the owners of what TextKeys point to

  void add(std::span<const NumberedKey<Key>> keys, std::shared_ptr<const void> owner) {
    for (std::size_t first = 0; first < keys.size(); first += kKeysOfAPiece)
      pieces.push_back(keys.subspan(first, std::min(kKeysOfAPiece, keys.size() - first)));
    size += keys.size();
    owners.push_back(std::move(owner));
  }
};

} // namespace pregel
