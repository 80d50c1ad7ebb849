// A compressed file as a stream of inflated bytes: gzip, zstd, xz or bzip2.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/reading/input_file.hpp"

namespace core {

/// Decompresses a file from its beginning. All functions are local.
class CompressedStream {
 public:
  CompressedStream() = default;
  CompressedStream(const CompressedStream&) = delete;
  CompressedStream& operator=(const CompressedStream&) = delete;
  virtual ~CompressedStream() = default;

  /// Inflates up to `count` bytes into `data`. Returns fewer only when the stream has ended: at its end, or where it is
  /// damaged (failure()).
  [[nodiscard]] virtual std::size_t read(char* data, std::size_t count) = 0;

  /// True when no bytes are left, at the end or because of damage.
  [[nodiscard]] bool ended() const noexcept { return ended_; }
  /// Why the stream ended before its time; empty when it is sound.
  [[nodiscard]] const std::string& failure() const noexcept { return failure_; }

 protected:
  /// For derived classes: the end has been reached.
  void end() noexcept { ended_ = true; }
  /// For derived classes: the stream is damaged; failure() returns `reason`.
  void fail(std::string reason) {
    failure_ = std::move(reason);
    ended_ = true;
  }

 private:
  bool ended_ = false;
  std::string failure_;
};

/// True if the file begins like one of a supported compression. Throws OrderedInputError, which names the format, for
/// other compressions and for archives. Local.
[[nodiscard]] bool is_compressed(const InputFile& file);
/// The compression or archive format of a file that begins with `head`: "gzip"; empty for others. 16 bytes are enough.
/// Local.
[[nodiscard]] std::string_view compression_in(std::string_view head);
/// The endings of the names of compressed files: ".gz". Local.
[[nodiscard]] std::vector<std::string_view> compression_endings();
/// The name without such an ending: "a.csv" of "a.csv.xz". Local.
[[nodiscard]] std::string_view unpacked_name(std::string_view path);
/// Opens a file for which is_compressed() is true; `file` must outlive the stream. Local.
[[nodiscard]] std::unique_ptr<CompressedStream> open_compressed(const InputFile& file);

} // namespace core
