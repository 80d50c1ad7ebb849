// The first lines of a text file, plain or compressed: headers, and what distinguishes one format from another. One
// rank's view; a header is small, so every rank reads it itself.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/detail/function_ref.hpp"
#include "core/reading/compressed_stream.hpp"
#include "core/reading/input_file.hpp"

namespace tables {

/// A line of the head, without its line end.
struct HeadLine {
  std::string text;
  std::uint64_t number = 0; ///< from 1
  std::uint64_t end = 0;    ///< the byte of the (inflated) text at which the next line begins
};

class TextHead {
 public:
  /// InputError if the file cannot be opened. Local.
  explicit TextHead(const std::string& path);

  /// Up to `count` first bytes of the text, after a byte order mark. Local.
  [[nodiscard]] std::string first_bytes(std::size_t count);
  /// Hands the text after a byte order mark to `take`, piece by piece. FileError for data that are damaged. Local.
  void read_pieces(core::FunctionRef<void(std::string_view)> take) &&;
  /// Where the next line begins in the (inflated) text. Local.
  [[nodiscard]] std::uint64_t position() const noexcept { return begin_; }
  /// The next line; nothing at the end of the text. FileError for data that are damaged, and for lines that no one
  /// would call lines. Local.
  [[nodiscard]] std::optional<HeadLine> next();
  /// The same, but what next() refuses ends the text: for a look at lines that will be read again. Local.
  [[nodiscard]] std::optional<HeadLine> next_if_sound();

 private:
  /// Reads on to the end of the next line. Returns why there is none, empty at the end of the text.
  [[nodiscard]] std::string complete_line(std::size_t& end);
  [[nodiscard]] std::optional<HeadLine> take_line(std::size_t end);
  /// Appends more of the text; false at its end, also where that comes too early.
  bool read_more();

  core::InputFile file_;
  std::unique_ptr<core::CompressedStream> stream_;
  std::string text_;
  std::size_t begin_ = 0; // of the next line in text_
  std::uint64_t number_ = 0;
};

// Which format a file is in by its first bytes, where these can belong to no table of edges: other programs' binary
// files and archives, and graphs in formats that are not read.

/// How many first bytes the functions below want to see.
inline constexpr std::size_t kSignatureBytes = 512;

/// Why text that begins so is not read as lines of data, as "this is a GraphML file: ..."; empty where nothing speaks
/// against it. Local.
[[nodiscard]] std::string foreign_format(std::string_view head);

/// Whether the first line that is not empty is the banner of Matrix Market, in capitals or not. Local.
[[nodiscard]] bool is_matrix_market(std::string_view head);

/// FileError at line 1 for a foreign_format(), and for exports such as ORC. `name` is that of all parts of the table. Local.
void require_text(TextHead& head, const std::string& path, const std::string& name = {});

} // namespace tables
