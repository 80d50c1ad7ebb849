// CRC-32 as in zlib and gzip, so that other tools can check the checksums of a checkpoint (Python: zlib.crc32).
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace core::checkpoint {

/// The CRC-32 of bytes that are added piece by piece. Local.
class Checksum {
 public:
  void add(std::span<const std::byte> bytes) noexcept;                  ///< the next piece
  void add(std::uint32_t checksum, std::uint64_t bytes) noexcept;       ///< the same, by its own CRC-32 and length
  [[nodiscard]] std::uint32_t value() const noexcept { return value_; } ///< the CRC-32 of all pieces so far

 private:
  std::uint32_t value_ = 0;
};

/// The CRC-32 of one piece. Local.
[[nodiscard]] inline std::uint32_t checksum_of(std::span<const std::byte> bytes) noexcept {
  Checksum checksum;
  checksum.add(bytes);
  return checksum.value();
}

} // namespace core::checkpoint
