// Lossless compression of the messages from one rank to another. Both remember the last message of each boundary
// vertex that was coded. A new one travels word by word as its difference to that, without the leading and trailing
// zero bytes that eight neighbouring differences have in common; a word that has not changed takes one bit. Reals that
// converge differ in their low bytes; those with few digits, such as sums of whole weights, in their high bytes.
// (Burtscher, Ratanaworabhan, "FPC", IEEE Transactions on Computers 58, 2009, with the last value as the prediction.)
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "pregel/detail/graph/partition/distribution.hpp"

namespace pregel {

/// One end of such a channel. All members are local.
class DifferenceCode {
 public:
  /// Messages must consist of words of 8 or of 4 bytes.
  [[nodiscard]] static bool takes(std::size_t message_bytes) { return message_bytes != 0 && message_bytes % 4 == 0; }

  DifferenceCode(std::size_t vertices, std::size_t message_bytes)
      : vertices_(vertices), message_bytes_(message_bytes) {}

  /// After this, threads may code different positions at a time.
  void make_room() { last_.resize(vertices_ * message_bytes_); }
  /// Codes `messages`, one for each of the ascending `positions`, and overwrites them. Returns the bytes of the code:
  /// at most 9/8 of theirs, and 18 more.
  std::size_t encode(std::span<const std::uint32_t> positions, std::byte* messages, std::byte* code);
  /// The reverse.
  void decode(std::span<const std::uint32_t> positions, const std::byte* code, std::byte* messages);

 private:
  std::size_t vertices_, message_bytes_;
  std::vector<std::byte> last_; // by position; zeros at first
};

/// Decides for one peer whether compression saves more time on the link than it costs. All members are local.
class CompressionChoice {
 public:
  /// What coding and decoding cost together for a byte of messages.
  static constexpr double kSecondsAByte = 1e-9;

  CompressionChoice(Use use, double link_seconds_a_byte) : use_(use), link_seconds_a_byte_(link_seconds_a_byte) {}

  /// Whether to compress the next block, of so many bytes.
  [[nodiscard]] bool tries(std::size_t bytes);
  /// What came of it.
  void learn(std::size_t plain_bytes, std::size_t coded_bytes);

 private:
  Use use_;
  double link_seconds_a_byte_;
  int losses_ = 0, pause_ = 0; // blocks in a row that did not pay; blocks until the next try
};

} // namespace pregel
