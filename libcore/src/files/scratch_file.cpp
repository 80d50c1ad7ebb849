#include "core/files/scratch_file.hpp"

#include <cerrno>
#include <cstdlib>
#include <string>

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include "core/error.hpp"
#include "file_calls.hpp"

namespace core {
namespace {

std::string about_scratch(const std::string& reason) {
  return fmt::format("cannot keep a temporary file in {} (TMPDIR): {}", large_files_directory(), reason);
}

} // namespace

std::string large_files_directory() {
  const char* const chosen = std::getenv("TMPDIR");
  return chosen != nullptr && *chosen != '\0' ? chosen : "/var/tmp";
}

ScratchFile::~ScratchFile() {
  if (descriptor_ >= 0) (void)close(descriptor_);
}

void ScratchFile::append(std::span<const std::byte> bytes) {
  if (descriptor_ < 0) {
    require_on_disk(large_files_directory());
    descriptor_ = open_nameless(large_files_directory());
    if (descriptor_ < 0) throw InputError(about_scratch(reason_text(errno)));
  }
  if (const int reason = write_all(descriptor_, reinterpret_cast<const char*>(bytes.data()), bytes.size(), -1))
    throw Error(about_scratch(reason_text(reason)));
}

void ScratchFile::read(std::uint64_t offset, std::span<std::byte> bytes) const {
  while (!bytes.empty()) {
    const ssize_t got = pread(descriptor_, bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) throw Error(about_scratch(got == 0 ? "it has been cut short" : reason_text(errno)));
    bytes = bytes.subspan(static_cast<std::size_t>(got));
    offset += static_cast<std::uint64_t>(got);
  }
}

void ScratchFile::read_ahead(std::uint64_t offset, std::uint64_t bytes) const noexcept {
  (void)posix_fadvise(descriptor_, static_cast<off_t>(offset), static_cast<off_t>(bytes), POSIX_FADV_WILLNEED);
}

} // namespace core
