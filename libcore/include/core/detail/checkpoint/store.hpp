// The checkpoint store: numbered checkpoints in a directory, each either complete or not there.
//
//   DIRECTORY/PREFIX-000000000004/part-00000.h5   what rank 0 saved, an HDF5 file
//                                 part-00001.h5   ...
//                                 checkpoint.h5   the index
//
// A checkpoint exists when its index does: the index is the commit. Rank 0 first writes a manifest of the files to come.
// Each part is written under a temporary name, fsynced and renamed; all ranks agree that they are done; then rank 0 writes
// the index in the same way, and fsyncs the directory once.
// A kill at any instant therefore leaves a whole checkpoint or a directory without an index, which
// readers ignore and the next write removes.
//
// The index has the caller's metadata and, for each part, its name, its size and a checksum of each dataset. All of
// that is verified before anything is given to the caller; the index itself begins with a checksum of its own. Beside
// that it shows each column of all parts as one array, /TABLE/COLUMN (lists as /TABLE/COLUMN and /TABLE/COLUMN_count),
// by HDF5 virtual datasets, so that h5dump, h5ls and h5py see a checkpoint of many parts as one file. A part that is
// missing shows as a fill value that cannot be mistaken for data: NaN, the largest integer, bytes of 0xff.
//
// The store knows nothing of graphs or parameters and keeps no communicator: after ranks have died, it goes on with the
// survivors'.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

#include "core/detail/checkpoint/table.hpp"
#include "core/detail/threads/huge_vector.hpp"
#include "core/mpi/communicator.hpp"

namespace core::checkpoint {

/// What a write cost. The same on all ranks.
struct WriteReport {
  std::uint64_t bytes = 0; ///< of all files of the checkpoint
  double seconds = 0;      ///< from the call until the checkpoint was committed and old ones removed
};

/// Functions that tests use to inject faults into a write.
struct WriteHooks {
  std::function<void()> part_written{}; ///< this rank's part is in place, ranks have not yet agreed
};

/// A checkpoint that has been read. The same on all ranks, except for the parts.
struct Restored {
  std::uint64_t number = 0;          ///< as given to write()
  nlohmann::json meta;               ///< as given to write()
  std::vector<Part> parts;           ///< this rank's share: part p is on rank p % ranks; ascending
  std::vector<std::string> rejected; ///< one line for each newer checkpoint that is damaged or was never completed
};

struct PartRecord; // src/checkpoint/record.hpp

/// A part whose columns are read one by one, straight into the caller's memory: for parts that are nearly as large as
/// it. Each column is verified as it is read; errors are core::Error, naming the file. All members are local.
class StoredPart {
 public:
  /// Opens the part that `record` describes in a checkpoint's directory, and verifies its structure.
  StoredPart(const std::string& directory, const PartRecord& record);
  ~StoredPart();
  /// Takes the other's place; that one can only be destroyed.
  StoredPart(StoredPart&& other) noexcept;
  StoredPart& operator=(StoredPart&&) = delete;

  /// Whether there is such a table.
  [[nodiscard]] bool has(std::string_view table) const noexcept;
  /// The type of a column's elements, or of the entries of its lists.
  [[nodiscard]] ElementType type(std::string_view table, std::string_view column) const;
  /// Number of elements; for lists, of the entries of all rows.
  [[nodiscard]] std::size_t elements(std::string_view table, std::string_view column) const;
  /// The number of entries of each row of a column of lists.
  [[nodiscard]] std::vector<std::uint64_t> counts(std::string_view table, std::string_view column) const;
  /// All elements of a column, of type T, into as many places.
  template <class T>
  void read(std::string_view table, std::string_view column, std::span<T> into) const {
    read_bytes(table, column, element_type<T>(), std::as_writable_bytes(into));
  }
  /// The same into an array that nothing has touched. A large column that is in the page cache is not copied but mapped,
  /// unless memory is limited or the machine has several memory domains. The file may then be removed or replaced, but
  /// must not be written to while the array lives.
  template <class T>
  void map_or_read(std::string_view table, std::string_view column, UntouchedVector<T>& into) const {
    read_bytes(table, column, element_type<T>(), std::as_writable_bytes(std::span(into)), true);
  }
  /// The elements of a column, of type T.
  template <class T>
  [[nodiscard]] std::vector<T> read(std::string_view table, std::string_view column) const {
    std::vector<T> cells(elements(table, column));
    read(table, column, std::span<T>(cells));
    return cells;
  }
  /// A whole table.
  [[nodiscard]] Table read_table(std::string_view name) const;
  /// All tables, or those whose names are `wanted`.
  [[nodiscard]] Part read_all(const NameFilter& wanted = nullptr) const;

 private:
  struct File;
  void read_bytes(std::string_view table, std::string_view column, const ElementType& type, std::span<std::byte> into,
                  bool may_map = false) const;
  std::unique_ptr<const File> file_;
};

/// Numbered checkpoints in a directory, each either complete or absent.
class Store {
 public:
  /// Keeps the last `keep` checkpoints (0: all). Nothing is created before the first write. Throws InputError when
  /// `prefix` is no name for files. Local.
  Store(std::string directory, std::string prefix, int keep);

