// Compressed streams whose decoders work from one buffer of fixed size into another. What a damaged file still gives
// depends on how much is asked for at once, and every rank must see the damage at the same byte.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "core/reading/compressed_stream.hpp"

namespace core {

class BufferedStream : public CompressedStream {
 public:
  [[nodiscard]] std::size_t read(char* data, std::size_t count) final;

 protected:
  explicit BufferedStream(const InputFile& file);

  struct DecodeStep {
    std::size_t taken = 0, written = 0; ///< bytes of the input and of the output
    bool is_last = false;               ///< nothing more can come
    std::string failure{};              ///< why, if that is before its time
  };
  /// Decodes as much as fits; `input` is empty at the end of the file only.
  [[nodiscard]] virtual DecodeStep decode(std::span<char> input, std::span<char> output) = 0;

 private:
  /// Reads more of the file when all input is taken.
  void refill();

  const InputFile& file_;
  std::vector<char> input_, output_;
  std::span<char> waiting_; // input that is not taken yet
  DecodeStep progress_;
  std::size_t handed_out_ = 0; // of output_
  std::uint64_t offset_ = 0;   // in the file, of the next refill
};

/// zstd: frame after frame; skippable frames are skipped (zstd_stream.cpp).
[[nodiscard]] std::unique_ptr<CompressedStream> open_zstd(const InputFile& file);
/// xz: stream after stream (xz_stream.cpp).
[[nodiscard]] std::unique_ptr<CompressedStream> open_xz(const InputFile& file);
/// bzip2: stream after stream (bzip2_stream.cpp).
[[nodiscard]] std::unique_ptr<CompressedStream> open_bzip2(const InputFile& file);

} // namespace core
