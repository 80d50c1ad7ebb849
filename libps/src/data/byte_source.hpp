// The bytes of a file, unpacked if it is compressed, whatever its name (core/reading/compressed_stream.hpp).
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "core/reading/compressed_stream.hpp"
#include "core/reading/input_file.hpp"

namespace ps {

class ByteSource {
 public:
  /// Throws InputError unless `path` is a regular file that can be read, and is of no compression that is not. Local.
  explicit ByteSource(const std::string& path);
  ByteSource(const ByteSource&) = delete;
  ByteSource& operator=(const ByteSource&) = delete;

  /// Fills `bytes` from where the last call ended; fewer than that only at the end of the file. Throws InputError for
  /// compressed data that are damaged or cut short. Local.
  [[nodiscard]] std::size_t read(std::span<char> bytes);

  [[nodiscard]] const std::string& path() const noexcept { return file_.path(); }

 private:
  core::InputFile file_;
  std::unique_ptr<core::CompressedStream> stream_; // of `file_`; null for a plain one
  std::uint64_t offset_ = 0;                       // of the next byte of a plain file
};

/// The path's last part, for messages that need not say where.
[[nodiscard]] std::string name_of(const std::string& path);

} // namespace ps