  /// Writes checkpoint `number`: of each rank `mine`, and rank 0's `meta`. A table that several ranks have must have
  /// the same types everywhere; a rank may lack tables. Afterwards it is the newest one: older ones beyond `keep` are
  /// removed, and so are greater numbers, which are of a run that was given up. A checkpoint of this number is replaced
  /// (and is lost if that fails). One whose index is unreadable or of a later release is never removed.
  ///
  /// When a rank cannot write, all ranks throw the same core::Error, nothing is left of this checkpoint, and the older
  /// ones are as they were. When a rank has died, MpiError is passed on; what the survivors wrote is removed by the
  /// next write. `meta` must be JSON that text can hold: real numbers in it are finite and strings UTF-8. Collective.
  WriteReport write(const Communicator& comm, std::uint64_t number, const Part& mine, const nlohmann::json& meta,
                    const WriteHooks& hooks = {}) const;

  /// Numbers of the checkpoints that have an index, ascending. Local.
  [[nodiscard]] std::vector<std::uint64_t> committed() const;
  /// Numbers of the directories without an index, ascending: a write was cut short, or the index is lost. Local.
  [[nodiscard]] std::vector<std::uint64_t> incomplete() const;

  /// Reads the newest checkpoint that is whole, of those numbered `at_most` and less, as written by any number of
  /// ranks. Nothing when there is none with an index; core::Error on all ranks when there are some and all are damaged.
  /// One that cannot be read (UnreadableError) or is of a later release (NewerVersionError) is not skipped: all ranks
  /// throw. Tables that `choose` leaves out are not checked. Collective.
  [[nodiscard]] std::optional<Restored> read_latest(const Communicator& comm,
                                                    std::uint64_t at_most = std::numeric_limits<std::uint64_t>::max(),
                                                    const TableChoice& choose = nullptr) const;
  /// This rank's parts of one checkpoint, open for reading: part p is on rank p % ranks. Throws InputError on all ranks
  /// for damage that shows in the index or in a part's structure. Collective.
  [[nodiscard]] std::vector<StoredPart> open(const Communicator& comm, std::uint64_t number) const;
  /// The metadata of one checkpoint, without a look at its parts. Throws core::Error when its index is missing or
  /// damaged. Local.
  [[nodiscard]] nlohmann::json read_meta(std::uint64_t number) const;
  /// Throws InputError if HDF5 would crash on the index of a checkpoint: a malicious file can carry a valid checksum.
  /// Also throws UnreadableError and NewerVersionError. Rank 0 calls it before the others read. Local.
  void require_harmless() const;

  /// Removes the directories without an index. Collective.
  void remove_incomplete(const Communicator& comm) const;
  /// Removes the files of a checkpoint that Superstep wrote, and no others. Throws core::Error. Local.
  void remove(std::uint64_t number) const;

  /// The directory of one checkpoint, for messages. Local.
  [[nodiscard]] std::string path_of(std::uint64_t number) const;
  /// The index file of one checkpoint, for messages. Local.
  [[nodiscard]] std::string index_path_of(std::uint64_t number) const;

 private:
  friend class BackgroundWrite;
  std::string directory_, prefix_;
  int keep_;
};

/// Store::write() while the ranks do something else: a thread of each writes its part, and commit() makes the
/// checkpoint exist. Without commit() it stays incomplete. Only one write to a store may be under way.
class BackgroundWrite {
 public:
  /// `store` and `comm` must outlive it. Throws as Store::write() does. Collective.
  BackgroundWrite(const Store& store, const Communicator& comm, std::uint64_t number, Part mine, nlohmann::json meta);
  /// Waits for the thread.
  ~BackgroundWrite();
  BackgroundWrite(const BackgroundWrite&) = delete;
  BackgroundWrite& operator=(const BackgroundWrite&) = delete;

  /// As given. Local.
  [[nodiscard]] std::uint64_t number() const noexcept;
  /// Whether the threads of all ranks are done, so that commit() will not wait for them. Collective.
  [[nodiscard]] bool is_written() const;
  /// Once. Throws as Store::write() does. Collective.
  WriteReport commit(const WriteHooks& hooks = {});

 private:
  struct State;
  std::unique_ptr<State> state_;
};

/// Calls `write`, whose errors all ranks have agreed on, and returns whether it has succeeded. Unless it is `required`,
/// such an error is only a warning, which begins with `consequence`. A death is passed on. Collective.
bool write_or_warn(const Communicator& comm, bool required, const std::string& consequence,
                   const std::function<void()>& write);

/// For tests: the `writes`-th operation of this process from now on that puts something on the disk for a checkpoint
/// (a file or directory made, a block written, a sync, a rename) fails as if the disk were full. 0: none. Local.
void fail_write_after(std::uint64_t writes) noexcept;

// Checks before a job resumes: its checkpoint directory can be used, belongs to the same program, and was written with
// the same options.

/// Makes the checkpoint directory if it is not there. Throws InputError unless it can be read and written. Local.
void require_usable_directory(const std::string& directory);

/// Throws InputError when the directory holds checkpoints of a program other than `program` ("pregel", "pstrain"), and
/// names that program. Local.
void refuse_checkpoints_of_others(const std::string& directory, std::string_view program);

/// The first option whose value in `wanted` differs from that in `saved`: "--damping was 0.85, now it is 0.9". Both are
/// objects that map options to values; null and empty values count as not given. `before_all` is compared first,
/// because other options depend on it. Nothing if they agree. Local.
[[nodiscard]] std::optional<std::string> first_difference(const nlohmann::json& wanted, const nlohmann::json& saved,
                                                          const std::string& before_all = {});

/// The description of a checkpoint, for a look at its versions; nothing if its index is damaged. An index that is
/// unreadable or of a later release is an error. Local.
[[nodiscard]] std::optional<nlohmann::json> meta_unless_damaged(const Store& store, std::uint64_t number);

} // namespace core::checkpoint
