// Numbers 0, 1, ... for the senders of one segment (arc_segments.cpp), by a bitmap with a running count for each word.
// That stays in the cache where a table by slot would not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/threads/huge_vector.hpp"
#include "pregel/input/types.hpp"

namespace pregel {

/// A sender's place in the bitmap: its slot, or what the caller takes instead.
using SenderBit = Slot;

/// Words are numbered in a given order, and the bits of a word in ascending order. Members are local.
class SenderNumbers {
 public:
  static constexpr std::uint32_t kWordBits = 32;
  /// Elements that split() may write behind its results.
  static constexpr std::size_t kSlack = 16;

  /// Numbers the `bits`, which may repeat; `order` has each word once. Returns them by number, each once.
  [[nodiscard]] std::span<const SenderBit> assign(std::span<const SenderBit> bits,
                                                  std::span<const std::uint32_t> order);

  /// Writes the numbers of `bits` in their order: those below `limit`, which is at most 2^16, to `low`, and the others
  /// to `high`. Where that does not pay (few bits, no AVX-512), all go to `high`. Returns how many went to `low`.
  std::size_t split(std::span<const SenderBit> bits, std::uint32_t limit, std::uint16_t* low,
                    std::uint32_t* high) const noexcept;

 private:
  struct Word {
    std::uint32_t bits;
    std::uint32_t before; ///< set bits of the words that come earlier in the order
  };

  std::size_t split_by_vectors(std::span<const SenderBit> bits, std::uint32_t limit, std::uint16_t* low,
                               std::uint32_t* high) const noexcept;

  std::vector<Word> words_;
  core::UntouchedVector<SenderBit> by_number_;
};

} // namespace pregel
