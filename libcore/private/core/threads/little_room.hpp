// Lets tests take the paths for short memory (core/detail/threads/memory_budget.hpp) with little data.
#pragma once

#include <atomic>
#include <cstdint>

#include "core/threads/process_limit.hpp"

namespace core::detail {

/// The room that is always left of a memory limit, unless it is 0.
inline constinit std::atomic<std::uint64_t> lowered_room{0};

/// While it lives, the process has a limit that it never reaches, but always so little room. Teams keep their threads.
class LittleRoom {
 public:
  explicit LittleRoom(std::uint64_t bytes) {
    lowered_room = bytes;
    set_memory_limit({.bytes = std::uint64_t{1} << 50U});
  }
  ~LittleRoom() {
    set_memory_limit({});
    lowered_room = 0;
  }
  LittleRoom(const LittleRoom&) = delete;
  LittleRoom& operator=(const LittleRoom&) = delete;
};

} // namespace core::detail
