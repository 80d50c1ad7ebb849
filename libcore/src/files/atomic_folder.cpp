#include "core/files/atomic_folder.hpp"

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <tuple>
#include <utility>

#include <fcntl.h>
#include <fmt/format.h>

#include "core/files/file_system.hpp"
#include "core/files/own_files.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "file_calls.hpp"
#include "permissions.hpp"
#include "retries.hpp"

namespace core {
namespace {

std::string without_slashes(const std::string& path) {
  return path.substr(0, path.find_last_not_of('/') + 1);
}

/// Empty if nothing speaks against replacing a folder that exists.
std::string why_folder_must_stay(const std::string& folder) {
  if (retry_access(folder, R_OK | W_OK | X_OK) != 0) return reason_text(errno);
  if (std::string reason = why_not_replaceable(folder); !reason.empty()) return reason + "; name a folder inside it";
  if (std::error_code unknown; std::filesystem::equivalent(folder, ".", unknown))
    return "it is the working directory; name a folder inside it";
  const FolderContent content = folder_content(folder);
  if (content.foreign.empty()) return {};
  return fmt::format(
      "the folder would be replaced, and it holds '{}', which is no part of an earlier result{}; remove the folder "
      "yourself, or name another",
      content.foreign.back(),
      content.has_own() ? ", or was changed" : " that Superstep has marked (0.3.0 marked none)");
}

/// Renames `made` to `folder`. Returns the name that the earlier folder has now, if there was one.
std::string swap_into_place(const std::string& made, const std::string& folder) {
  if (renameat2(AT_FDCWD, made.c_str(), AT_FDCWD, folder.c_str(), RENAME_EXCHANGE) == 0) return made;
  // There is no earlier one, or the file system is a network's.
  std::string aside = path_exists(folder) ? temporary_name(folder) : "";
  if (!aside.empty() && retry_rename(folder, aside) != 0) throw_system("replace", folder, errno);
  if (retry_rename(made, folder) == 0) return aside;
  const int reason = errno;
  if (!aside.empty()) std::ignore = retry_rename(aside, folder);
  throw_system("write", folder, reason);
}

void replace_folder(const std::string& made, const std::string& path) {
  const std::string folder = without_slashes(path);
  std::string earlier;
  try {
    require_replaceable_folder(path);
    earlier = swap_into_place(made, folder);
  } catch (const Error& error) {
    throw Error(fmt::format("{}; the complete result is in {}", error.what(), made));
  }
  synchronise_directory_of(folder);
  if (!earlier.empty()) std::ignore = remove_own_files(earlier); // a failure costs disk space only
}

} // namespace

void require_replaceable_folder(const std::string& path) {
  const std::filesystem::path folder = without_slashes(path);
  const auto refuse = [&](const std::string& reason) { throw InputError("cannot write " + path + ": " + reason); };
  if (folder.filename().empty() || folder.filename() == "." || folder.filename() == "..") refuse("name a new folder");
  if (struct stat status{}; retry_lstat(folder, status) == 0) {
    if (!S_ISDIR(status.st_mode)) refuse("that is a file or a link, not a folder");
    if (const std::string reason = why_folder_must_stay(folder); !reason.empty()) refuse(reason);
  } else if (errno != ENOENT) {
    refuse(reason_text(errno));
  }
  const TemporaryFile probe(temporary_name(folder));
  if (Descriptor(retry_open(probe.path(), O_WRONLY | O_CREAT)).get() < 0) refuse(reason_text(errno));
}

AtomicFolder::AtomicFolder(const Communicator& comm, std::string path, std::string part)
    : comm_(comm), path_(std::move(path)), part_name_(std::move(part)) {
  const std::string folder = without_slashes(path_);
  require_shared_directory(comm_, directory_of(folder));
  temporary_ = broadcast_string(comm_, temporary_name(folder), 0);
  try {
    agree(comm_, [&] {
      if (comm_.rank() != 0) return;
      if (const std::error_code error = make_directories(temporary_)) throw_system("write", path_, error.value());
      copy_permissions(folder, temporary_, S_IRWXU);
    });
    agree(comm_, [&] { part_.emplace(temporary_ + '/' + part_name_); });
  } catch (...) {
    discard();
    throw;
  }
}

AtomicFolder::~AtomicFolder() {
  discard();
}

/// By all ranks, as any of them may have died.
void AtomicFolder::discard() noexcept {
  part_.reset();
  if (!temporary_.empty()) std::ignore = remove_own_files(temporary_);
}

void AtomicFolder::write(std::string_view bytes) {
  if (part_) part_->write(bytes);
}

void AtomicFolder::complete_file(AtomicFile& file, const std::string& name) const {
  const std::string path = temporary_ + '/' + name, earlier = path_ + '/' + name;
  claim_file(path);
  file.commit();
  seal_file(path);
  copy_permissions(path_exists(earlier) ? earlier : path_ + "/_SUCCESS", path);
}

void AtomicFolder::commit() {
  agree(comm_, [&] {
    if (part_) complete_file(*part_, part_name_);
    if (comm_.rank() != 0) return;
    AtomicFile success(temporary_ + "/_SUCCESS");
    complete_file(success, "_SUCCESS");
  });
  // From here on the folder is rank 0's: another rank that learns of a death must not empty it while it is renamed.
  if (comm_.rank() != 0) temporary_.clear();
  barrier(comm_);
  agree(comm_, [&] {
    if (comm_.rank() != 0) return;
    synchronise_directory_of(temporary_ + "/_SUCCESS");
    replace_folder(std::exchange(temporary_, {}), path_);
  });
}

} // namespace core
