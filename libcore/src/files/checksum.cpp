#include "core/detail/files/checksum.hpp"

#include <libdeflate.h>
#include <zlib.h>

namespace core::checkpoint {

void Checksum::add(std::span<const std::byte> bytes) noexcept {
  if (bytes.empty()) return; // libdeflate starts again for a null pointer
  value_ = libdeflate_crc32(value_, bytes.data(), bytes.size());
}

void Checksum::add(std::uint32_t checksum, std::uint64_t bytes) noexcept {
  value_ = static_cast<std::uint32_t>(crc32_combine(value_, checksum, static_cast<z_off_t>(bytes)));
}

} // namespace core::checkpoint
