// Parquet and Arrow IPC files, read by Apache Arrow. Functions are local, and throw InputError for a damaged file and in
// a build without Arrow.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <vector>

#include "batch_builder.hpp"
#include "parts.hpp"

namespace tables {

/// Sets the groups of `part` that have rows, and returns its columns.
[[nodiscard]] std::vector<Column> describe_columnar(Part& part);

/// Some thousand rows, which any thread may hand to its builder.
using DecodedRows = std::function<void(BatchBuilder&)>;

/// Reads the groups of the parts, for one thread at a time.
class GroupReader {
 public:
  virtual ~GroupReader() = default;
  /// Turns to a group. `file` is the place of the part's first row. The last file stays open.
  virtual void begin(const Part& part, Place file, std::size_t group) = 0;
  /// Empty at the end of the group. Only rows `for_later` stay valid when the reader goes on or ends.
  [[nodiscard]] virtual DecodedRows next(bool for_later) = 0;
  /// What the group takes at once, by the metadata: before any of its rows is read.
  [[nodiscard]] virtual std::uint64_t held_bytes() = 0;
  /// The most memory that it has held.
  [[nodiscard]] virtual std::size_t peak_bytes() const = 0;
};

/// `plan` must outlive it.
[[nodiscard]] std::unique_ptr<GroupReader> make_group_reader(const ScanPlan& plan);

} // namespace tables
