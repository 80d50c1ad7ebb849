// Loops over memory that another core has written, or is about to read.
//
// The processor fetches ahead by itself only within a page, and only for reading, so that a line that is read and then
// written is asked for twice. These loops go line by line and ask for the lines that come a little later, for writing
// where they will be written. A line passes through registers, and is stored wherever it is needed at once.
//
// Measured with an all-reduce of 2 ranks on a Xeon (Ice Lake), 256 KiB to 16 MiB: up to 1.2 times as fast as a call of
// memcpy() or of the kernel for every 512 bytes. Other distances, several streams in turns and `rep movsb` gain nothing.
// Stores that bypass the cache gain a fifth at 1 MiB, but call and reading of the result together take 1.4 times as long.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <span>

#ifdef __AVX512F__
#include <immintrin.h>
#endif

#include "collectives/detail/operation.hpp"

namespace collectives::detail {

inline constexpr std::size_t kCacheLine = 64;

/// Asks for a line that will be read.
inline void fetch_to_read(const std::byte* place) noexcept {
  __builtin_prefetch(place);
}
/// Asks for a line that will be written.
inline void fetch_to_write(const std::byte* place) noexcept {
#ifdef __x86_64__ // the built-in function would fetch for reading unless the build is for a known processor
  asm volatile("prefetchw %0" : : "m"(*place));
#else
  __builtin_prefetch(place, 1);
#endif
}

/// Copies at most a line. Where a register holds one, GCC's memcpy() would take two (up to 1.1 times as slow).
[[gnu::always_inline]] inline void copy_line(void* to, const void* from, std::size_t bytes) noexcept {
#ifdef __AVX512F__
  if (bytes == kCacheLine) return _mm512_storeu_si512(to, _mm512_loadu_si512(from));
#endif
  std::memcpy(to, from, bytes);
}

/// Calls use(offset, bytes) for the lines of a range, of which the last may be short, and fetch(offset) for each some
/// lines earlier.
template <class Fetch, class Use>
[[gnu::always_inline]] inline void for_each_line(std::size_t range, Fetch fetch, Use use) {
  constexpr std::size_t kAhead = 12 * kCacheLine;
  for (std::size_t at = 0; at < std::min(kAhead, range); at += kCacheLine) fetch(at);
  std::size_t at = 0;
  for (; at + kCacheLine <= range; at += kCacheLine) {
    if (at + kAhead < range) fetch(at + kAhead);
    use(at, kCacheLine);
  }
  if (at < range) use(at, range - at);
}

/// Copies to or from the memory of the node; the ranges do not overlap. Local.
inline void copy_fetching(std::byte* to, const std::byte* from, std::size_t bytes) noexcept {
  for_each_line(
      bytes,
      [=](std::size_t at) {
        fetch_to_read(from + at);
        fetch_to_write(to + at);
      },
      [=](std::size_t at, std::size_t length) { copy_line(to + at, from + at, length); });
}

/// Copies `shared` to `output`, and `input` to `shared`; the ranges do not overlap. Local.
inline void refill_fetching(std::byte* output, std::byte* shared, const std::byte* input, std::size_t bytes) noexcept {
  for_each_line(
      bytes,
      [=](std::size_t at) {
        fetch_to_write(shared + at);
        fetch_to_read(input + at);
        fetch_to_write(output + at);
      },
      [=](std::size_t at, std::size_t length) {
        copy_line(output + at, shared + at, length);
        copy_line(shared + at, input + at, length);
      });
}

/// The ranges of a fold whose result goes to all ranks.
struct SharedFold {
  std::span<std::byte* const> places; ///< by rank: its addends, which get the result; this rank's is only written
  std::size_t rank;                   ///< this one
  const std::byte* input;             ///< its addends; may be its place
  std::size_t bytes;                  ///< of each range
  std::size_t divisor;                ///< of the result; 1: none
};

/// Folds the addends of two ranks or more in their order. Local.
using SharedFoldFunction = void (*)(const SharedFold&);
/// That of an operation that is_defined. Local.
[[nodiscard]] SharedFoldFunction shared_fold_function(Operation operation, ElementType type);

} // namespace collectives::detail
