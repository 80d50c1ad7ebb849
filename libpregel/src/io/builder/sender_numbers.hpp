// Numbers 0, 1, ... for the senders of one segment (add_segments.cpp), by a bitmap with a running count for each word.
// That stays in the cache where a table by slot would not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/detail/threads/huge_vector.hpp"
#include "pregel/detail/graph/input/types.hpp"

namespace pregel {

/// A sender's place in the bitmap: its slot, or what the caller takes instead.
using SenderBit = Slot;

/// Words are numbered in a given order, and the bits of a word in ascending order. Members are local.
class SenderNumbers {
 public:
  static constexpr std::uint32_t kWordBits = 32;

  /// Numbers the `bits`, which may repeat; `order` has each word once. Returns them by number, each once.
  [[nodiscard]] std::span<const SenderBit> assign(std::span<const SenderBit> bits,
                                                  std::span<const std::uint32_t> order);

  /// Writes the numbers of `bits` in their order.
  void look_up(std::span<const SenderBit> bits, std::uint32_t* numbers) const noexcept;

 private:
  struct Word {
    std::uint32_t bits;
    std::uint32_t before; ///< set bits of the words that come earlier in the order
  };

  std::vector<Word> words_;
  core::UntouchedVector<SenderBit> by_number_;
};

} // namespace pregel
