// The fold over a vertex's arcs, for vertex programs in C++ (pull.hpp, hubs.hpp) and in Python.
#pragma once

#include <algorithm>
#include <cstdint>

#include "pregel/detail/graph/input/types.hpp"
#include "pregel/detail/graph/rows.hpp"

namespace pregel::detail {

/// A fold prefetches the message of the arc that is so far ahead. It asks for the second-level cache, which can wait for
/// more lines at a time than the first.
inline constexpr std::uint64_t kArcsAhead = 64;

/// Calls add(arc, sender) for arcs a .. end-1 in order. With `kPrefetch`, `messages`, by slot, outgrow the cache; then
/// `kUnroll` pays where add() has no branch.
template <bool kPrefetch, bool kUnroll, class Message, class Add>
[[gnu::always_inline]] inline void fold_in_order(const Rows<Slot>& arcs, std::uint64_t a, std::uint64_t end,
                                                 const Message* messages, Add add) {
  const Slot* const senders = arcs.entries.data();
  const std::uint64_t last = arcs.entries.size() - 1;
  for (; kPrefetch && kUnroll && a + 8 <= end && a + 7 + kArcsAhead <= last; a += 8) {
#pragma GCC unroll 8
    for (std::uint64_t k = 0; k < 8; ++k) {
      __builtin_prefetch(messages + index(senders[a + k + kArcsAhead]), 0, 2);
      add(a + k, senders[a + k]);
    }
  }
  for (; a < end; ++a) {
    if (kPrefetch) __builtin_prefetch(messages + index(senders[std::min(a + kArcsAhead, last)]), 0, 2);
    add(a, senders[a]);
  }
}

} // namespace pregel::detail
