#include "file_calls.hpp"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <climits>
#include <filesystem>
#include <fstream>
#include <random>
#include <sstream>
#include <system_error>

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "core/detail/files/checksum.hpp"
#include "core/error.hpp"
#include "core/files/atomic_file.hpp"
#include "core/parse_integer.hpp"
#include "permissions.hpp"
#include "retries.hpp"

namespace core {

void throw_system(const char* action, const std::string& path, int reason) {
  throw Error(fmt::format("cannot {} {}: {}", action, path, reason_text(reason)));
}

int open_nameless(const std::string& directory) {
  const int file = open(directory.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, S_IRUSR | S_IWUSR);
  if (file >= 0) return file;
  std::string name = directory + "/superstep-XXXXXX"; // some file systems want one for a moment
  const int named = mkostemp(name.data(), O_CLOEXEC);
  if (named >= 0) (void)unlink(name.c_str());
  return named;
}

namespace {

/// The fields of /proc/self/mountinfo that follow the file system's type.
struct MountOrigin {
  std::string source, options;
};

MountOrigin origin_of_mount(const std::string& path) {
  const Descriptor file(open(path.c_str(), O_PATH | O_CLOEXEC));
  std::ifstream facts(fmt::format("/proc/self/fdinfo/{}", file.get())), mounts("/proc/self/mountinfo");
  std::string id, type;
  for (std::string key; facts >> key;)
    if (key == "mnt_id:") facts >> id;
  MountOrigin origin;
  for (std::string line; std::getline(mounts, line);)
    if (const std::size_t dash = line.find(" - "); dash != std::string::npos && line.starts_with(id + ' '))
      std::istringstream(line.substr(dash + 3)) >> type >> origin.source >> origin.options;
  return origin;
}

/// Only a file system in memory allocates a block for a hole that is read. An overlay passes that on to its upper layer.
bool allocates_for_reading(const std::string& directory) {
  const Descriptor file(open_nameless(directory));
  const long page = sysconf(_SC_PAGESIZE);
  struct stat before {};
  struct stat after {};
  if (file.get() < 0 || ftruncate(file.get(), page) != 0 || fstat(file.get(), &before) != 0) return false;
  void* const hole = mmap(nullptr, 1, PROT_READ, MAP_SHARED | MAP_POPULATE, file.get(), 0);
  if (hole == MAP_FAILED) return false;
  (void)munmap(hole, 1);
  return fstat(file.get(), &after) == 0 && (after.st_blocks - before.st_blocks) * S_BLKSIZE >= page;
}

/// Follows file systems and block devices down to what holds their bytes.
class StorageWalk {
 public:
  explicit StorageWalk(std::string root) : root_(std::move(root)) {}

  bool is_path_in_memory(const std::string& path) {
    struct statfs system {};
    struct stat status {};
    --steps_left_;
    if (steps_left_ < 0 || statfs(path.c_str(), &system) != 0 || stat(path.c_str(), &status) != 0) return false;
    dev_t device = status.st_dev;
    switch (static_cast<std::uint32_t>(system.f_type)) {
      case TMPFS_MAGIC:
      case RAMFS_MAGIC:
      case HUGETLBFS_MAGIC: return true;
      case OVERLAYFS_SUPER_MAGIC: return allocates_for_reading(path) || is_upper_layer_in_memory(path, system);
      case BTRFS_SUPER_MAGIC: // its files name no real device
        if (stat(origin_of_mount(path).source.c_str(), &status) == 0) device = status.st_rdev;
        break;
      default: break;
    }
    return is_device_in_memory(fmt::format("{}/sys/dev/block/{}:{}", root_, major(device), minor(device)));
  }

 private:
  /// In a container, the path of the layer is absent or means something else. An overlay has its layer's size.
  bool is_upper_layer_in_memory(const std::string& path, const struct statfs& overlay) {
    constexpr std::string_view kKey = ",upperdir=";
    const std::string options = origin_of_mount(path).options;
    const std::size_t key = options.find(kKey), begin = key + kKey.size();
    if (key == std::string::npos) return false;
    const std::string upper = options.substr(begin, options.find(',', begin) - begin);
    struct statfs layer {};
    return statfs(upper.c_str(), &layer) == 0 && layer.f_type != overlay.f_type && layer.f_blocks == overlay.f_blocks &&
           is_path_in_memory(upper);
  }

