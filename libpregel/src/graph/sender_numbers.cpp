#include "sender_numbers.hpp"

#include <algorithm>
#include <array>
#include <bit>

#ifdef __x86_64__
#include <immintrin.h>
#endif

#include "core/threads/batches.hpp"

namespace pregel {
namespace {

[[maybe_unused]] constexpr std::size_t kBitsInVector = 16;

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

#ifdef __x86_64__
// Words are fetched by plain loads: with gather instructions all this took 1.8 times as long (Ice Lake).
[[gnu::target("avx512f,avx512vpopcntdq,popcnt")]] std::size_t SenderNumbers::split_by_vectors(
    std::span<const SenderBit> bits, std::uint32_t limit, std::uint16_t* low, std::uint32_t* high) const noexcept {
  const __m512i even = _mm512_set_epi32(30, 28, 26, 24, 22, 20, 18, 16, 14, 12, 10, 8, 6, 4, 2, 0),
                odd = _mm512_add_epi32(even, _mm512_set1_epi32(1));
  const std::uint16_t* const first_low = low;
  alignas(64) std::array<Word, 256> found;
  for (std::size_t count = 0; !bits.empty(); bits = bits.subspan(count)) {
    count = std::min(found.size(), bits.size());
    const Word* const words = words_.data();
#pragma GCC unroll 8
    for (std::size_t i = 0; i < count; ++i) {
      std::uint32_t word = index(bits[i]) / kWordBits;
      asm("" : "+r"(word)); // keeps the compiler from gathering
      found[i] = words[word];
    }
    for (std::size_t i = 0; i < count; i += kBitsInVector) {
      prefetch_next_page(&bits[i]);
      const auto all = static_cast<__mmask16>((1U << std::min(kBitsInVector, count - i)) - 1);
      const __m512i front = _mm512_loadu_si512(&found[i]), back = _mm512_loadu_si512(&found[i + kBitsInVector / 2]);
      const __m512i place = _mm512_and_si512(_mm512_maskz_loadu_epi32(all, &bits[i]), _mm512_set1_epi32(kWordBits - 1));
      const __m512i below = _mm512_maskz_sllv_epi32(all, _mm512_permutex2var_epi32(front, even, back),
                                                    _mm512_sub_epi32(_mm512_set1_epi32(kWordBits), place));
      const __m512i number = _mm512_add_epi32(_mm512_permutex2var_epi32(front, odd, back), _mm512_popcnt_epi32(below));
      const __mmask16 is_low = _mm512_mask_cmplt_epu32_mask(all, number, _mm512_set1_epi32(static_cast<int>(limit)));
      const auto is_high = static_cast<__mmask16>(all ^ is_low);
      _mm256_storeu_si256(reinterpret_cast<__m256i*>(low),
                          _mm512_maskz_cvtepi32_epi16(0xffff, _mm512_maskz_compress_epi32(is_low, number)));
      _mm512_storeu_si512(high, _mm512_maskz_compress_epi32(is_high, number));
      low += std::popcount(is_low);
      high += std::popcount(is_high);
    }
  }
  return static_cast<std::size_t>(low - first_low);
}
#endif

std::size_t SenderNumbers::split(std::span<const SenderBit> bits, [[maybe_unused]] std::uint32_t limit,
                                 [[maybe_unused]] std::uint16_t* low, std::uint32_t* high) const noexcept {
#ifdef __x86_64__
  if (bits.size() >= kBitsInVector && __builtin_cpu_supports("avx512vpopcntdq"))
    return split_by_vectors(bits, limit, low, high);
#endif
  const Word* const words = words_.data();
#pragma GCC unroll 4
  for (std::size_t i = 0; i < bits.size(); ++i) {
    std::uint32_t bit = index(bits[i]);
    asm("" : "+r"(bit)); // as above
    const Word word = words[bit / kWordBits];
    high[i] = word.before + static_cast<unsigned>(std::popcount(word.bits & ((1U << bit % kWordBits) - 1)));
  }
  return 0;
}

} // namespace pregel
