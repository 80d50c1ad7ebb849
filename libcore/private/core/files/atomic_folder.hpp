// A folder of results that is either complete or absent. It is written under a temporary name and then renamed. It
// replaces an earlier folder only if Superstep wrote every file in it (own_files.hpp), and takes over its permissions.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/files/atomic_file.hpp"
#include "core/mpi/communicator.hpp"

namespace core {

namespace detail {
class FolderPart; // src/files/folder_part.hpp
} // namespace detail

/// Throws InputError unless an AtomicFolder can take this name. Local.
void require_replaceable_folder(const std::string& path);

/// Each rank writes one part. Errors of collective members are thrown on all ranks. `comm` must outlive the folder.
class AtomicFolder {
 public:
  /// `part` is the name of this rank's file. Collective.
  AtomicFolder(const Communicator& comm, std::string path, std::string part);
  /// Removes what was not committed.
  ~AtomicFolder();
  AtomicFolder(const AtomicFolder&) = delete;
  AtomicFolder& operator=(const AtomicFolder&) = delete;

  /// Appends to this rank's part. Local.
  void write(std::string_view bytes);
  /// Adds an empty file _SUCCESS, and gives the folder its name. If only that fails, the error names the temporary
  /// folder, which is kept. Collective.
  void commit();

 private:
  void complete_files();
  void remove_earlier_folder();
  void discard() noexcept;

  const Communicator& comm_;
  std::string path_;
  std::string temporary_; // empty once it is no longer this rank's to remove
  std::string discarded_; // its name while it is removed after a failure
  std::unique_ptr<detail::FolderPart> part_;
};

} // namespace core
