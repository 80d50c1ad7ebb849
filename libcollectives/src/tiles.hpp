// Loops over memory that another core has written, or is about to read.
//
// The processor fetches ahead by itself only within a page, and only for reading, so that a line that is read and then
// written is asked for twice. These loops go tile by tile and ask for the lines that come a little later, for writing
// where they will be written. Measured with an all-reduce of 2 ranks on a Xeon (Skylake), 1 to 16 MiB: 1.3 to 1.5 times
// as fast as whole blocks copied and added; tiles of 256 and 512 bytes are equal, 1024 bytes up to a tenth slower.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstring>

namespace collectives::detail {

inline constexpr std::size_t kFetchedTile = 512, kFetchAhead = 2048;
/// Of a vector: the caller's own buffers are fetched ahead from this size on. Below it they are in the cache, and
/// asking for them costs a tenth.
inline constexpr std::size_t kBeyondTheCache = std::size_t{256} << 10;

/// A tile of a range of bytes. All functions are local.
class Tile {
 public:
  Tile(std::size_t offset, std::size_t range) noexcept
      : at(offset), bytes(std::min(kFetchedTile, range - offset)), has_successor_(offset + kFetchAhead < range) {}

  /// `begin` is that of the range, here and below.
  void fetch_to_read(const std::byte* begin) const noexcept {
    if (!has_successor_) return;
    for (std::size_t line = 0; line < kFetchedTile; line += kLine) __builtin_prefetch(begin + at + kFetchAhead + line);
  }
  void fetch_to_write(const std::byte* begin) const noexcept {
    if (!has_successor_) return;
    for (std::size_t line = 0; line < kFetchedTile; line += kLine) {
#ifdef __x86_64__ // the built-in function would fetch for reading unless the build is for a known processor
      asm volatile("prefetchw (%0)" : : "r"(begin + at + kFetchAhead + line));
#else
      __builtin_prefetch(begin + at + kFetchAhead + line, 1);
#endif
    }
  }
  void copy(std::byte* to, const std::byte* from) const noexcept {
    std::size_t length = bytes;
    asm("" : "+r"(length)); // of a length that it knows to be short, GCC makes a slow `rep movs`
    std::memcpy(to + at, from + at, length);
  }

  const std::size_t at, bytes;

 private:
  static constexpr std::size_t kLine = 64;
  bool has_successor_;
};

/// Calls f(tile) for all tiles of `range` bytes.
template <class F>
void for_each_tile(std::size_t range, F&& f) {
  for (std::size_t at = 0; at < range; at += kFetchedTile) f(Tile(at, range));
}

/// Copies to or from the memory of the node; the ranges do not overlap. Local.
inline void copy_fetching(std::byte* to, const std::byte* from, std::size_t bytes) noexcept {
  for_each_tile(bytes, [&](const Tile& tile) {
    tile.fetch_to_read(from);
    tile.fetch_to_write(to);
    tile.copy(to, from);
  });
}

} // namespace collectives::detail
