#include "data/byte_source.hpp"

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>

#include "core/error.hpp"

namespace ps {

ByteSource::ByteSource(const std::string& path) : file_(path) {
  if (core::is_compressed(file_)) stream_ = core::open_compressed(file_);
}

std::size_t ByteSource::read(std::span<char> bytes) {
  if (stream_) {
    const std::size_t got = stream_->read(bytes.data(), bytes.size());
    if (!stream_->failure().empty()) throw core::InputError(fmt::format("{}: {}", path(), stream_->failure()));
    return got;
  }
  const auto count = static_cast<std::size_t>(std::min<std::uint64_t>(bytes.size(), file_.size() - offset_));
  file_.read_at(bytes.data(), count, offset_);
  offset_ += count;
  return count;
}

std::string name_of(const std::string& path) {
  return std::filesystem::path(path.substr(0, path.find_last_not_of('/') + 1)).filename().string();
}

} // namespace ps
