// System calls on files whose results are looked at, close() included, because a network or quota file system may
// report a full disk only then.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include <sys/types.h>
#include <unistd.h>

#include "core/detail/files/temporary_name.hpp"

namespace core {

/// "cannot ACTION PATH: the system's words for `reason`", which is an errno.
[[noreturn]] void throw_system(const char* action, const std::string& path, int reason);

/// Returns errno, or zero when all bytes were written. `offset` < 0 appends.
[[nodiscard]] int write_all(int descriptor, const char* data, std::size_t bytes, off_t offset) noexcept;

/// fsync; zero for what cannot be synced (a pipe).
[[nodiscard]] int synchronise(int descriptor) noexcept;

/// Opens a file without a name, to read and write, that is gone when it is closed; below zero and errno if there can be
/// none in `directory`.
[[nodiscard]] int open_nameless(const std::string& directory);

/// Whether the files of a directory take memory: on tmpfs or ramfs, on a RAM disk (zram, brd), or on an overlay, a loop
/// device or a volume above one of these. `root` is put before /sys.
[[nodiscard]] bool is_in_memory(const std::string& directory, const std::string& root = "");

/// InputError for a directory that does not exist, or whose files take memory.
void require_on_disk(const std::string& directory);

/// Closes what it owns; errors show up for who closes by release().
class Descriptor {
 public:
  explicit Descriptor(int descriptor = -1) noexcept : descriptor_(descriptor) {}
  Descriptor(Descriptor&& other) noexcept : descriptor_(other.release()) {}
  Descriptor& operator=(Descriptor&& other) noexcept {
    std::swap(descriptor_, other.descriptor_);
    return *this;
  }
  ~Descriptor() {
    if (descriptor_ >= 0) (void)close(descriptor_);
  }
  [[nodiscard]] int get() const noexcept { return descriptor_; }
  [[nodiscard]] int release() noexcept { return std::exchange(descriptor_, -1); }

 private:
  int descriptor_;
};

/// Removes the file of this name, if there is one, at the end of its scope or on a fatal signal.
class TemporaryFile {
 public:
  explicit TemporaryFile(std::string path) : path_(std::move(path)), marked_(path_) {}
  ~TemporaryFile() { (void)unlink(path_.c_str()); }
  TemporaryFile(const TemporaryFile&) = delete;
  TemporaryFile& operator=(const TemporaryFile&) = delete;
  [[nodiscard]] const std::string& path() const noexcept { return path_; }

 private:
  std::string path_;
  TemporaryName marked_;
};

// What a name to be written stands for: a file, a device, or a stream that this process has open already.

/// The file that a name stands for: the end of the chain where it is a symbolic link, whether that file exists or not.
[[nodiscard]] std::string resolved(const std::string& path);

/// The descriptor that /dev/stdout, /dev/fd/N and the like stand for. The file behind it belongs to who opened it:
/// `program --output /dev/stdout >> log` must add to the log and not replace it.
[[nodiscard]] std::optional<int> own_descriptor(const std::string& path);

/// True for devices, pipes and sockets: what must not be renamed onto.
[[nodiscard]] bool is_special(const std::string& path);
/// Opens what is_special() for writing. Error for a named pipe that no process reads: a plain open() would wait for a
/// reader for ever.
[[nodiscard]] int open_special(const std::string& path);
[[nodiscard]] bool is_directory(const std::string& path);

/// "." for a name without one.
[[nodiscard]] std::string directory_of(const std::string& path);
/// A new name under which a file is written until it is complete. It is random: process ids repeat between nodes.
[[nodiscard]] std::string temporary_name(const std::string& path);
/// Whether temporary_name() has made it, which its check digits show.
[[nodiscard]] bool is_temporary_name(const std::string& path);
/// Makes a rename to `path` permanent. Some file systems refuse to sync a directory: it is in place all the same.
void synchronise_directory_of(const std::string& path) noexcept;

/// The system's words for an errno.
[[nodiscard]] std::string reason_text(int reason);

} // namespace core
