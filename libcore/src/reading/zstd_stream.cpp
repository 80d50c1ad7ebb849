#include <new>
#include <string>

#include <fmt/format.h>
#include <zstd.h>
#include <zstd_errors.h>

#include "buffered_stream.hpp"
#include "core/threads/memory.hpp"

namespace core {
namespace {

/// The largest window that is accepted, as a power of two: what `zstd --long=31` may have used, where a rank can have a
/// quarter of the machine's memory for it, and at least what the zstd program itself accepts.
[[nodiscard]] int largest_window() {
  int largest = 31;
  while (largest > 27 && (std::uint64_t{1} << largest) > machine_bytes() / 4) --largest;
  return largest;
}

class ZstdStream final : public BufferedStream {
 public:
  explicit ZstdStream(const InputFile& file)
      : BufferedStream(file), stream_(ZSTD_createDStream()), window_(largest_window()) {
    if (!stream_) throw std::bad_alloc();
    ZSTD_DCtx_setParameter(stream_.get(), ZSTD_d_windowLogMax, window_);
  }

 private:
  DecodeStep decode(std::span<char> input, std::span<char> output) override {
    if (input.empty() && between_frames_) return {0, 0, true};
    ZSTD_inBuffer in{input.data(), input.size(), 0};
    ZSTD_outBuffer out{output.data(), output.size(), 0};
    const std::size_t result = ZSTD_decompressStream(stream_.get(), &out, &in);
    if (ZSTD_isError(result) != 0) return {0, 0, true, why(result)};
    between_frames_ = result == 0; // a frame is complete and all of it has been handed out
    if (input.empty() && !between_frames_ && out.pos == 0)
      return {0, 0, true, "the zstd data end too early: is the file complete?"};
    return {in.pos, out.pos};
  }

  [[nodiscard]] std::string why(std::size_t result) const {
    switch (ZSTD_getErrorCode(result)) {
      case ZSTD_error_frameParameter_windowTooLarge:
        return fmt::format(
            "the zstd data need a window of more than {} MiB, for which there is no room: compress them "
            "with a smaller one",
            (std::uint64_t{1} << window_) >> 20);
      case ZSTD_error_memory_allocation: return "there is no memory for the window that the zstd data need";
      default: return fmt::format("the zstd data are damaged ({})", ZSTD_getErrorName(result));
    }
  }

  struct Free {
    void operator()(ZSTD_DStream* stream) const noexcept { ZSTD_freeDStream(stream); }
  };
  std::unique_ptr<ZSTD_DStream, Free> stream_;
  int window_;
  bool between_frames_ = true;
};

} // namespace

std::unique_ptr<CompressedStream> open_zstd(const InputFile& file) {
  return std::make_unique<ZstdStream>(file);
}

} // namespace core