  bool is_device_in_memory(const std::filesystem::path& link) {
    std::error_code error;
    std::filesystem::path device = std::filesystem::canonical(link, error);
    if (error) return false;
    if (std::filesystem::exists(device / "partition", error)) device = device.parent_path();
    const std::string name = device.filename();
    if (name.starts_with("zram") || name.starts_with("ram")) return true;
    if (std::string file; std::getline(std::ifstream(device / "loop/backing_file"), file))
      return is_path_in_memory(file);
    return std::ranges::any_of(
        std::filesystem::directory_iterator(device / "slaves", error), // of LVM, RAID or dm-crypt
        [this](const auto& below) { return is_device_in_memory(below.path()); });
  }

  std::string root_;
  int steps_left_ = 64; // a loop device may be mounted over its own file
};

} // namespace

bool is_in_memory(const std::string& directory, const std::string& root) {
  return StorageWalk(root).is_path_in_memory(directory);
}

void require_on_disk(const std::string& directory) {
  if (struct stat status{}; stat(directory.c_str(), &status) != 0)
    throw InputError(fmt::format("cannot keep temporary files in {}: {}", directory, reason_text(errno)));
  if (is_in_memory(directory))
    throw InputError(directory + " is in memory, not on a disk: set TMPDIR to a directory that is");
}

int write_all(int descriptor, const char* data, std::size_t bytes, off_t offset) noexcept {
  while (bytes > 0) {
    const ssize_t written = offset < 0 ? ::write(descriptor, data, bytes) : ::pwrite(descriptor, data, bytes, offset);
    if (written < 0) {
      if (errno == EINTR) continue;
      return errno;
    }
    if (written == 0) return ENOSPC;
    data += written;
    bytes -= static_cast<std::size_t>(written);
    if (offset >= 0) offset += written;
  }
  return 0;
}

int synchronise(int descriptor) noexcept {
  return fsync(descriptor) == 0 || errno == EINVAL || errno == EROFS ? 0 : errno;
}

namespace {

constexpr int kLongestChain = 40; // the kernel's own limit; opening a ring of links gives the reason

/// Calls visit(path) for a name and each name that it links to, until it returns true. The last name.
template <class Visit>
std::string follow_links(const std::string& path, const Visit& visit) {
  std::filesystem::path target = path;
  for (int links = 0; links < kLongestChain && !visit(target); ++links) {
    std::filesystem::path next;
    const int reason = retry([&] {
      std::error_code error;
      next = std::filesystem::read_symlink(target, error);
      return error.value();
    });
    if (reason != 0) break; // no link; or opening it gives the reason
    target = target.parent_path() / next;
  }
  return target.string();
}

constexpr std::uint64_t kNineDigits = 1'000'000'000;

std::string temporary_ending(std::uint64_t random) {
  const std::string text = fmt::format(".tmp-{:09}", random);
  return fmt::format("{}{:09}", text, checkpoint::checksum_of(std::as_bytes(std::span(text))) % kNineDigits);
}

bool is_pipe(const std::string& path) {
  struct stat status {};
  return retry_stat(path, status) == 0 && S_ISFIFO(status.st_mode);
}

} // namespace

std::string reason_text(int reason) {
  return std::generic_category().message(reason);
}

std::string resolved(const std::string& path) {
  return follow_links(path, [](const std::filesystem::path&) { return false; });
}

std::optional<int> own_descriptor(const std::string& path) {
  std::error_code ignored;
  const std::filesystem::path descriptors = std::filesystem::canonical("/proc/self/fd", ignored);
  if (ignored) return std::nullopt; // no such system
  std::optional<int> found;
  follow_links(path, [&](const std::filesystem::path& name) {
    const auto descriptor = parse_integer<int>(name.filename().string());
    if (!descriptor) return false;
    if (std::filesystem::canonical(name.parent_path(), ignored) != descriptors) return false;
    found = *descriptor;
    return true;
  });
  return found;
}

bool is_special(const std::string& path) {
  struct stat status {};
  return retry_stat(path, status) == 0 && !S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode);
}

