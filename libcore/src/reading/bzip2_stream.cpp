#include <new>

#include <bzlib.h>

#include "buffered_stream.hpp"

namespace core {
namespace {

class Bzip2Stream final : public BufferedStream {
 public:
  explicit Bzip2Stream(const InputFile& file) : BufferedStream(file) { start(); }
  ~Bzip2Stream() override { BZ2_bzDecompressEnd(&stream_); }

 private:
  void start() {
    stream_ = {};
    if (BZ2_bzDecompressInit(&stream_, 0, 0) != BZ_OK) throw std::bad_alloc();
  }

  DecodeStep decode(std::span<char> input, std::span<char> output) override {
    if (input.empty() && between_streams_) return {0, 0, true};
    stream_.next_in = input.data();
    stream_.avail_in = static_cast<unsigned>(input.size());
    stream_.next_out = output.data();
    stream_.avail_out = static_cast<unsigned>(output.size());
    const int result = BZ2_bzDecompress(&stream_);
    DecodeStep progress{input.size() - stream_.avail_in, output.size() - stream_.avail_out};
    if (result == BZ_MEM_ERROR) throw std::bad_alloc();
    if (result == BZ_STREAM_END) {
      BZ2_bzDecompressEnd(&stream_);
      start();
    } else if (result != BZ_OK) {
      progress.failure = result == BZ_DATA_ERROR_MAGIC
                             ? "something that is not bzip2 data follows the end of the bzip2 data"
                             : "the bzip2 data are damaged";
    } else if (input.empty() && progress.written == 0) {
      progress.failure = "the bzip2 data end too early: is the file complete?";
    }
    progress.is_last = !progress.failure.empty();
    between_streams_ = result == BZ_STREAM_END;
    return progress;
  }

  bz_stream stream_{};
  bool between_streams_ = true;
};

} // namespace

std::unique_ptr<CompressedStream> open_bzip2(const InputFile& file) {
  return std::make_unique<Bzip2Stream>(file);
}

} // namespace core
