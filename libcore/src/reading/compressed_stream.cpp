// The table of compressions: what their files begin with, what their names end with, what inflates them, and whether
// they are written.
#include "core/reading/compressed_stream.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <iterator>
#include <string_view>

#include <fmt/format.h>

#include "buffered_stream.hpp"
#include "core/files/compression.hpp"
#include "core/mpi/agreement.hpp"
#include "gzip_stream.hpp"

namespace core {
namespace {

using namespace std::string_view_literals;
using Open = std::unique_ptr<CompressedStream> (*)(const InputFile&);

struct Format {
  const char* name;
  std::string_view ending; // of file names; empty for those that are not read
  std::string_view magic;
  std::size_t offset; // of the magic
  Open open;          // null where it is not read
  Compression written = Compression::none;
};

std::unique_ptr<CompressedStream> open_gzip(const InputFile& file) {
  return std::make_unique<GzipStream>(file);
}

constexpr Format kFormats[] = {
    {"gzip", ".gz", "\x1f\x8b"sv, 0, open_gzip, Compression::gzip},
    {"zstd", ".zst", "\x28\xb5\x2f\xfd"sv, 0, open_zstd, Compression::zstd},
    {"xz", ".xz", "\xfd\x37zXZ\0"sv, 0, open_xz},
    {"bzip2", ".bz2", "1AY&SY"sv, 4, open_bzip2},                   // after BZh and a digit
    {"bzip2", ".bz2", "\x17\x72\x45\x38\x50\x90"sv, 4, open_bzip2}, // nothing, compressed
    {"lz4", "", "\x04\x22\x4d\x18"sv, 0, nullptr},
    {"zip", "", "PK\x03\x04"sv, 0, nullptr},
    {"7z", "", "7z\xbc\xaf\x27\x1c"sv, 0, nullptr},
    {"rar", "", "Rar!\x1a\x07"sv, 0, nullptr},
    {"compress (.Z)", "", "\x1f\x9d"sv, 0, nullptr},
    {"lzip", "", "LZIP\x01"sv, 0, nullptr},
    {"snappy", "", "\xff\x06\0\0sNaPpY"sv, 0, nullptr},
};

/// Skippable frames (RFC 8878, section 3.1.2), which zstd and lz4 share, may stand before the first frame of data.
/// Returns where that begins.
[[nodiscard]] std::uint64_t skip_frames(const InputFile& file) {
  std::uint64_t position = 0;
  std::array<unsigned char, 8> head{};
  while (position + head.size() <= file.size()) {
    file.read_at(reinterpret_cast<char*>(head.data()), head.size(), position);
    if ((head[0] & 0xf0) != 0x50 || head[1] != 0x2a || head[2] != 0x4d || head[3] != 0x18) break;
    std::uint64_t size = 0;
    for (int byte = 7; byte >= 4; --byte) size = size << 8 | head[static_cast<std::size_t>(byte)];
    position += head.size() + size;
  }
  return position;
}

/// Nothing for bytes that begin no compressed file.
[[nodiscard]] const Format* format_in(std::string_view head) {
  for (const Format& format : kFormats) {
    const bool matches = head.size() > format.offset && head.substr(format.offset).starts_with(format.magic);
    if (matches && (format.offset == 0 || head.starts_with("BZh"))) return &format;
  }
  return nullptr;
}

/// Nothing for a file that is not compressed.
[[nodiscard]] const Format* format_of(const InputFile& file) {
  const std::uint64_t begin = skip_frames(file);
  if (begin > 0 && begin >= file.size()) return &kFormats[1]; // frames without data
  std::array<char, 16> bytes{};
  const auto count = static_cast<std::size_t>(std::min<std::uint64_t>(bytes.size(), file.size() - begin));
  file.read_at(bytes.data(), count, begin);
  return format_in({bytes.data(), count});
}

/// Nothing for names that end like no compressed file's.
[[nodiscard]] const Format* format_named_by(std::string_view path) {
  const auto* const found = std::ranges::find_if(
      kFormats, [path](const Format& format) { return !format.ending.empty() && path.ends_with(format.ending); });
  return found == std::end(kFormats) ? nullptr : found;
}

} // namespace

bool is_compressed(const InputFile& file) {
  const Format* const format = format_of(file);
  if (format == nullptr) return false;
  if (format->open != nullptr) return true;
  throw OrderedInputError(
      fmt::format("{}:1: this is a file of {}, which is not read: unpack it first", file.path(), format->name), 1);
}

std::unique_ptr<CompressedStream> open_compressed(const InputFile& file) {
  return format_of(file)->open(file);
}

std::string_view compression_in(std::string_view head) {
  const Format* const format = format_in(head);
  return format == nullptr ? std::string_view() : format->name;
}

std::vector<std::string_view> compression_endings() {
  std::vector<std::string_view> endings;
  for (const Format& format : kFormats) {
    if (!format.ending.empty() && std::ranges::find(endings, format.ending) == endings.end())
      endings.push_back(format.ending);
  }
  return endings;
}

std::string_view unpacked_name(std::string_view path) {
  const Format* const format = format_named_by(path);
  return format == nullptr ? path : path.substr(0, path.size() - format->ending.size());
}

Compression compression_of(std::string_view path) noexcept {
  const Format* const format = format_named_by(path);
  return format == nullptr ? Compression::none : format->written;
}

} // namespace core
