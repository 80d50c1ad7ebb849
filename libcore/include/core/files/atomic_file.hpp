// Files that are either complete or absent: written under a temporary name in the same directory (PATH.tmp-NUMBER),
// fsynced, renamed, and the directory fsynced so that the new name survives a power failure.
//
// SIGINT, SIGTERM and SIGHUP remove the temporary file too (temporary_name.hpp). Text is compressed where the name ends
// in .gz or .zst (compression.hpp). A symbolic link is resolved first: renaming onto it would replace the link and
// leave the file it names untouched. A device or a pipe must never be renamed onto: it is written directly. So is a
// stream that the process has open already (/dev/stdout, /dev/fd/3), even where it leads to a file, because that file
// belongs to the program that opened it.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "core/detail/files/temporary_name.hpp"
#include "core/mpi/communicator.hpp"

namespace core {

/// One process writes one file. Until commit() the final name does not exist (or keeps its old content); the destructor
/// removes the temporary file. Errors are core::Error naming the path and the system's reason. Local.
class AtomicFile {
 public:
  /// Creates the temporary file, or opens a device, pipe or stream.
  explicit AtomicFile(const std::string& path);
  ~AtomicFile();
  AtomicFile(const AtomicFile&) = delete;
  AtomicFile& operator=(const AtomicFile&) = delete;

  /// Appends, through a buffer: a full disk may show only in a later call.
  void write(std::string_view text);
  /// Writes what is buffered, fsync, close, rename.
  void commit();

 private:
  void flush();
  void discard() noexcept;
  [[noreturn]] void fail(const char* action, int reason);

  std::string path_, temporary_path_; // no temporary_path_ when a device is written directly
  TemporaryName marked_;
  std::string buffer_;
  int descriptor_ = -1;
};

class BlockWriter; // src/files/block_writer.hpp

/// All ranks write one file, each its own byte ranges. Rank 0 creates and finally renames it. Constructor and commit
/// are collective and throw the same error on all ranks; write_at is local and may be called from anywhere between
/// (inside core::agree, since it can fail on one rank). Unless committed, the file is removed by the destructor. The
/// communicator must outlive the object. Where commit() compresses, the plain text takes room beside the file.
///
/// No page of the file is written by two ranks, which NFS needs: up to a MiB at each end of a range stays in memory
/// until flush() or commit() sends it to another rank. Where the directory is not shared, all bytes stay until then,
/// and rank 0 writes the file.
class SharedAtomicFile {
 public:
  /// Rank 0 creates an empty temporary file. Collective.
  SharedAtomicFile(const Communicator& comm, const std::string& path);
  ~SharedAtomicFile();
  SharedAtomicFile(const SharedAtomicFile&) = delete;
  SharedAtomicFile& operator=(const SharedAtomicFile&) = delete;

  /// The temporary name, for libraries that write by name (HDF5). Rank 0 may use it before the first write_at(), and
  /// must close it. It may truncate the file, not replace it.
  [[nodiscard]] const std::string& temporary_path() const noexcept;
  /// Writes all of `bytes` at `offset`. Local. Throws core::Error (disk full and the like).
  void write_at(std::span<const std::byte> bytes, std::size_t offset);
  /// Writes what write_at() has kept in memory. Later ranges must not overlap earlier ones. Collective.
  void flush();
  /// fsync on every rank, agreement that no rank failed, rename by rank 0. Collective.
  void commit();

 private:
  const Communicator& comm_;
  std::string path_;
  std::unique_ptr<BlockWriter> writer_;
};

/// Throws InputError unless a file could be created at `path` (its directory exists, is a directory, is writable).
/// Local.
void require_writable_target(const std::string& path);

/// The same by trying, for what is written only when hours of work are done. A named pipe needs a reader, and stays
/// open until the process ends. Devices are left alone. Local.
void require_creatable(const std::string& path);

/// A name for the file itself, whatever way leads to it: equal for two names of one file, which need not exist. Hard
/// links count as two files, because files are replaced, not overwritten. Local.
[[nodiscard]] std::string file_identity(const std::string& path);

/// False for devices, pipes, directories, and streams that this process has open, wherever they lead. Local.
[[nodiscard]] bool is_regular_or_new(const std::string& path);

} // namespace core
