// Words without their zero bytes, in groups of eight and without a branch. A group begins with two bytes: one has a bit
// for each word that is not zero, the other says how many trailing bytes are zero in all of them, and how many bytes
// the longest has left in zigzag form. These bytes of each word that is not zero follow. Every instruction set
// writes the same bytes, so hosts need not agree.
#pragma once

#include <cstddef>
#include <cstdint>

namespace pregel {

/// Words and registers are written and read whole, so this many bytes must follow the packed ones.
inline constexpr std::size_t kPackingPadding = 16;

/// Packs `count` words of 4 or 8 bytes, and returns the end: at most two bytes more for each group. Local.
template <class Word>
std::byte* pack_words(const std::byte* words, std::size_t count, std::byte* packed);

/// The reverse. Local.
template <class Word>
void unpack_words(const std::byte* packed, std::size_t count, std::byte* words);

} // namespace pregel