int open_special(const std::string& path) {
  const int descriptor = open(path.c_str(), O_WRONLY | O_CLOEXEC | O_NONBLOCK);
  if (descriptor < 0 && errno == ENXIO && is_pipe(path))
    throw Error(fmt::format("cannot write {}: no process reads this pipe", path));
  if (descriptor < 0) throw_system("create", path, errno);
  (void)fcntl(descriptor, F_SETFL, fcntl(descriptor, F_GETFL) & ~O_NONBLOCK); // a full pipe is waited for
  return descriptor;
}

bool is_directory(const std::string& path) {
  struct stat status {};
  return retry_stat(path, status) == 0 && S_ISDIR(status.st_mode);
}

std::string directory_of(const std::string& path) {
  const std::string directory = std::filesystem::path(path).parent_path().string();
  return directory.empty() ? "." : directory;
}

std::string temporary_name(const std::string& path) {
  const std::string ending = temporary_ending(std::random_device()() % kNineDigits);
  const std::size_t length = std::filesystem::path(path).filename().native().size();
  constexpr std::size_t kLongestName = 240; // that every release could write; longer ones are refused
  const bool must_shorten = length <= kLongestName && length + ending.size() > NAME_MAX;
  return path.substr(0, path.size() - (must_shorten ? ending.size() : 0)) + ending;
}

bool is_temporary_name(const std::string& path) {
  const std::size_t dash = path.rfind('-');
  if (dash == std::string::npos) return false;
  std::uint64_t number = 0;
  std::from_chars(path.data() + dash + 1, path.data() + path.size(), number);
  return path.ends_with(temporary_ending(number / kNineDigits));
}

void synchronise_directory_of(const std::string& path) noexcept {
  const Descriptor directory(open(directory_of(path).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (directory.get() >= 0) (void)fsync(directory.get());
}

void require_writable_target(const std::string& path) {
  const auto refuse = [&path](const std::string& why) {
    throw InputError(fmt::format("cannot write {}: {}", path, why));
  };
  if (path.empty()) throw InputError("cannot write a file without a name");
  if (const std::optional<int> descriptor = own_descriptor(path)) {
    const int flags = fcntl(*descriptor, F_GETFL);
    if (flags < 0 || (flags & O_ACCMODE) == O_RDONLY) refuse(reason_text(EBADF));
    return;
  }
  const std::string target = resolved(path);
  if (is_directory(target)) refuse(reason_text(EISDIR));
  if (is_special(target)) {
    if (retry_access(target, W_OK) != 0) refuse(reason_text(errno));
    return;
  }
  const std::string directory = directory_of(target);
  struct stat status {};
  if (retry_stat(directory, status) != 0) refuse(reason_text(errno));
  if (!S_ISDIR(status.st_mode)) refuse(reason_text(ENOTDIR));
  if (retry_access(directory, W_OK | X_OK) != 0) refuse(reason_text(errno));
  if (const std::string reason = why_not_replaceable(target); !reason.empty()) refuse(reason);
}

void require_creatable(const std::string& path) {
  const bool is_named_pipe = !own_descriptor(path) && is_pipe(path);
  if (!is_named_pipe && !is_regular_or_new(path)) return;
  try {
    // Left open until the process ends: the reader would take closing it for the end of the text.
    if (is_named_pipe)
      (void)open_special(path);
    else
      const AtomicFile attempt(path);
  } catch (const Error& error) {
    throw InputError(error.what());
  }
}

std::string file_identity(const std::string& path) {
  std::error_code ignored; // a path that cannot be followed is refused by require_writable_target or the readers
  const std::filesystem::path absolute = std::filesystem::absolute(resolved(path), ignored);
  const std::filesystem::path canonical = std::filesystem::weakly_canonical(absolute, ignored);
  return canonical.empty() ? path : canonical.string();
}

bool is_regular_or_new(const std::string& path) {
  if (own_descriptor(path)) return false;
  struct stat status {};
  return retry_stat(path, status) != 0 || S_ISREG(status.st_mode);
}

} // namespace core
