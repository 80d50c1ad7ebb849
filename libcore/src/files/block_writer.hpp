// How several ranks fill one file. The rule: each block of the file is written by one rank.
//
// An NFS client widens a write to the page around it. Two nodes that write into one page therefore replace each other's
// bytes with zeros, and neither sees an error. A block is a multiple of every rank's page size. A rank writes the
// blocks that it fills alone; of the others it sends its bytes to the block's owner. No locks are needed.
//
// If a rank cannot open the file, because the directory is not shared, rank 0 owns and writes all blocks.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "core/mpi/communicator.hpp"
#include "file_calls.hpp"

namespace core {

class BlockWriter {
 public:
  /// Rank 0 creates an empty temporary file beside `path`, the name in errors. Collective.
  BlockWriter(const Communicator& comm, const std::string& path);

  /// The file is removed with this object, unless it was renamed.
  [[nodiscard]] const std::string& temporary_path() const noexcept { return temporary_.path(); }
  /// Local.
  void write_at(std::span<const std::byte> bytes, std::size_t offset);
  /// Has the owners write what ranks have kept back. Collective.
  void flush();
  /// Flushes and closes, after fsync if `durable`. Collective.
  void close(bool durable);

 private:
  /// Consecutive bytes within one block.
  struct Fragment {
    std::size_t offset = 0;
    std::vector<std::byte> bytes;
  };

  void write_in_block(std::span<const std::byte> bytes, std::size_t offset);
  void write_here(std::span<const std::byte> bytes, std::size_t offset);
  void send_to_owners(std::size_t allowance);

  const Communicator& comm_;
  std::string path_;
  TemporaryFile temporary_;
  std::size_t block_bytes_;
  std::size_t owners_ = 1;                            // block b belongs to rank b % owners_
  Descriptor file_;                                   // open from the first write on
  std::map<std::size_t, std::vector<Fragment>> kept_; // by block, in the order of the writes
  std::set<std::size_t> filled_;                      // blocks of other owners that this rank has written whole
};

/// How many ranks, counted from rank 0, work on the file that rank 0 has created: all if all can open it with `flags`,
/// else one. Collective.
[[nodiscard]] std::size_t ranks_sharing(const Communicator& comm, const std::string& file, int flags);

} // namespace core
