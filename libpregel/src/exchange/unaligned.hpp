// Values in buffers of bytes, at any address.
#pragma once

#include <cstddef>
#include <cstring>

namespace pregel {

template <class T>
[[nodiscard]] T load(const std::byte* bytes) noexcept {
  T value;
  std::memcpy(&value, bytes, sizeof(value));
  return value;
}

template <class T>
void store(std::byte* bytes, T value) noexcept {
  std::memcpy(bytes, &value, sizeof(value));
}

} // namespace pregel
