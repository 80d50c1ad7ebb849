// Only arrays of a huge page and more lie on disk (core/threads/disk_memory.hpp). Tests lower that size.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "core/threads/huge_vector.hpp"

namespace core::detail {

/// Of an array that begins on disk. It must never be raised.
inline constinit std::atomic<std::size_t> least_bytes_on_disk{kHugePage};
/// The room that is always left of a memory limit, unless it is 0. Teams keep their threads.
inline constinit std::atomic<std::uint64_t> lowered_room{0};

/// How many arrays this process has made on disk. Local.
[[nodiscard]] std::uint64_t arrays_made_on_disk() noexcept;

/// Before a block is freed. Returns whether a part of it is on disk. Local.
bool forget_block(const void* block) noexcept;

} // namespace core::detail
