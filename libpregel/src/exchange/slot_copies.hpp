// Copies between an array by slot and a buffer, for values whose size is known only at run time.
#pragma once

#include <cstddef>
#include <cstring>
#include <type_traits>

#include "core/detail/threads/batches.hpp"

namespace pregel {

/// Calls body(bytes), with a constant where the size is common, so that copies become single instructions.
template <class Body>
void with_value_size(std::size_t bytes, const Body& body) {
  switch (bytes) {
    case 0: return;
    case 1: return body(std::integral_constant<std::size_t, 1>{});
    case 4: return body(std::integral_constant<std::size_t, 4>{});
    case 8: return body(std::integral_constant<std::size_t, 8>{});
    case 16: return body(std::integral_constant<std::size_t, 16>{});
    default: return body(bytes);
  }
}

/// Calls copy(i, slot_at(i)) for i < count, and prefetches the values of `bytes` bytes in these slots.
template <class SlotAt, class Copy>
void for_each_slot(const std::byte* slots, std::size_t bytes, std::size_t count, SlotAt slot_at, Copy copy) {
  std::size_t i = 0;
  for (; i + core::kPrefetchDistance < count; ++i) {
    __builtin_prefetch(slots + slot_at(i + core::kPrefetchDistance) * bytes);
    copy(i, slot_at(i));
  }
  for (; i < count; ++i) copy(i, slot_at(i));
}

/// target[i] = slots[slot_at(i)] for i < count.
template <class SlotAt>
void gather_values(std::byte* target, const std::byte* slots, std::size_t value_bytes, std::size_t count,
                   SlotAt slot_at) {
  with_value_size(value_bytes, [=](auto bytes) {
    for_each_slot(slots, bytes, count, slot_at, [=](std::size_t i, std::size_t slot) {
      std::memcpy(target + i * bytes, slots + slot * bytes, bytes);
    });
  });
}

/// slots[slot_at(i)] = source[i] for i < count.
template <class SlotAt>
void scatter_values(std::byte* slots, const std::byte* source, std::size_t value_bytes, std::size_t count,
                    SlotAt slot_at) {
  with_value_size(value_bytes, [=](auto bytes) {
    for_each_slot(slots, bytes, count, slot_at, [=](std::size_t i, std::size_t slot) {
      std::memcpy(slots + slot * bytes, source + i * bytes, bytes);
    });
  });
}

} // namespace pregel
