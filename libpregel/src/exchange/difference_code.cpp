#include "difference_code.hpp"

#include <bit>
#include <cstring>

namespace pregel {
namespace {

static_assert(std::endian::native == std::endian::little, "a word's low bytes come first");

template <class Word>
Word word_at(const std::byte* bytes) {
  Word word;
  std::memcpy(&word, bytes, sizeof(word));
  return word;
}

/// Calls visit(i, where its last value is) for word i of the messages.
template <class Word, class Visit>
void for_each_word(std::span<const std::uint32_t> positions, std::byte* last, std::size_t message_bytes, Visit visit) {
  std::size_t i = 0;
  for (const std::uint32_t position : positions)
    for (std::size_t b = 0; b < message_bytes; b += sizeof(Word)) visit(i++, last + position * message_bytes + b);
}

// A code is all lengths, all differences, and a word of padding: words are written and read whole.

template <class Word>
std::size_t encode_words(std::span<const std::uint32_t> positions, std::byte* all_last, std::size_t message_bytes,
                         const std::byte* messages, std::byte* code) {
  std::byte* out = code + (positions.size() * message_bytes / sizeof(Word) + 1) / 2;
  unsigned lengths = 0;
  for_each_word<Word>(positions, all_last, message_bytes, [&](std::size_t i, std::byte* last) {
    const Word word = word_at<Word>(messages + i * sizeof(Word));
    const Word difference = word - word_at<Word>(last);
    const Word zigzag = (difference << 1) ^ (Word{0} - (difference >> (8 * sizeof(Word) - 1)));
    const unsigned length = (static_cast<unsigned>(std::bit_width(zigzag)) + 7) / 8;
    lengths = i % 2 == 0 ? length : lengths | length << 4;
    code[i / 2] = static_cast<std::byte>(lengths);
    std::memcpy(last, &word, sizeof(Word));
    std::memcpy(out, &zigzag, sizeof(Word));
    out += length;
  });
  return static_cast<std::size_t>(out - code) + sizeof(Word);
}

template <class Word>
void decode_words(std::span<const std::uint32_t> positions, std::byte* all_last, std::size_t message_bytes,
                  const std::byte* code, std::byte* messages) {
  const std::byte* in = code + (positions.size() * message_bytes / sizeof(Word) + 1) / 2;
  for_each_word<Word>(positions, all_last, message_bytes, [&](std::size_t i, std::byte* last) {
    const unsigned length = static_cast<unsigned>(code[i / 2]) >> (i % 2 * 4) & 15;
    const Word zigzag = word_at<Word>(in) & ((Word{1} << 4 * length << 4 * length) - 1); // no shift by a whole word
    const Word word = word_at<Word>(last) + ((zigzag >> 1) ^ (Word{0} - (zigzag & 1)));
    std::memcpy(last, &word, sizeof(Word));
    std::memcpy(messages + i * sizeof(Word), &word, sizeof(Word));
    in += length;
  });
}

} // namespace

std::size_t DifferenceCode::encode(std::span<const std::uint32_t> positions, const std::byte* messages,
                                   std::byte* code) {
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
