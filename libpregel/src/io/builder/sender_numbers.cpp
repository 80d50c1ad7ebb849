#include "sender_numbers.hpp"

#include <bit>

#include "core/avx2_dispatch.hpp"
#include "core/detail/threads/batches.hpp"

namespace pregel {
namespace {

constexpr std::size_t kSlack = 4; ///< elements that assign() may write behind its results

/// The processor's own prefetching ends at each page.
void prefetch_next_page(const SenderBit* place) {
  __builtin_prefetch(reinterpret_cast<const char*>(place) + 4096, 0, 2);
}

} // namespace

std::span<const SenderBit> SenderNumbers::assign(std::span<const SenderBit> bits,
                                                 std::span<const std::uint32_t> order) {
  words_.assign(order.size(), {});
  Word* const words = words_.data();
  const auto read = [=](std::size_t i) {
    if (i % core::kBatch == 0) prefetch_next_page(&bits[i]);
    return index(bits[i]);
  };
  core::in_batches(0, bits.size(), read,
                   [=](std::size_t, std::uint32_t bit) { words[bit / kWordBits].bits |= 1U << bit % kWordBits; });
  by_number_.resize(order.size() * kWordBits + kSlack);
  SenderBit* const by_number = by_number_.data();
  std::uint32_t count = 0;
  for (const std::uint32_t word : order) {
    std::uint32_t left = words[word].bits;
    SenderBit* next = by_number + count;
    words[word].before = count;
    count += static_cast<unsigned>(std::popcount(left));
    do { // up to four too many, so that the end of the loop can be predicted
#pragma GCC unroll 4
      for (int i = 0; i < 4; ++i, left &= left - 1)
        *next++ = SenderBit{word * kWordBits + static_cast<unsigned>(std::countr_zero(left))};
    } while (left != 0);
  }
  return {by_number, count};
}

// The gain of the second copy is the instruction popcnt, for which baseline x86-64 calls a function.
void SenderNumbers::look_up(std::span<const SenderBit> bits, std::uint32_t* numbers) const noexcept {
  core::dispatch([bits, numbers, words = words_.data()] {
#pragma GCC unroll 4
    for (std::size_t i = 0; i < bits.size(); ++i) {
      std::uint32_t bit = index(bits[i]);
      asm("" : "+r"(bit)); // prevents gather instructions, which are slower than plain loads
      const Word word = words[bit / kWordBits];
      numbers[i] = word.before + static_cast<unsigned>(std::popcount(word.bits & ((1U << bit % kWordBits) - 1)));
    }
  });
}

} // namespace pregel
