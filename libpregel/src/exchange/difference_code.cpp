#include "difference_code.hpp"

#include "group_packing.hpp"
#include "pregel/detail/graph/thresholds.hpp"
#include "unaligned.hpp"

namespace pregel {
namespace {

/// Replaces each word of `messages` by its difference to that of `last`, or if `kBack` by their sum. `last` gets the
/// words that are no differences.
template <class Word, bool kBack>
void relate_run(std::byte* __restrict messages, std::byte* __restrict last, std::size_t bytes) {
  for (std::size_t b = 0; b < bytes; b += sizeof(Word)) {
    const Word given = load<Word>(messages + b), old = load<Word>(last + b);
    store<Word>(messages + b, kBack ? old + given : given - old);
    store<Word>(last + b, kBack ? old + given : given);
  }
}

/// The same for the messages of ascending `positions`.
template <class Word, bool kBack>
void relate(std::span<const std::uint32_t> positions, std::byte* messages, std::span<std::byte> last,
            std::size_t message_bytes) {
  if (!positions.empty() && positions.back() - positions.front() + std::size_t{1} == positions.size())
    return relate_run<Word, kBack>(messages, &last[positions.front() * message_bytes],
                                   positions.size() * message_bytes);
  for (const std::uint32_t position : positions) {
    if (message_bytes == sizeof(Word)) // most often; this spares the loop
      relate_run<Word, kBack>(messages, &last[position * sizeof(Word)], sizeof(Word));
    else
      relate_run<Word, kBack>(messages, &last[position * message_bytes], message_bytes);
    messages += message_bytes;
  }
}

template <class Word>
std::size_t encode_words(std::span<const std::uint32_t> positions, std::span<std::byte> last, std::size_t message_bytes,
                         std::byte* messages, std::byte* code) {
  relate<Word, false>(positions, messages, last, message_bytes);
  const std::byte* const end = pack_words<Word>(messages, positions.size() * message_bytes / sizeof(Word), code);
  return static_cast<std::size_t>(end - code) + kPackingPadding;
}

template <class Word>
void decode_words(std::span<const std::uint32_t> positions, std::span<std::byte> last, std::size_t message_bytes,
                  const std::byte* code, std::byte* messages) {
  unpack_words<Word>(code, positions.size() * message_bytes / sizeof(Word), messages);
  relate<Word, true>(positions, messages, last, message_bytes);
}

} // namespace

std::size_t DifferenceCode::encode(std::span<const std::uint32_t> positions, std::byte* messages, std::byte* code) {
  make_room();
  const auto encoder = message_bytes_ % 8 == 0 ? encode_words<std::uint64_t> : encode_words<std::uint32_t>;
  return encoder(positions, last_, message_bytes_, messages, code);
}

void DifferenceCode::decode(std::span<const std::uint32_t> positions, const std::byte* code, std::byte* messages) {
  make_room();
  const auto decoder = message_bytes_ % 8 == 0 ? decode_words<std::uint64_t> : decode_words<std::uint32_t>;
  decoder(positions, last_, message_bytes_, code, messages);
}

bool CompressionChoice::tries(std::size_t bytes) {
  constexpr std::size_t kPacketBytes = 1400;
  if (use_ != Use::automatic) return use_ == Use::on;
  if (!detail::reaches(detail::Threshold::slow_links, bytes, kPacketBytes) || link_seconds_a_byte_ <= kSecondsAByte)
    return false;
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
