// With few ranks, AVX-512 takes the arcs of one owner after the other out of a list, a vector at a time.
#include "arc_routing.hpp"

#include <algorithm>
#include <bit>

#ifdef __x86_64__
#include <immintrin.h>
#endif

namespace pregel {

#ifdef __x86_64__
namespace {

template <std::size_t kWords>
[[gnu::target("avx512f,bmi2,popcnt")]] std::size_t compress_owned(const std::uint32_t* words,
                                                                  std::span<const int> owners, int rank,
                                                                  std::uint32_t* selected) noexcept {
  constexpr std::size_t kLanes = 16, kItems = kLanes / kWords, kOwners = kLanes / kItems * kItems;
  constexpr unsigned kWordsOfItem = (1U << kWords) - 1, kFirstWords = ((1U << kItems * kWords) - 1) / kWordsOfItem;
  std::uint32_t* next = selected;
  for (std::size_t first = 0; first < owners.size(); first += kOwners) {
    const auto present = static_cast<__mmask16>((1U << std::min(kOwners, owners.size() - first)) - 1);
    const unsigned owned = _mm512_mask_cmpeq_epi32_mask(present, _mm512_maskz_loadu_epi32(present, &owners[first]),
                                                        _mm512_set1_epi32(rank));
    for (std::size_t i = 0; i < kOwners; i += kItems) {
      const auto mask = static_cast<__mmask16>(_pdep_u32(owned >> i, kFirstWords) * kWordsOfItem);
      const __m512i items = _mm512_maskz_loadu_epi32(mask, words + (first + i) * kWords);
      _mm512_storeu_si512(next, _mm512_maskz_compress_epi32(mask, items));
      next += std::popcount(mask);
    }
  }
  return static_cast<std::size_t>(next - selected) / kWords;
}

} // namespace

bool selects_by_vectors(int ranks) noexcept {
  constexpr int kMostRanks = 4;
  return ranks <= kMostRanks && __builtin_cpu_supports("avx512f");
}

template <std::size_t kWords>
std::size_t select_owned(const void* items, std::span<const int> owners, int rank, void* selected) noexcept {
  return compress_owned<kWords>(static_cast<const std::uint32_t*>(items), owners, rank,
                                static_cast<std::uint32_t*>(selected));
}
#else
bool selects_by_vectors(int) noexcept {
  return false;
}

template <std::size_t kWords>
std::size_t select_owned(const void*, std::span<const int>, int, void*) noexcept {
  return 0;
}
#endif

template std::size_t select_owned<2>(const void*, std::span<const int>, int, void*) noexcept;
template std::size_t select_owned<3>(const void*, std::span<const int>, int, void*) noexcept;
template std::size_t select_owned<4>(const void*, std::span<const int>, int, void*) noexcept;
template std::size_t select_owned<6>(const void*, std::span<const int>, int, void*) noexcept;

} // namespace pregel
