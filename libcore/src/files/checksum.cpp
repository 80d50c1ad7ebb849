#include "core/files/checksum.hpp"

#ifdef SUPERSTEP_HAS_LIBDEFLATE
#include <libdeflate.h>
#else
#include <zlib.h>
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

} // namespace core::checkpoint
