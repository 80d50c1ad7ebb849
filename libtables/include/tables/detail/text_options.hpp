// The options of readers of text that users can set.
#pragma once

#include <cstddef>

namespace tables {

/// Whether the first line of a table or an edge list names its columns. automatic: told by the first lines.
enum class TableHeader { automatic, yes, no };

/// Sizes of the reader's buffers. Tests lower them to meet every boundary in a small file.
struct TextLimits {
  std::size_t block_bytes = std::size_t{256} << 10; ///< read at once by a thread: stays in the cache
  std::size_t longest_line = std::size_t{64} << 20; ///< longer lines, comments too, are refused
  /// Ranks, and on a rank threads, get the lines in the order of the file. Plain files are dealt out so anyway; a
  /// compressed one is then parsed by one rank alone.
  bool in_order = false;
};

} // namespace tables
