#include "group_packing.hpp"

#include <array>
#include <bit>
#include <cstring>
#include <type_traits>
#include <utility>

#ifdef __x86_64__
#include <immintrin.h>
#endif

#include "unaligned.hpp"

namespace pregel {
namespace {

static_assert(std::endian::native == std::endian::little, "a word's low bytes come first");

constexpr std::size_t kGroup = 8;

/// Returns the end of the group.
template <class Word>
[[gnu::always_inline]] inline std::byte* pack_group(const std::byte* words, std::size_t count, std::byte* out) {
  using Signed = std::make_signed_t<Word>;
  constexpr unsigned kBits = 8 * sizeof(Word);
  std::array<Word, kGroup> group{};
  std::memcpy(group.data(), words, count * sizeof(Word));
  Word any = Word{1} << (kBits - 1), longest = 0;
  for (const Word word : group) any |= word;
  const unsigned zeros = static_cast<unsigned>(std::countr_zero(any)) / 8;
  for (Word& word : group) {
    const Signed shortened = static_cast<Signed>(word) >> 8 * zeros;
    word = static_cast<Word>(shortened) << 1 ^ static_cast<Word>(shortened >> (kBits - 1));
    longest |= word;
  }
  const unsigned bytes = (static_cast<unsigned>(std::bit_width(longest)) + 7) / 8;
  std::byte* const head = std::exchange(out, out + 2);
  unsigned kept = 0;
  for (std::size_t i = 0; i < kGroup; ++i) {
    store(out, group[i]);
    const unsigned is_kept = group[i] != 0 ? 1 : 0;
    out += bytes * is_kept;
    kept |= is_kept << i;
  }
  head[0] = static_cast<std::byte>(kept);
  head[1] = static_cast<std::byte>(zeros << 4 | bytes);
  return out;
}

/// The reverse.
template <class Word>
[[gnu::always_inline]] inline const std::byte* unpack_group(const std::byte* in, std::size_t count, std::byte* words) {
  const auto kept = static_cast<unsigned>(in[0]), zeros = static_cast<unsigned>(in[1]) >> 4,
             bytes = static_cast<unsigned>(in[1]) & 15;
  const Word mask = (Word{1} << 4 * bytes << 4 * bytes) - 1; // no shift by a whole word
  in += 2;
  for (std::size_t i = 0; i < count; ++i) {
    const Word all_if_kept = Word{0} - (kept >> i & 1), zigzag = load<Word>(in) & mask & all_if_kept;
    store<Word>(words + i * sizeof(Word), (zigzag >> 1 ^ (Word{0} - (zigzag & 1))) << 8 * zeros);
    in += bytes & all_if_kept;
  }
  return in;
}

#ifdef __x86_64__

// The same code for whole groups of words of 8 bytes.

std::size_t ones(unsigned bits) {
  return static_cast<std::size_t>(std::popcount(bits));
}

// With AVX2 a group is two registers. A shuffle moves bytes within 16 only, so each pair of words is stored on its own.
#define SUPERSTEP_AVX2 [[gnu::target("avx2,bmi,bmi2,popcnt")]]

/// For each byte of four words, the byte of its pair that it is taken from; -1 for a zero.
struct alignas(32) Shuffle {
  std::array<std::int8_t, 32> source;
};
/// By the bytes that a word keeps, and the bits of the words that are kept.
using Shuffles = std::array<std::array<Shuffle, 16>, 9>;

constexpr Shuffles make_shuffles(bool packs) {
  Shuffles shuffles{};
  for (unsigned bytes = 0; bytes < shuffles.size(); ++bytes) {
    for (unsigned kept = 0; kept < shuffles[bytes].size(); ++kept) {
      auto& source = shuffles[bytes][kept].source;
      source.fill(-1);
      for (unsigned word = 0; word < 4; ++word) {
        if ((kept >> word & 1) == 0) continue;
        const bool follows_another = word % 2 == 1 && (kept >> (word - 1) & 1) != 0;
        for (unsigned b = 0; b < bytes; ++b) {
          const unsigned plain = word % 2 * 8 + b, packed = (follows_another ? bytes : 0) + b;
          source[word / 2 * 16 + (packs ? packed : plain)] = static_cast<std::int8_t>(packs ? plain : packed);
        }
      }
    }
  }
  return shuffles;
}
constexpr Shuffles kPack = make_shuffles(true), kUnpack = make_shuffles(false);

SUPERSTEP_AVX2 __m256i shuffled(__m256i words, const Shuffle& shuffle) {
  return _mm256_shuffle_epi8(words, _mm256_load_si256(reinterpret_cast<const __m256i*>(&shuffle)));
}

/// Bit b is set if byte b of any word is not zero.
SUPERSTEP_AVX2 unsigned bytes_in_use(__m256i words) {
  auto bits = ~static_cast<unsigned>(_mm256_movemask_epi8(_mm256_cmpeq_epi8(words, __m256i{})));
  for (const unsigned half : {16U, 8U}) bits |= bits >> half;
  return bits & 255;
}

/// A bit for each word that is not zero.
SUPERSTEP_AVX2 unsigned words_in_use(__m256i words) {
  return static_cast<unsigned>(_mm256_movemask_pd(__m256d(words != 0)));
}

/// Of the words without their trailing `zeros` bytes.
SUPERSTEP_AVX2 __m256i zigzag_form(__m256i words, unsigned zeros) {
  const auto sign = __m256i(words < 0);
  return _mm256_slli_epi64(_mm256_srl_epi64(words ^ sign, _mm_cvtsi32_si128(static_cast<int>(8 * zeros))), 1) - sign;
}

/// Writes the low `bytes` of those of four words that are `kept`, and returns the end.
SUPERSTEP_AVX2 std::byte* pack_four(__m256i zigzag, unsigned kept, unsigned bytes, std::byte* out) {
  const __m256i pairs = shuffled(zigzag, kPack[bytes][kept]);
  store(out, _mm256_castsi256_si128(pairs));
  store(out + bytes * ones(kept & 3), _mm256_extracti128_si256(pairs, 1));
  return out + bytes * ones(kept);
}

/// The reverse of both.
SUPERSTEP_AVX2 void unpack_four(const std::byte* in, unsigned kept, unsigned bytes, unsigned zeros, std::byte* words) {
  const __m256i pairs = _mm256_set_m128i(load<__m128i>(in + bytes * ones(kept & 3)), load<__m128i>(in));
  const __m256i zigzag = shuffled(pairs, kUnpack[bytes][kept]);
  _mm256_storeu_si256(
      reinterpret_cast<__m256i*>(words),
      _mm256_sll_epi64(_mm256_srli_epi64(zigzag, 1) ^ -(zigzag & 1), _mm_cvtsi32_si128(static_cast<int>(8 * zeros))));
}

SUPERSTEP_AVX2 std::byte* pack_avx2(const std::byte* words, std::size_t groups, std::byte* out) {
  for (const auto* four = reinterpret_cast<const __m256i*>(words); groups > 0; --groups, four += 2) {
    const __m256i front = _mm256_loadu_si256(four), back = _mm256_loadu_si256(four + 1);
    const auto zeros = static_cast<unsigned>(std::countr_zero(bytes_in_use(front | back) | 128));
    const __m256i front_zigzag = zigzag_form(front, zeros), back_zigzag = zigzag_form(back, zeros);
    const unsigned front_kept = words_in_use(front), back_kept = words_in_use(back);
    const unsigned bytes = std::bit_width(bytes_in_use(front_zigzag | back_zigzag));
    out[0] = static_cast<std::byte>(back_kept << 4 | front_kept);
    out[1] = static_cast<std::byte>(zeros << 4 | bytes);
    out = pack_four(front_zigzag, front_kept, bytes, out + 2);
    out = pack_four(back_zigzag, back_kept, bytes, out);
  }
  return out;
}

SUPERSTEP_AVX2 const std::byte* unpack_avx2(const std::byte* in, std::size_t groups, std::byte* words) {
  for (; groups > 0; --groups, words += 2 * sizeof(__m256i)) {
    const auto kept = static_cast<unsigned>(in[0]), zeros = static_cast<unsigned>(in[1]) >> 4,
               bytes = static_cast<unsigned>(in[1]) & 15;
    unpack_four(in + 2, kept & 15, bytes, zeros, words);
    unpack_four(in + 2 + bytes * ones(kept & 15), kept >> 4, bytes, zeros, words + sizeof(__m256i));
    in += 2 + bytes * ones(kept);
  }
  return in;
}

#undef SUPERSTEP_AVX2

// With AVX-512 a group is one register, and an instruction moves its bytes.
using Vector = std::int64_t __attribute__((vector_size(64)));
using UnsignedVector = std::uint64_t __attribute__((vector_size(64)));
#define SUPERSTEP_AVX512 [[gnu::target("avx512bw,avx512vbmi2,bmi,bmi2,popcnt")]]

/// Bit b is set if byte b of any word is not zero.
SUPERSTEP_AVX512 unsigned bytes_in_use(__m512i words) {
  std::uint64_t bits = _mm512_test_epi8_mask(words, words);
  for (const unsigned half : {32U, 16U, 8U}) bits |= bits >> half;
  return bits & 255;
}

/// A bit for each of the low `bytes` of the words that are `kept`.
SUPERSTEP_AVX512 std::uint64_t byte_mask(unsigned kept, unsigned bytes) {
  return _pdep_u64(kept, 0x0101'0101'0101'0101) * ((1U << bytes) - 1);
}

SUPERSTEP_AVX512 std::byte* pack_avx512(const std::byte* words, std::size_t groups, std::byte* out) {
  for (; groups > 0; --groups, words += sizeof(Vector)) {
    const __m512i group = _mm512_loadu_si512(words);
    const auto zeros = static_cast<unsigned>(std::countr_zero(bytes_in_use(group) | 128));
    const Vector shortened = Vector(group) >> 8 * zeros;
    const auto zigzag = __m512i(UnsignedVector(shortened) << 1 ^ UnsignedVector(shortened >> 63));
    const unsigned kept = _mm512_test_epi64_mask(group, group), bytes = std::bit_width(bytes_in_use(zigzag));
    const unsigned length = bytes * static_cast<unsigned>(std::popcount(kept));
    out[0] = static_cast<std::byte>(kept);
    out[1] = static_cast<std::byte>(zeros << 4 | bytes);
    _mm512_mask_storeu_epi8(out + 2, _bzhi_u64(~0ULL, length),
                            _mm512_maskz_compress_epi8(byte_mask(kept, bytes), zigzag));
    out += 2 + length;
  }
  return out;
}

SUPERSTEP_AVX512 const std::byte* unpack_avx512(const std::byte* in, std::size_t groups, std::byte* words) {
  for (; groups > 0; --groups, words += sizeof(Vector)) {
    const auto kept = static_cast<unsigned>(in[0]), zeros = static_cast<unsigned>(in[1]) >> 4,
               bytes = static_cast<unsigned>(in[1]) & 15;
    const auto zigzag = UnsignedVector(_mm512_maskz_expandloadu_epi8(byte_mask(kept, bytes), in + 2));
    _mm512_storeu_si512(words, __m512i((zigzag >> 1 ^ -(zigzag & 1)) << 8 * zeros));
    in += 2 + bytes * static_cast<unsigned>(std::popcount(kept));
  }
  return in;
}

#undef SUPERSTEP_AVX512
#endif

/// pack_group() for whole groups.
template <class Word>
std::byte* pack_groups(const std::byte* words, std::size_t groups, std::byte* out,
                       [[maybe_unused]] InstructionSet set) {
#ifdef __x86_64__
  if (sizeof(Word) == 8 && set == InstructionSet::avx512) return pack_avx512(words, groups, out);
  if (sizeof(Word) == 8 && set == InstructionSet::avx2) return pack_avx2(words, groups, out);
#endif
  for (; groups > 0; --groups, words += kGroup * sizeof(Word)) out = pack_group<Word>(words, kGroup, out);
  return out;
}

/// The reverse.
template <class Word>
const std::byte* unpack_groups(const std::byte* in, std::size_t groups, std::byte* words,
                               [[maybe_unused]] InstructionSet set) {
#ifdef __x86_64__
  if (sizeof(Word) == 8 && set == InstructionSet::avx512) return unpack_avx512(in, groups, words);
  if (sizeof(Word) == 8 && set == InstructionSet::avx2) return unpack_avx2(in, groups, words);
#endif
  for (; groups > 0; --groups, words += kGroup * sizeof(Word)) in = unpack_group<Word>(in, kGroup, words);
  return in;
}

} // namespace

InstructionSet widest_instruction_set() noexcept {
#ifdef __x86_64__
  if (__builtin_cpu_supports("avx512vbmi2")) return InstructionSet::avx512;
  if (__builtin_cpu_supports("avx2") && __builtin_cpu_supports("bmi2")) return InstructionSet::avx2;
#endif
  return InstructionSet::scalar;
}

template <class Word>
std::byte* pack_words(const std::byte* words, std::size_t count, std::byte* packed, InstructionSet set) {
  const std::size_t left = count % kGroup;
  packed = pack_groups<Word>(words, count / kGroup, packed, set);
  return left == 0 ? packed : pack_group<Word>(words + (count - left) * sizeof(Word), left, packed);
}

template <class Word>
void unpack_words(const std::byte* packed, std::size_t count, std::byte* words, InstructionSet set) {
  const std::size_t left = count % kGroup;
  packed = unpack_groups<Word>(packed, count / kGroup, words, set);
  if (left != 0) unpack_group<Word>(packed, left, words + (count - left) * sizeof(Word));
}

template std::byte* pack_words<std::uint32_t>(const std::byte*, std::size_t, std::byte*, InstructionSet);
template std::byte* pack_words<std::uint64_t>(const std::byte*, std::size_t, std::byte*, InstructionSet);
template void unpack_words<std::uint32_t>(const std::byte*, std::size_t, std::byte*, InstructionSet);
template void unpack_words<std::uint64_t>(const std::byte*, std::size_t, std::byte*, InstructionSet);

} // namespace pregel
