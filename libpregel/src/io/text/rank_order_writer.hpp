// Text that all ranks write into one file, in rank order. Every rank's lines follow those of the rank before it,
// because the partition is by ranges. So each rank formats its part twice, some megabytes at a time: once to learn how
// long it is, then, at the place that follows from the lengths of the others, to write it. Formatting twice takes less
// time than keeping the text would take memory: 16 million edges are 220 MB.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/detail/function_ref.hpp"
#include "core/files/atomic_file.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "text_buffer.hpp"

namespace pregel {

/// Hands the text on, once it has become a chunk.
struct LineDone {
  static constexpr std::size_t kChunkBytes = std::size_t{1} << 22;

  TextBuffer& text;
  core::FunctionRef<void(std::string_view)> take;

  void operator()() const {
    if (text.view().size() < kChunkBytes) return;
    take(text.view());
    text.clear();
  }
};

/// A section of a file, which begins where the one before ends on the last rank. The functions are called twice for each
/// batch, and must do the same both times.
struct TextSection {
  std::size_t batches = 1; ///< the same on all ranks
  std::function<void(std::size_t batch)>
      fetch{}; ///< gets what the batch needs from other ranks; may be unset. Collective.
  /// Appends this rank's lines of the batch to the text, and calls `line_done()` after each. Local.
  std::function<void(std::size_t batch, TextBuffer& text, const LineDone& line_done)> append_lines;
};

/// Returns the bytes written by all. Collective.
std::uint64_t write_sections_in_rank_order(const core::Communicator& comm, const std::string& path,
                                           std::span<const TextSection> sections);

/// The same for one section of one batch, with `append_lines(text, line_done)`.
template <class AppendLines>
std::uint64_t write_in_rank_order(const core::Communicator& comm, const std::string& path,
                                  const AppendLines& append_lines) {
  const TextSection section{
      .append_lines = [&](std::size_t, TextBuffer& text, const LineDone& done) { append_lines(text, done); }};
  return write_sections_in_rank_order(comm, path, std::span(&section, 1));
}

} // namespace pregel
