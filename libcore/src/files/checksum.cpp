#include "core/files/checksum.hpp"

#include <zlib.h>
#ifdef SUPERSTEP_HAS_LIBDEFLATE
#include <libdeflate.h>
#endif

namespace core::checkpoint {

void Checksum::add(std::span<const std::byte> bytes) noexcept {
  if (bytes.empty()) return; // both libraries start again for a null pointer
#ifdef SUPERSTEP_HAS_LIBDEFLATE
  value_ = libdeflate_crc32(value_, bytes.data(), bytes.size());
#else
  value_ = static_cast<std::uint32_t>(crc32_z(value_, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size()));
#endif
}

void Checksum::add(std::uint32_t checksum, std::uint64_t bytes) noexcept {
  value_ = static_cast<std::uint32_t>(crc32_combine(value_, checksum, static_cast<z_off_t>(bytes)));
}

} // namespace core::checkpoint
