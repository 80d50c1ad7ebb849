// All ends of fields in a vector of bytes are found at once, so that no field waits for the one before it. Each field
// is then moved to the end of a word of 8 bytes, as if it were written with leading zeros, and neighbouring digits,
// pairs and quadruples are joined by multiplications.
#include "pregel/text/plain_lines.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>

#include "pregel/text/fields.hpp"

#ifdef __x86_64__
#include <immintrin.h>
#endif

namespace pregel {

#ifdef __x86_64__
namespace {

/// Reads the line at `p` with SSE2. Returns the next one, or null if it is not plain.
template <std::size_t kColumns>
const char* parse_line(const char* p, std::uint64_t* numbers) noexcept {
  const auto digits_at = [](const char* bytes) { // a bit for each of 16 bytes
    const __m128i moved =
        _mm_add_epi8(_mm_loadu_si128(reinterpret_cast<const __m128i*>(bytes)), _mm_set1_epi8(128 - '0'));
    return static_cast<std::uint64_t>(_mm_movemask_epi8(_mm_cmplt_epi8(moved, _mm_set1_epi8(-128 + 10))));
  };
  std::uint64_t ends = ~(digits_at(p) | digits_at(p + 16) << 16);
  unsigned begin = 0;
  std::array<std::uint64_t, kColumns> words;
#pragma GCC unroll 3
  for (std::size_t i = 0; i < kColumns; ++i, ends &= ends - 1) {
    const auto end = static_cast<unsigned>(std::countr_zero(ends));
    if (end - begin - 1 >= 8) return nullptr;
    if (p[end] != (i + 1 < kColumns ? ' ' : '\n')) [[unlikely]] {
      if (i + 1 == kColumns || p[end] != '\t') return nullptr;
    }
    std::memcpy(&words[i], p + begin, sizeof words[i]);
    words[i] <<= 8 * (8 - (end - begin));
    begin = end + 1;
  }
  // value_of_digits() for the first two at once.
  __m128i two = _mm_set_epi64x(static_cast<std::int64_t>(words[1]), static_cast<std::int64_t>(words[0]));
  two = _mm_srli_epi16(_mm_mullo_epi16(_mm_and_si128(two, _mm_set1_epi8(0x0f)), _mm_set1_epi16(10 << 8 | 1)), 8);
  two = _mm_madd_epi16(two, _mm_set1_epi32(1 << 16 | 100));
  two = _mm_madd_epi16(_mm_packs_epi32(two, two), _mm_set1_epi32(1 << 16 | 10000));
  _mm_storeu_si128(reinterpret_cast<__m128i*>(numbers), _mm_unpacklo_epi32(two, _mm_setzero_si128()));
  if constexpr (kColumns == 3) numbers[2] = detail::value_of_digits(words[2], 8);
  return p + begin;
}

constexpr std::size_t kVectorBytes = 64, kVectorWords = 8;
using VectorBytes = std::array<char, kVectorBytes>;

/// A vector whose byte i is byte_at(i).
template <class ByteAt>
consteval VectorBytes bytes_of(ByteAt byte_at) {
  VectorBytes bytes{};
  for (std::size_t i = 0; i < kVectorBytes; ++i) bytes[i] = static_cast<char>(byte_at(i));
  return bytes;
}

/// What follows each field.
template <std::size_t kColumns, char kBlank>
constexpr VectorBytes kSeparators = bytes_of([](std::size_t i) { return (i + 1) % kColumns == 0 ? '\n' : kBlank; });
constexpr VectorBytes kPlaces = bytes_of([](std::size_t i) { return i; });
constexpr VectorBytes kWordOfByte = bytes_of([](std::size_t i) { return i / 8; });
constexpr VectorBytes kBytesToWordEnd = bytes_of([](std::size_t i) { return 8 - i % 8; });

/// Reads the lines at `p` that end within 64 bytes and 8 fields with AVX-512, and moves `p` behind them. Writes 8
/// numbers, and returns how many of them it has read: none unless all these lines are plain.
template <std::size_t kColumns>
[[gnu::target("avx512bw,avx512vbmi,avx512vbmi2,bmi,bmi2,popcnt")]] std::size_t parse_vector(
    const char*& p, std::uint64_t* numbers) noexcept {
  const __m512i bytes = _mm512_loadu_si512(p), digits = _mm512_sub_epi8(bytes, _mm512_set1_epi8('0'));
  const std::uint64_t others = _mm512_cmpgt_epu8_mask(digits, _mm512_set1_epi8(9));
  const std::size_t fields =
      std::min(static_cast<std::size_t>(std::popcount(others)), kVectorWords) / kColumns * kColumns;
  if (fields == 0) return 0;

  const __m512i separators = _mm512_maskz_compress_epi8(others, bytes);
  const std::uint64_t separated = _mm512_cmpeq_epi8_mask(separators, _mm512_loadu_si512(&kSeparators<kColumns, ' '>)) |
                                  _mm512_cmpeq_epi8_mask(separators, _mm512_loadu_si512(&kSeparators<kColumns, '\t'>));
  // Each byte of word i has the place of the separator behind field i, and of the one before it.
  const __m512i ends = _mm512_maskz_permutexvar_epi8(~0ULL, _mm512_loadu_si512(&kWordOfByte),
                                                     _mm512_maskz_compress_epi8(others, _mm512_loadu_si512(&kPlaces)));
  const __m512i before = _mm512_maskz_alignr_epi64(0xff, ends, _mm512_set1_epi8(-1), 7);
  const __m512i further_digits = _mm512_sub_epi8(_mm512_sub_epi8(ends, before), _mm512_set1_epi8(2));
  const std::uint64_t fit = _mm512_cmplt_epu8_mask(further_digits, _mm512_set1_epi8(8));
  if (_tzcnt_u64(~separated) < fields || _tzcnt_u64(~fit) < 8 * fields) return 0;

  const __m512i places = _mm512_sub_epi8(ends, _mm512_loadu_si512(&kBytesToWordEnd));
  __m512i words = _mm512_maskz_permutexvar_epi8(_mm512_cmpgt_epi8_mask(places, before), places, digits);
  words = _mm512_maddubs_epi16(words, _mm512_set1_epi16(1 << 8 | 10));
  words = _mm512_madd_epi16(words, _mm512_set1_epi32(1 << 16 | 100));
  _mm512_storeu_si512(numbers, _mm512_add_epi64(_mm512_maskz_mul_epu32(0xff, words, _mm512_set1_epi64(10000)),
                                                _mm512_maskz_srli_epi64(0xff, words, 32)));
  p += _tzcnt_u64(_pdep_u64(std::uint64_t{1} << (fields - 1), others)) + 1;
  return fields;
}

/// parse_vector() as long as it can. Returns how many numbers it has read.
template <std::size_t kColumns>
[[gnu::target("avx512bw,avx512vbmi,avx512vbmi2,bmi,bmi2,popcnt")]] std::size_t parse_vectors(
    std::string_view& lines, std::span<std::uint64_t> numbers) noexcept {
  const char *p = lines.data(), *const end = p + lines.size();
  std::size_t count = 0;
  while (static_cast<std::size_t>(end - p) >= kVectorBytes && count + kVectorWords <= numbers.size()) {
    const std::size_t fields = parse_vector<kColumns>(p, numbers.data() + count);
    if (fields == 0) break;
    count += fields;
  }
  lines = {p, end};
  return count;
}

} // namespace

template <std::size_t kColumns>
std::size_t take_plain_lines(std::string_view& lines, std::span<std::uint64_t> numbers) noexcept {
  std::size_t count = __builtin_cpu_supports("avx512vbmi2") ? parse_vectors<kColumns>(lines, numbers) : 0;
  const char *p = lines.data(), *const end = p + lines.size();
  for (; p != end && count + kColumns <= numbers.size(); count += kColumns) {
    const char* const next = parse_line<kColumns>(p, numbers.data() + count);
    if (next == nullptr) break;
    p = next;
  }
  lines = {p, end};
  return count / kColumns;
}
#else
template <std::size_t kColumns>
std::size_t take_plain_lines(std::string_view&, std::span<std::uint64_t>) noexcept {
  return 0;
}
#endif

template std::size_t take_plain_lines<2>(std::string_view&, std::span<std::uint64_t>) noexcept;
template std::size_t take_plain_lines<3>(std::string_view&, std::span<std::uint64_t>) noexcept;

} // namespace pregel
