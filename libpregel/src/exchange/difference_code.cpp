#include "difference_code.hpp"

#include <bit>
#include <cstring>

#include "core/threads/batches.hpp"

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

/// Calls visit(word of the messages, its last value) for all words.
template <class Word, class Visit>
void for_each_word(std::span<const std::uint32_t> positions, std::byte* messages, std::byte* last,
                   std::size_t message_bytes, Visit visit) {
  const auto visit_run = [&](std::size_t first, std::size_t count) {
    std::byte *const words = messages + first * message_bytes, *const old = last + positions[first] * message_bytes;
    for (std::size_t b = 0; b < count * message_bytes; b += sizeof(Word)) visit(words + b, old + b);
  };
  for (std::size_t first = 0, end = 0; first < positions.size(); first = end) {
    for (end = first + 1; end < positions.size() && positions[end] == positions[end - 1] + 1;) ++end;
    visit_run(first, end - first);
  }
}

// A code is all lengths, all differences, and a word of padding: words are written and read whole. Differences and
// packing are separate loops: the first is vectorised, and in the second no read waits for the address of a write.
// A length up to sizeof(Word) counts the low bytes of the difference in zigzag form; what it has above sizeof(Word)
// counts the high bytes of the difference itself.

template <class Word>
std::size_t encode_words(std::span<const std::uint32_t> positions, std::byte* all_last, std::size_t message_bytes,
                         std::byte* messages, std::byte* code) {
  for_each_word<Word>(positions, messages, all_last, message_bytes, [](std::byte* message, std::byte* last) {
    const Word word = word_at<Word>(message), difference = word - word_at<Word>(last);
    put_word(last, word);
    put_word(message, difference);
  });
  const std::size_t words = positions.size() * message_bytes / sizeof(Word);
  std::byte* out = code + (words + 1) / 2;
  unsigned lengths = 0;
  core::in_batches(
      0, words, [=](std::size_t i) { return word_at<Word>(messages + i * sizeof(Word)); },
      [&](std::size_t i, Word difference) {
        constexpr unsigned kBytes = sizeof(Word);
        const Word zigzag = (difference << 1) ^ (Word{0} - (difference >> (8 * kBytes - 1)));
        unsigned bytes = (static_cast<unsigned>(std::bit_width(zigzag)) + 7) / 8, length = bytes;
        put_word(out, zigzag);
        if (difference % 65536 == 0 && difference != 0) { // rare, or the rule: the branch is predicted
          const unsigned zeros = static_cast<unsigned>(std::countr_zero(difference)) / 8;
          if (kBytes - zeros < bytes) {
            bytes = kBytes - zeros;
            length = kBytes + bytes;
            put_word<Word>(out, difference >> 8 * zeros);
          }
        }
        lengths = i % 2 == 0 ? length : lengths | length << 4;
        code[i / 2] = static_cast<std::byte>(lengths);
        out += bytes;
      });
  return static_cast<std::size_t>(out - code) + sizeof(Word);
}

template <class Word>
void decode_words(std::span<const std::uint32_t> positions, std::byte* all_last, std::size_t message_bytes,
                  const std::byte* code, std::byte* messages) {
  const std::size_t words = positions.size() * message_bytes / sizeof(Word);
  const std::byte* in = code + (words + 1) / 2;
#pragma GCC unroll 2
  for (std::size_t i = 0; i < words; ++i) {
    const unsigned length = static_cast<unsigned>(code[i / 2]) >> (i % 2 * 4) & 15;
    if (length > sizeof(Word)) {
      put_word<Word>(messages + i * sizeof(Word), word_at<Word>(in) << 8 * (2 * sizeof(Word) - length));
      in += length - sizeof(Word);
      continue;
    }
    const Word mask = (Word{1} << 4 * length << 4 * length) - 1; // no shift by a whole word
    const Word zigzag = word_at<Word>(in) & mask;
    put_word<Word>(messages + i * sizeof(Word), (zigzag >> 1) ^ (Word{0} - (zigzag & 1)));
    in += length;
  }
  for_each_word<Word>(positions, messages, all_last, message_bytes, [](std::byte* message, std::byte* last) {
    const Word word = word_at<Word>(last) + word_at<Word>(message);
    put_word(last, word);
    put_word(message, word);
  });
}

} // namespace

std::size_t DifferenceCode::encode(std::span<const std::uint32_t> positions, std::byte* messages, std::byte* code) {
  last_.resize(vertices_ * message_bytes_);
  const auto encoder = message_bytes_ % 8 == 0 ? encode_words<std::uint64_t> : encode_words<std::uint32_t>;
  return encoder(positions, last_.data(), message_bytes_, messages, code);
}

void DifferenceCode::decode(std::span<const std::uint32_t> positions, const std::byte* code, std::byte* messages) {
  last_.resize(vertices_ * message_bytes_);
  const auto decoder = message_bytes_ % 8 == 0 ? decode_words<std::uint64_t> : decode_words<std::uint32_t>;
  decoder(positions, last_.data(), message_bytes_, code, messages);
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
