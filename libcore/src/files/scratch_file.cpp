#include "core/detail/files/scratch_file.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <mutex>
#include <string>

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "core/error.hpp"
#include "scratch_calls.hpp"

namespace core {
namespace {

std::mutex directory_mutex;
std::atomic<std::uint64_t> scratch_bytes{0};

/// Never destroyed: arrays may move while static objects go.
std::string& chosen_directory() {
  static auto* const directory = new std::string; // NOLINT(cppcoreguidelines-owning-memory)
  return *directory;
}

std::string about_scratch(const std::string& reason) {
  const std::string directory = large_files_directory();
  const std::scoped_lock lock(directory_mutex);
  return fmt::format("cannot keep a temporary file in {}{}: {}", directory,
                     chosen_directory().empty() ? " (TMPDIR)" : "", reason);
}

/// Whether a write fails at once if there is no room for it.
bool reports_at_once(int descriptor) {
  constexpr std::array<long, 4> kLocalSystems{EXT4_SUPER_MAGIC, XFS_SUPER_MAGIC, BTRFS_SUPER_MAGIC,
                                              OVERLAYFS_SUPER_MAGIC};
  struct statfs system {};
  return fstatfs(descriptor, &system) == 0 && std::ranges::count(kLocalSystems, static_cast<long>(system.f_type)) != 0;
}

} // namespace

std::string large_files_directory() {
  const std::scoped_lock lock(directory_mutex);
  if (!chosen_directory().empty()) return chosen_directory();
  const char* const chosen = std::getenv("TMPDIR");
  return chosen != nullptr && *chosen != '\0' ? chosen : "/var/tmp";
}

void detail::require_large_files_directory(const std::string& directory) {
  require_on_disk(directory);
}

void detail::choose_large_files_directory(const std::string& directory) {
  if (!directory.empty()) require_on_disk(directory);
  const std::scoped_lock lock(directory_mutex);
  chosen_directory() = directory;
}

std::uint64_t detail::bytes_of_a_scratch_file(std::uint64_t bytes_so_far) noexcept {
  return std::max(std::uint64_t{64} << 20, bytes_so_far / 16);
}

std::uint64_t counted_scratch_bytes() noexcept {
  return scratch_bytes;
}

void count_scratch_bytes(std::uint64_t bytes) noexcept {
  scratch_bytes += bytes;
}

void throw_scratch_error(int reason) {
  throw Error(about_scratch(reason_text(reason)));
}

Descriptor open_scratch_file() {
  const std::string directory = large_files_directory();
  require_on_disk(directory);
  Descriptor file(open_nameless(directory));
  if (file.get() < 0) throw InputError(about_scratch(reason_text(errno)));
  return file;
}

void write_scratch(int descriptor, std::span<const std::byte> bytes, std::uint64_t offset) {
  const off_t place = offset == kAtTheEnd ? -1 : static_cast<off_t>(offset);
  if (const int reason = write_all(descriptor, reinterpret_cast<const char*>(bytes.data()), bytes.size(), place))
    throw_scratch_error(reason);
  count_scratch_bytes(bytes.size());
}

void confirm_scratch(int descriptor) {
  if (reports_at_once(descriptor)) return;
  if (const int reason = synchronise(descriptor)) throw_scratch_error(reason);
}

ScratchFile::~ScratchFile() {
  if (descriptor_ >= 0) (void)close(descriptor_);
}

void ScratchFile::append(std::span<const std::byte> bytes) {
  if (descriptor_ < 0) descriptor_ = open_scratch_file().release();
  write_scratch(descriptor_, bytes, kAtTheEnd);
  is_confirmed_ = false;
}

void ScratchFile::read(std::uint64_t offset, std::span<std::byte> bytes) const {
  if (!is_confirmed_.exchange(true)) confirm_scratch(descriptor_);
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
