#include "difference_code.hpp"

#include <array>
#include <bit>
#include <cstring>
#include <type_traits>
#include <utility>

#ifdef __x86_64__
#include <immintrin.h>
#endif

namespace pregel {
namespace {

static_assert(std::endian::native == std::endian::little, "a word's low bytes come first");

template <class Word>
Word word_at(const std::byte* bytes) {
  Word word;
  std::memcpy(&word, bytes, sizeof(word));
  return word;
}

template <class Word>
void put_word(std::byte* bytes, Word word) {
  std::memcpy(bytes, &word, sizeof(word));
}

/// Replaces each word of `messages` by its difference to that of `last`, or if `kBack` by their sum. `last` gets the
/// words that are no differences.
template <class Word, bool kBack>
void relate_run(std::byte* __restrict messages, std::byte* __restrict last, std::size_t bytes) {
  for (std::size_t b = 0; b < bytes; b += sizeof(Word)) {
    const Word given = word_at<Word>(messages + b), old = word_at<Word>(last + b);
    put_word<Word>(messages + b, kBack ? old + given : given - old);
    put_word<Word>(last + b, kBack ? old + given : given);
  }
}

/// The same for the messages of ascending `positions`.
template <class Word, bool kBack>
void relate(std::span<const std::uint32_t> positions, std::byte* messages, std::span<std::byte> last,
            std::size_t message_bytes) {
  if (positions.size() * message_bytes == last.size())
    return relate_run<Word, kBack>(messages, last.data(), last.size());
  for (const std::uint32_t position : positions) {
    if (message_bytes == sizeof(Word)) // most often; this spares the loop
      relate_run<Word, kBack>(messages, &last[position * sizeof(Word)], sizeof(Word));
    else
      relate_run<Word, kBack>(messages, &last[position * message_bytes], message_bytes);
    messages += message_bytes;
  }
}

// Differences are packed in groups of eight, without a branch. A group begins with two bytes: one has a bit for each
// difference that is not zero, the other says how many trailing bytes are zero in all of them, and how many bytes the
// longest has left in zigzag form. Words are written and read whole, so a word of padding ends the code.
constexpr std::size_t kGroup = 8;

/// Returns the end of the group.
template <class Word>
[[gnu::always_inline]] inline std::byte* pack_group(const std::byte* differences, std::size_t count, std::byte* out) {
  using Signed = std::make_signed_t<Word>;
  constexpr unsigned kBits = 8 * sizeof(Word);
  std::array<Word, kGroup> words{};
  std::memcpy(words.data(), differences, count * sizeof(Word));
  Word any = Word{1} << (kBits - 1), longest = 0;
  for (const Word word : words) any |= word;
  const unsigned zeros = static_cast<unsigned>(std::countr_zero(any)) / 8;
  for (Word& word : words) {
    const Signed shortened = static_cast<Signed>(word) >> 8 * zeros;
    word = static_cast<Word>(shortened) << 1 ^ static_cast<Word>(shortened >> (kBits - 1));
    longest |= word;
  }
  const unsigned bytes = (static_cast<unsigned>(std::bit_width(longest)) + 7) / 8;
  std::byte* const head = std::exchange(out, out + 2);
  unsigned changed = 0;
  for (std::size_t i = 0; i < kGroup; ++i) {
    put_word(out, words[i]);
    const unsigned has_changed = words[i] != 0 ? 1 : 0;
    out += bytes * has_changed;
    changed |= has_changed << i;
  }
  head[0] = static_cast<std::byte>(changed);
  head[1] = static_cast<std::byte>(zeros << 4 | bytes);
  return out;
}

/// The reverse.
template <class Word>
[[gnu::always_inline]] inline const std::byte* unpack_group(const std::byte* in, std::size_t count,
                                                            std::byte* differences) {
  const auto changed = static_cast<unsigned>(in[0]), zeros = static_cast<unsigned>(in[1]) >> 4,
             bytes = static_cast<unsigned>(in[1]) & 15;
  const Word mask = (Word{1} << 4 * bytes << 4 * bytes) - 1; // no shift by a whole word
  in += 2;
  for (std::size_t i = 0; i < count; ++i) {
    const Word all_if_changed = Word{0} - (changed >> i & 1), zigzag = word_at<Word>(in) & mask & all_if_changed;
    put_word<Word>(differences + i * sizeof(Word), (zigzag >> 1 ^ (Word{0} - (zigzag & 1))) << 8 * zeros);
    in += bytes & all_if_changed;
  }
  return in;
}

#ifdef __x86_64__

// The same code for whole groups of words of 8 bytes, each of which is one register of AVX-512.
using Vector = std::int64_t __attribute__((vector_size(64)));
using UnsignedVector = std::uint64_t __attribute__((vector_size(64)));
#define SUPERSTEP_AVX512 [[gnu::target("avx512bw,avx512vbmi2,bmi,bmi2,popcnt")]]

/// Bit b is set if byte b of any word is not zero.
SUPERSTEP_AVX512 unsigned bytes_in_use(__m512i words) {
  std::uint64_t bits = _mm512_test_epi8_mask(words, words);
  for (const unsigned half : {32U, 16U, 8U}) bits |= bits >> half;
  return bits & 255;
}

/// A bit for each of the low `bytes` of the words that have `changed`.
SUPERSTEP_AVX512 std::uint64_t bytes_kept(unsigned changed, unsigned bytes) {
  return _pdep_u64(changed, 0x0101'0101'0101'0101) * ((1U << bytes) - 1);
}

SUPERSTEP_AVX512 std::byte* pack_vectors(const std::byte* differences, std::size_t groups, std::byte* out) {
  for (; groups > 0; --groups, differences += sizeof(Vector)) {
    const __m512i words = _mm512_loadu_si512(differences);
    const auto zeros = static_cast<unsigned>(std::countr_zero(bytes_in_use(words) | 128));
    const Vector shortened = Vector(words) >> 8 * zeros;
    const auto zigzag = __m512i(UnsignedVector(shortened) << 1 ^ UnsignedVector(shortened >> 63));
    const unsigned changed = _mm512_test_epi64_mask(words, words), bytes = std::bit_width(bytes_in_use(zigzag));
    const unsigned length = bytes * static_cast<unsigned>(std::popcount(changed));
    out[0] = static_cast<std::byte>(changed);
    out[1] = static_cast<std::byte>(zeros << 4 | bytes);
    _mm512_mask_storeu_epi8(out + 2, _bzhi_u64(~0ULL, length),
                            _mm512_maskz_compress_epi8(bytes_kept(changed, bytes), zigzag));
    out += 2 + length;
  }
  return out;
}

SUPERSTEP_AVX512 const std::byte* unpack_vectors(const std::byte* in, std::size_t groups, std::byte* differences) {
  for (; groups > 0; --groups, differences += sizeof(Vector)) {
    const auto changed = static_cast<unsigned>(in[0]), zeros = static_cast<unsigned>(in[1]) >> 4,
               bytes = static_cast<unsigned>(in[1]) & 15;
    const auto zigzag = UnsignedVector(_mm512_maskz_expandloadu_epi8(bytes_kept(changed, bytes), in + 2));
    _mm512_storeu_si512(differences, __m512i((zigzag >> 1 ^ -(zigzag & 1)) << 8 * zeros));
    in += 2 + bytes * static_cast<unsigned>(std::popcount(changed));
  }
  return in;
}

#undef SUPERSTEP_AVX512
#endif

/// pack_group() for whole groups.
template <class Word>
std::byte* pack_groups(const std::byte* differences, std::size_t groups, std::byte* out) {
#ifdef __x86_64__
  if (sizeof(Word) == 8 && __builtin_cpu_supports("avx512vbmi2")) return pack_vectors(differences, groups, out);
#endif
  for (; groups > 0; --groups, differences += kGroup * sizeof(Word)) out = pack_group<Word>(differences, kGroup, out);
  return out;
}

/// The reverse.
template <class Word>
const std::byte* unpack_groups(const std::byte* in, std::size_t groups, std::byte* differences) {
#ifdef __x86_64__
  if (sizeof(Word) == 8 && __builtin_cpu_supports("avx512vbmi2")) return unpack_vectors(in, groups, differences);
#endif
  for (; groups > 0; --groups, differences += kGroup * sizeof(Word)) in = unpack_group<Word>(in, kGroup, differences);
  return in;
}

template <class Word>
std::size_t encode_words(std::span<const std::uint32_t> positions, std::span<std::byte> last, std::size_t message_bytes,
                         std::byte* messages, std::byte* code) {
  relate<Word, false>(positions, messages, last, message_bytes);
  const std::size_t words = positions.size() * message_bytes / sizeof(Word), left = words % kGroup;
  std::byte* out = pack_groups<Word>(messages, words / kGroup, code);
  if (left != 0) out = pack_group<Word>(messages + (words - left) * sizeof(Word), left, out);
  return static_cast<std::size_t>(out - code) + sizeof(Word);
}

template <class Word>
void decode_words(std::span<const std::uint32_t> positions, std::span<std::byte> last, std::size_t message_bytes,
                  const std::byte* code, std::byte* messages) {
  const std::size_t words = positions.size() * message_bytes / sizeof(Word), left = words % kGroup;
  code = unpack_groups<Word>(code, words / kGroup, messages);
  if (left != 0) unpack_group<Word>(code, left, messages + (words - left) * sizeof(Word));
  relate<Word, true>(positions, messages, last, message_bytes);
}

} // namespace

std::size_t DifferenceCode::encode(std::span<const std::uint32_t> positions, std::byte* messages, std::byte* code) {
  last_.resize(vertices_ * message_bytes_);
  const auto encoder = message_bytes_ % 8 == 0 ? encode_words<std::uint64_t> : encode_words<std::uint32_t>;
  return encoder(positions, last_, message_bytes_, messages, code);
}

void DifferenceCode::decode(std::span<const std::uint32_t> positions, const std::byte* code, std::byte* messages) {
  last_.resize(vertices_ * message_bytes_);
  const auto decoder = message_bytes_ % 8 == 0 ? decode_words<std::uint64_t> : decode_words<std::uint32_t>;
  decoder(positions, last_, message_bytes_, code, messages);
}

bool CompressionChoice::tries(std::size_t bytes) {
  constexpr std::size_t kPacketBytes = 1400;
  if (use_ != Use::automatic) return use_ == Use::on;
  if (bytes < kPacketBytes || link_seconds_a_byte_ <= kSecondsAByte) return false;
  if (pause_ == 0) return true;
  --pause_;
  return false;
}

// The first blocks after a pause have old values to differ from, so one loss does not count.
void CompressionChoice::learn(std::size_t plain_bytes, std::size_t coded_bytes) {
  constexpr int kLossesBeforePause = 4, kPause = 16;
  const auto plain = static_cast<double>(plain_bytes);
  const bool paid = (plain - static_cast<double>(coded_bytes)) * link_seconds_a_byte_ > plain * kSecondsAByte;
  losses_ = paid ? 0 : losses_ + 1;
  if (losses_ < kLossesBeforePause) return;
  losses_ = 0;
  pause_ = kPause;
}

} // namespace pregel
