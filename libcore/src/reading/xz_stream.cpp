#include <cstdint>
#include <new>

#include <lzma.h>

#include "buffered_stream.hpp"

namespace core {
namespace {

constexpr std::uint64_t kMostMemory = std::uint64_t{2} << 30; // `xz -9` needs 65 MiB

class XzStream final : public BufferedStream {
 public:
  explicit XzStream(const InputFile& file) : BufferedStream(file) {
    if (lzma_stream_decoder(&stream_, kMostMemory, LZMA_CONCATENATED) != LZMA_OK) throw std::bad_alloc();
  }
  ~XzStream() override { lzma_end(&stream_); }

 private:
  DecodeStep decode(std::span<char> input, std::span<char> output) override {
    stream_.next_in = reinterpret_cast<const std::uint8_t*>(input.data());
    stream_.avail_in = input.size();
    stream_.next_out = reinterpret_cast<std::uint8_t*>(output.data());
    stream_.avail_out = output.size();
    const lzma_ret result = lzma_code(&stream_, input.empty() ? LZMA_FINISH : LZMA_RUN);
    if (result == LZMA_MEM_ERROR) throw std::bad_alloc();
    return {input.size() - stream_.avail_in, output.size() - stream_.avail_out, result != LZMA_OK, why(result)};
  }

  [[nodiscard]] static const char* why(lzma_ret result) {
    switch (result) {
      case LZMA_OK:
      case LZMA_STREAM_END: return "";
      case LZMA_BUF_ERROR: return "the xz data end too early: is the file complete?";
      case LZMA_MEMLIMIT_ERROR: return "the xz data need more than 2 GiB of memory: compress them with a usual level";
      default: return "the xz data are damaged"; // also where something else follows them
    }
  }

  lzma_stream stream_ = LZMA_STREAM_INIT;
};

} // namespace

std::unique_ptr<CompressedStream> open_xz(const InputFile& file) {
  return std::make_unique<XzStream>(file);
}

} // namespace core
