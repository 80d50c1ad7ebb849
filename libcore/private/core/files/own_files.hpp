// Superstep removes only what it can prove that it wrote, and a name is no proof. A checkpoint or a result folder has
// a manifest, .superstep.manifest-*, that covers all its files. A file that is claimed by itself has an empty marker
// beside it, .superstep.NAME.SEAL, as had all files of release 0.4.0. Both are tied to one of two things:
//
//   the folder's name      for working files. They stay ours when damaged, but not in a copy under another name.
//   the file's content     for results: its size and first 64 KiB. They stay ours when moved, but not when rewritten.
//
// A temporary file needs no marker: its random name has nine check digits. All functions are local.
#pragma once

#include <string>
#include <system_error>
#include <vector>

namespace core {

/// Marks a working file that is about to be written. Throws Error if the name is taken by what is not ours.
void claim_file(const std::string& path);
/// Marks an existing working file, whose content the caller has recognised. Throws Error.
void adopt_file(const std::string& path);

/// The entries of a folder, sorted. A folder that is absent, a file or a link has none.
struct FolderContent {
  std::vector<std::string> own;     ///< regular files that Superstep wrote
  std::vector<std::string> markers; ///< and manifests; also those whose files are absent
  std::vector<std::string> foreign; ///< all else

  /// Whether there is anything that remove_own_files() would remove.
  [[nodiscard]] bool has_own() const noexcept { return !own.empty() || !markers.empty(); }
};
/// Throws UnreadableError.
[[nodiscard]] FolderContent folder_content(const std::string& folder);

/// Removes the files of `folder` that Superstep wrote, and then the folder if that has left it empty. It follows no link
/// and enters no subfolder. Several processes may call it at once.
[[nodiscard]] std::error_code remove_own_files(const std::string& folder);
/// Removes one working file, if it is claimed; std::errc::no_such_file_or_directory if it is not.
[[nodiscard]] std::error_code remove_own_file(const std::string& path);

} // namespace core
