#include "group_packing.hpp"

#include <array>
#include <bit>
#include <cstring>
#include <type_traits>
#include <utility>

#include "unaligned.hpp"

#define HWY_TARGET_INCLUDE "exchange/group_packing.cpp"
#include "graph/highway_targets.hpp"

HWY_BEFORE_NAMESPACE();
namespace pregel::HWY_NAMESPACE {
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

#if SUPERSTEP_VECTOR_TARGET

// The same code for whole groups of words of 8 bytes. A group is two or four vectors. A shuffle moves bytes within 16
// only, so each pair of words is stored on its own.
namespace hn = hwy::HWY_NAMESPACE;

using WordTag = hn::CappedTag<std::uint64_t, 4>;
using ByteTag = hn::Repartition<std::uint8_t, WordTag>;
using PairTag = hn::Full128<std::uint8_t>;
using Words = hn::Vec<WordTag>;
using Bytes = hn::Vec<ByteTag>;
constexpr std::size_t kLanes = hn::MaxLanes(WordTag()), kVectors = kGroup / kLanes;
constexpr unsigned kAllLanes = (1U << kLanes) - 1;

HWY_INLINE std::size_t ones(unsigned bits) {
  return hwy::PopCount(bits);
}

/// For each byte of a vector, the byte of its pair that it is taken from; 0x80 for a zero.
struct alignas(8 * kLanes) Shuffle {
  std::array<std::uint8_t, 8 * kLanes> source;
};
/// By the bytes that a word keeps, and the bits of the words that are kept.
using Shuffles = std::array<std::array<Shuffle, kAllLanes + 1>, 9>;

constexpr Shuffles make_shuffles(bool packs) {
  Shuffles shuffles{};
  for (unsigned bytes = 0; bytes < shuffles.size(); ++bytes) {
    for (unsigned kept = 0; kept < shuffles[bytes].size(); ++kept) {
      auto& source = shuffles[bytes][kept].source;
      source.fill(0x80);
      for (unsigned word = 0; word < kLanes; ++word) {
        if ((kept >> word & 1) == 0) continue;
        const bool follows_another = word % 2 == 1 && (kept >> (word - 1) & 1) != 0;
        for (unsigned b = 0; b < bytes; ++b) {
          const unsigned plain = word % 2 * 8 + b, packed = (follows_another ? bytes : 0) + b;
          source[word / 2 * 16 + (packs ? packed : plain)] = static_cast<std::uint8_t>(packs ? plain : packed);
        }
      }
    }
  }
  return shuffles;
}
constexpr Shuffles kPack = make_shuffles(true), kUnpack = make_shuffles(false);

/// std::bit_width() of a byte, for which x86 targets have only the instruction bsr. That is slow on AMD processors.
constexpr auto kBitWidths = [] {
  std::array<std::uint8_t, 256> widths{};
  for (unsigned byte = 0; byte < widths.size(); ++byte) widths[byte] = static_cast<std::uint8_t>(std::bit_width(byte));
  return widths;
}();

HWY_INLINE Bytes shuffled(Bytes bytes, const Shuffle& shuffle) {
  return hn::TableLookupBytesOr0(bytes, hn::Load(ByteTag(), shuffle.source.data()));
}

template <class Tag>
HWY_INLINE hn::Vec<Tag> load_bytes(Tag tag, const std::byte* from) {
  return hn::LoadU(tag, reinterpret_cast<const std::uint8_t*>(from));
}
template <class Tag>
HWY_INLINE void store_bytes(hn::Vec<Tag> bytes, Tag tag, std::byte* to) {
  hn::StoreU(bytes, tag, reinterpret_cast<std::uint8_t*>(to));
}

/// A bit for each byte or word that is zero.
template <class Tag>
HWY_INLINE unsigned zero_lanes(Tag tag, Words words) {
  std::uint64_t bits = 0;
  hn::StoreMaskBits(tag, hn::Eq(hn::BitCast(tag, words), hn::Zero(tag)), reinterpret_cast<std::uint8_t*>(&bits));
  return static_cast<unsigned>(bits);
}

/// Bit b is set if byte b of any word is not zero.
HWY_INLINE unsigned bytes_in_use(Words words) {
  unsigned bits = ~zero_lanes(ByteTag(), words);
  for (unsigned half = 4 * kLanes; half >= 8; half /= 2) bits |= bits >> half;
  return bits & 255;
}

/// Of the words without their trailing `zeros` bytes.
HWY_INLINE Words zigzag_form(Words words, unsigned zeros) {
  const Words sign = hn::BitCast(WordTag(), hn::BroadcastSignBit(hn::BitCast(hn::RebindToSigned<WordTag>(), words)));
  return hn::Sub(hn::ShiftLeft<1>(hn::ShiftRightSame(hn::Xor(words, sign), static_cast<int>(8 * zeros))), sign);
}

/// Writes the low `bytes` of the words that are `kept`.
HWY_INLINE void pack_vector(Words zigzag, unsigned kept, unsigned bytes, std::byte* out) {
  const Bytes pairs = shuffled(hn::BitCast(ByteTag(), zigzag), kPack[bytes][kept]);
#if HWY_MAX_BYTES == 16
  store_bytes(pairs, PairTag(), out);
#else
  store_bytes(hn::LowerHalf(PairTag(), pairs), PairTag(), out);
  store_bytes(hn::UpperHalf(PairTag(), pairs), PairTag(), out + bytes * ones(kept & 3));
#endif
}

/// The reverse of both.
HWY_INLINE Words unpack_vector(const std::byte* in, unsigned kept, unsigned bytes, unsigned zeros) {
#if HWY_MAX_BYTES == 16
  const Bytes pairs = load_bytes(PairTag(), in);
#else
  const Bytes pairs =
      hn::Combine(ByteTag(), load_bytes(PairTag(), in + bytes * ones(kept & 3)), load_bytes(PairTag(), in));
#endif
  const Words zigzag = hn::BitCast(WordTag(), shuffled(pairs, kUnpack[bytes][kept]));
  const Words sign = hn::Sub(hn::Zero(WordTag()), hn::And(zigzag, hn::Set(WordTag(), 1)));
  return hn::ShiftLeftSame(hn::Xor(hn::ShiftRight<1>(zigzag), sign), static_cast<int>(8 * zeros));
}

HWY_INLINE std::byte* pack_vectors(const std::byte* words, std::byte* out) {
  Words group[kVectors], any = hn::Zero(WordTag()), longest = any;
  unsigned kept[kVectors], all_kept = 0;
#pragma GCC unroll 4
  for (std::size_t v = 0; v < kVectors; ++v) {
    group[v] = hn::BitCast(WordTag(), load_bytes(ByteTag(), words + v * sizeof(Words)));
    any = hn::Or(any, group[v]);
    kept[v] = zero_lanes(WordTag(), group[v]) ^ kAllLanes;
    all_kept |= kept[v] << v * kLanes;
  }
  const auto zeros = static_cast<unsigned>(std::countr_zero(bytes_in_use(any) | 128));
#pragma GCC unroll 4
  for (Words& vector : group) {
    vector = zigzag_form(vector, zeros);
    longest = hn::Or(longest, vector);
  }
  const unsigned bytes = kBitWidths[bytes_in_use(longest)];
  *out++ = static_cast<std::byte>(all_kept);
  *out++ = static_cast<std::byte>(zeros << 4 | bytes);
#pragma GCC unroll 4
  for (std::size_t v = 0; v < kVectors; ++v) {
    pack_vector(group[v], kept[v], bytes, out);
    out += bytes * ones(kept[v]);
  }
  return out;
}

HWY_INLINE const std::byte* unpack_vectors(const std::byte* in, std::byte* words) {
  const auto kept = static_cast<unsigned>(in[0]), zeros = static_cast<unsigned>(in[1]) >> 4,
             bytes = static_cast<unsigned>(in[1]) & 15;
#pragma GCC unroll 4
  for (std::size_t first = 0; first < kGroup; first += kLanes) {
    const std::byte* const packed = in + 2 + bytes * ones(kept & ((1U << first) - 1));
    const Words vector = unpack_vector(packed, kept >> first & kAllLanes, bytes, zeros);
    store_bytes(hn::BitCast(ByteTag(), vector), ByteTag(), words + 8 * first);
  }
  return in + 2 + bytes * ones(kept);
}

#endif

template <class Word>
std::byte* pack_groups(const std::byte* words, std::size_t count, std::byte* out) {
  constexpr std::size_t kBytes = kGroup * sizeof(Word);
#if SUPERSTEP_VECTOR_TARGET
  if constexpr (sizeof(Word) == 8)
    for (; count >= kGroup; count -= kGroup, words += kBytes) out = pack_vectors(words, out);
#endif
  for (; count >= kGroup; count -= kGroup, words += kBytes) out = pack_group<Word>(words, kGroup, out);
  return count == 0 ? out : pack_group<Word>(words, count, out);
}

template <class Word>
void unpack_groups(const std::byte* in, std::size_t count, std::byte* words) {
  constexpr std::size_t kBytes = kGroup * sizeof(Word);
#if SUPERSTEP_VECTOR_TARGET
  if constexpr (sizeof(Word) == 8)
    for (; count >= kGroup; count -= kGroup, words += kBytes) in = unpack_vectors(in, words);
#endif
  for (; count >= kGroup; count -= kGroup, words += kBytes) in = unpack_group<Word>(in, kGroup, words);
  if (count != 0) unpack_group<Word>(in, count, words);
}

// Highway 1.0.3 cannot dispatch to a template.
std::byte* pack(const std::byte* words, std::size_t count, std::byte* out) {
  return pack_groups<std::uint64_t>(words, count, out);
}
void unpack(const std::byte* in, std::size_t count, std::byte* words) {
  unpack_groups<std::uint64_t>(in, count, words);
}

} // namespace
} // namespace pregel::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#if HWY_ONCE
namespace pregel {

HWY_EXPORT(pack);
HWY_EXPORT(unpack);

template <class Word>
std::byte* pack_words(const std::byte* words, std::size_t count, std::byte* packed) {
  if constexpr (sizeof(Word) == 8)
    return HWY_DYNAMIC_DISPATCH(pack)(words, count, packed);
  else
    return HWY_NAMESPACE::pack_groups<Word>(words, count, packed);
}

template <class Word>
void unpack_words(const std::byte* packed, std::size_t count, std::byte* words) {
  if constexpr (sizeof(Word) == 8)
    HWY_DYNAMIC_DISPATCH(unpack)(packed, count, words);
  else
    HWY_NAMESPACE::unpack_groups<Word>(packed, count, words);
}

template std::byte* pack_words<std::uint32_t>(const std::byte*, std::size_t, std::byte*);
template std::byte* pack_words<std::uint64_t>(const std::byte*, std::size_t, std::byte*);
template void unpack_words<std::uint32_t>(const std::byte*, std::size_t, std::byte*);
template void unpack_words<std::uint64_t>(const std::byte*, std::size_t, std::byte*);

} // namespace pregel
#endif
