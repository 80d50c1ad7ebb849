#include "core/files/own_files.hpp"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <optional>
#include <span>
#include <string_view>

#include <fcntl.h>
#include <fmt/format.h>

#include "core/files/checksum.hpp"
#include "core/files/file_system.hpp"
#include "file_calls.hpp"
#include "retries.hpp"

namespace core {
namespace {

using Path = std::filesystem::path;

constexpr std::string_view kMarkerPrefix = ".superstep.";
constexpr std::string_view kFolderSeal = "folder-", kContentSeal = "content-";
constexpr std::size_t kSealedBytes = std::size_t{64} << 10;

std::optional<struct stat> entry_status(const Path& path) {
  struct stat status {};
  if (retry_lstat(path, status) == 0) return status;
  if (errno != ENOENT && errno != ENOTDIR && errno != ENAMETOOLONG) throw_unreadable(path, errno);
  return std::nullopt;
}

/// A marker's name without its checksum.
std::string marker_stem(const Path& file, std::string_view seal) {
  return fmt::format("{}{}.{}", kMarkerPrefix, file.filename().string(), seal);
}

Path marker_path(const Path& file, std::string_view seal, std::string_view sealed) {
  const std::uint32_t checksum = checkpoint::checksum_of(std::as_bytes(std::span(sealed)));
  return file.parent_path() / fmt::format("{}{:08x}", marker_stem(file, seal), checksum);
}

Path working_marker(const Path& file) {
  return marker_path(file, kFolderSeal, file.parent_path().filename().string());
}

/// Empty if the file has vanished.
Path result_marker(const Path& file) {
  const Descriptor opened(retry_open(file, O_RDONLY));
  if (opened.get() < 0 && errno == ENOENT) return {};
  struct stat status {};
  if (opened.get() < 0 || retry_fstat(opened.get(), status) != 0) throw_unreadable(file, errno);
  std::string head(std::min(kSealedBytes, static_cast<std::size_t>(status.st_size)), '\0');
  for (std::size_t done = 0; done < head.size();) {
    const ssize_t got = retry_pread(opened.get(), std::as_writable_bytes(std::span(head)).subspan(done), done);
    if (got <= 0) throw_unreadable(file, got == 0 ? EIO : errno);
    done += static_cast<std::size_t>(got);
  }
  return marker_path(file, kContentSeal, head + std::to_string(status.st_size));
}

/// False for the markers in a copy of a working folder.
bool is_marker_here(const Path& path) {
  const std::string name = path.filename();
  const std::size_t point = name.rfind('.');
  if (!name.starts_with(kMarkerPrefix) || point <= kMarkerPrefix.size()) return false;
  const Path file = path.parent_path() / name.substr(kMarkerPrefix.size(), point - kMarkerPrefix.size());
  return name.starts_with(marker_stem(file, kContentSeal)) || path == working_marker(file);
}

/// `entries` are those of the file's folder, sorted.
bool has_marker(const Path& file, const std::vector<std::string>& entries) {
  if (std::ranges::binary_search(entries, working_marker(file).filename().string())) return true;
  const std::string stem = marker_stem(file, kContentSeal);
  const auto next = std::ranges::lower_bound(entries, stem);
  return next != entries.end() && next->starts_with(stem) && *next == result_marker(file).filename().string();
}

/// What is absent is no error.
std::error_code unlink_file(const Path& path) {
  const int reason = retry([&] { return unlink(path.c_str()) == 0 ? 0 : errno; });
  return {reason == ENOENT ? 0 : reason, std::generic_category()};
}

} // namespace

void adopt_file(const std::string& path) {
  const Descriptor marker(retry_open(working_marker(path), O_WRONLY | O_CREAT | O_NOFOLLOW));
  if (marker.get() < 0) throw_system("create", path, errno);
}

void claim_file(const std::string& path) {
  const std::optional<struct stat> taken = entry_status(path);
  if (taken && !(S_ISREG(taken->st_mode) && entry_status(working_marker(path))))
    throw Error(fmt::format("cannot replace {}: nothing shows that Superstep wrote it; move or remove it", path));
  adopt_file(path);
}

void seal_file(const std::string& path) {
  if (retry_rename(working_marker(path), result_marker(path)) != 0) throw_system("write", path, errno);
}

FolderContent folder_content(const std::string& folder) {
  FolderContent content;
  const std::optional<struct stat> itself = entry_status(folder);
  if (!itself || !S_ISDIR(itself->st_mode)) return content;
  const std::vector<std::string> entries = directory_entries(folder);
  for (const std::string& name : entries) {
    const Path path = Path(folder) / name;
    const std::optional<struct stat> status = entry_status(path);
    if (!status) continue; // another process has removed it
    const bool is_file = S_ISREG(status->st_mode);
    if (is_file && status->st_size == 0 && is_marker_here(path))
      content.markers.push_back(name);
    else if (is_file && (is_temporary_name(name) || has_marker(path, entries)))
      content.own.push_back(name);
    else
      content.foreign.push_back(name);
  }
  return content;
}

std::error_code remove_own_files(const std::string& folder) {
  FolderContent content;
  try {
    content = folder_content(folder);
  } catch (const UnreadableError&) {
    return std::make_error_code(std::errc::io_error);
  }
  // Markers go last, so that a removal that is cut short can be completed.
  for (const std::vector<std::string>* names : {&content.own, &content.markers}) {
    for (const std::string& name : *names)
      if (const std::error_code error = unlink_file(Path(folder) / name)) return error;
  }
  if (content.has_own() || is_temporary_name(folder)) retry([&] { return rmdir(folder.c_str()) == 0 ? 0 : errno; });
  return {};
}

std::error_code remove_own_file(const std::string& path) {
  struct stat status {};
  if (retry_lstat(working_marker(path), status) != 0 || retry_lstat(path, status) != 0)
    return {errno, std::generic_category()};
  if (!S_ISREG(status.st_mode)) return std::make_error_code(std::errc::no_such_file_or_directory);
  return unlink_file(path); // the marker stays for remove_own_files(), as the proof that the folder is ours
}

} // namespace core
