// Text that all ranks write into one file, in rank order. Every rank's lines follow those of the rank before it,
// because the partition is by ranges. So each rank formats its part twice, some megabytes at a time: once to learn how
// long it is, then, at the place that follows from the lengths of the others, to write it. Formatting twice takes less
// time than keeping the text would take memory: 16 million edges are 220 MB.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/files/atomic_file.hpp"
#include "core/function_ref.hpp"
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

/// `append_lines(section, text, line_done)` appends this rank's lines of a section to `text` and calls `line_done()` after
/// each; it is called twice and must do the same both times. A section begins where the one before ends on the last rank.
/// Returns the bytes written by all. Collective.
std::uint64_t write_sections_in_rank_order(
    const core::Communicator& comm, const std::string& path, std::size_t sections,
    core::FunctionRef<void(std::size_t, TextBuffer&, const LineDone&)> append_lines);

/// The same for one section, with `append_lines(text, line_done)`.
template <class AppendLines>
std::uint64_t write_in_rank_order(const core::Communicator& comm, const std::string& path,
                                  const AppendLines& append_lines) {
  return write_sections_in_rank_order(
      comm, path, 1, [&](std::size_t, TextBuffer& text, const auto& done) { append_lines(text, done); });
}

} // namespace pregel
