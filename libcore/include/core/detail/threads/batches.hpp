// Loops that write to addresses which they have just read, as `++count[key[i]]` does.
//
// A processor that does not let a load pass a store whose address is still unknown (speculative store bypass is often
// disabled for virtual machines) runs such a loop one item after the other: key[i+1] waits for the address of
// count[key[i]]. If several keys are read before the first write, they wait once. Adding 64 million messages to sums in
// the cache, on a virtual AMD Zen 1: 283 ms one by one, 107 ms in batches of eight.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>

namespace core {

/// Items of a batch: as many as stay in registers.
inline constexpr std::size_t kBatch = 8;
/// Items that a loop over a table out of cache prefetches ahead.
inline constexpr std::size_t kPrefetchDistance = 48;

/// Calls use(i, read(i)) for i = begin .. end-1 in order, but read() for a whole batch before use() for its first item.
/// read() must not depend on what use() does. Local.
template <class Read, class Use>
[[gnu::always_inline]] inline void in_batches(std::size_t begin, std::size_t end, Read&& read, Use&& use) {
  std::size_t i = begin;
  for (; end - i >= kBatch; i += kBatch) {
    std::array<decltype(read(i)), kBatch> values;
#pragma GCC unroll 8
    for (std::size_t k = 0; k < kBatch; ++k) values[k] = read(i + k);
    std::atomic_signal_fence(std::memory_order_seq_cst); // keeps the compiler from joining the loops
#pragma GCC unroll 8
    for (std::size_t k = 0; k < kBatch; ++k) use(i + k, values[k]);
  }
#pragma GCC unroll 1
  for (; i < end; ++i) use(i, read(i));
}

/// The same with a step between the two, for a write whose address comes from a table, as in `out[next[key[i]]++]`:
/// calls use(i, look_up(read(i))), each of the three for a whole batch in order. Local.
template <class Read, class LookUp, class Use>
[[gnu::always_inline]] inline void in_batches(std::size_t begin, std::size_t end, Read&& read, LookUp&& look_up,
                                              Use&& use) {
  std::size_t i = begin;
  for (; end - i >= kBatch; i += kBatch) {
    std::array<decltype(look_up(read(i))), kBatch> found;
    in_batches(
        0, kBatch, [&](std::size_t k) { return read(i + k); },
        [&](std::size_t k, auto key) { found[k] = look_up(key); });
    std::atomic_signal_fence(std::memory_order_seq_cst);
#pragma GCC unroll 8
    for (std::size_t k = 0; k < kBatch; ++k) use(i + k, found[k]);
  }
#pragma GCC unroll 1
  for (; i < end; ++i) use(i, look_up(read(i)));
}

} // namespace core
