#include "permissions.hpp"

#include <cerrno>
#include <vector>

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include "file_calls.hpp"
#include "retries.hpp"

namespace core {
namespace {

void copy_attribute(const char* name, const std::string& earlier, const std::string& made) {
  const ssize_t length = getxattr(earlier.c_str(), name, nullptr, 0);
  if (length < 0 && errno == ENODATA) removexattr(made.c_str(), name); // inherited from the directory
  if (length <= 0) return;
  std::vector<char> value(static_cast<std::size_t>(length));
  if (getxattr(earlier.c_str(), name, value.data(), value.size()) == length)
    setxattr(made.c_str(), name, value.data(), value.size(), 0);
}

} // namespace

void copy_permissions(const std::string& earlier, const std::string& made, mode_t added) {
  struct stat status {};
  if (retry_stat(earlier, status) != 0) {
    if (errno != ENOENT && errno != ENOTDIR) throw_unreadable(earlier, errno);
    return;
  }
  mode_t mode = (status.st_mode & (S_ISDIR(status.st_mode) ? ALLPERMS : ACCESSPERMS)) | added;
  const bool has_group = chown(made.c_str(), status.st_uid, status.st_gid) == 0 ||
                         chown(made.c_str(), static_cast<uid_t>(-1), status.st_gid) == 0;
  if (!has_group) mode = (mode & ~mode_t{S_IRWXG}) | ((mode & S_IRWXO) << 3); // another group gets what all others have
  for (const char* name : {"system.posix_acl_access", "system.posix_acl_default"}) copy_attribute(name, earlier, made);
  retry([&] { return chmod(made.c_str(), mode) == 0 ? 0 : errno; });
}

std::string why_not_replaceable(const std::string& path) {
  struct stat status {};
  struct stat parent {};
  if (retry_lstat(path, status) != 0 || retry_stat(directory_of(path), parent) != 0) return {};
  if (S_ISDIR(status.st_mode) && status.st_dev != parent.st_dev) return "it is a mount point";
  if ((status.st_mode & S_IWUSR) == 0 && retry_access(path, W_OK) != 0) return "it is write-protected";
#ifdef STATX_ATTR_IMMUTABLE
  constexpr unsigned kMountRoot = 0x2000; // STATX_ATTR_MOUNT_ROOT of Linux 5.8, which also tells of bind mounts
  if (struct statx more{}; statx(AT_FDCWD, path.c_str(), AT_SYMLINK_NOFOLLOW, 0, &more) == 0) {
    if ((more.stx_attributes & kMountRoot) != 0) return "it is a mount point";
    if ((more.stx_attributes & (STATX_ATTR_IMMUTABLE | STATX_ATTR_APPEND)) != 0) return "it is immutable";
  }
#endif
  const uid_t user = geteuid();
  if ((parent.st_mode & S_ISVTX) != 0 && user != 0 && user != status.st_uid && user != parent.st_uid)
    return "it belongs to another user";
  return {};
}

} // namespace core
