// What the files of the schemes share: numbers in unaligned messages, groups of elements, and their rows of the table.
#pragma once

#include <algorithm>
#include <cstring>
#include <memory>
#include <span>

#include "strategies/compression/compressor.hpp"

namespace ps {

/// Writes `value` at `next`, and moves on.
template <class V>
void write_next(std::byte*& next, V value) noexcept {
  std::memcpy(next, &value, sizeof value);
  next += sizeof value;
}

/// Reads the value at `next`, and moves on.
template <class V>
[[nodiscard]] V read_next(const std::byte*& next) noexcept {
  V value;
  std::memcpy(&value, next, sizeof value);
  next += sizeof value;
  return value;
}

/// Consecutive elements that share a scale.
inline constexpr std::size_t kGroup = 512;

/// Calls visit(part) for consecutive parts of `length` elements; the last may be shorter.
template <class E, class Visit>
void for_each_group(std::span<E> elements, std::size_t length, Visit&& visit) {
  for (std::size_t first = 0; first < elements.size(); first += length)
    visit(elements.subspan(first, std::min(length, elements.size() - first)));
}

/// Of a message with `bits` for each of `count` elements, and `scales` floats for each group.
[[nodiscard]] constexpr std::size_t quantized_bytes(std::size_t count, std::size_t bits, std::size_t scales) noexcept {
  return (count * bits + 7) / 8 + (count + kGroup - 1) / kGroup * scales * sizeof(float);
}

/// For CompressorInfo::make_float and make_double.
template <template <class> class Scheme, class T>
[[nodiscard]] std::unique_ptr<Compressor<T>> make_scheme(const CompressorOptions& options) {
  return std::make_unique<Scheme<T>>(options);
}

} // namespace ps
