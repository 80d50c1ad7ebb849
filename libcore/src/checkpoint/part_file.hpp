// The file of one rank's tables. HDF5 lays it out (contiguous datasets, /TABLE/COLUMN) and closes it; the data then
// goes in with plain large writes, checksummed block by block while a block is in the cache. Reading (StoredPart,
// store.hpp) takes no HDF5 at all: the record states where everything is.
//
// All functions are local.
#pragma once

#include <string>

#include <hdf5.h>

#include "core/detail/checkpoint/table.hpp"
#include "core/files/hdf5.hpp"
#include "new_file.hpp"
#include "record.hpp"

namespace core::checkpoint {

/// "part-00003.h5"
[[nodiscard]] std::string part_name(int part);

/// HDF5's type for elements; opaque ones are HDF5's opaque bytes.
[[nodiscard]] hdf5::Datatype hdf5_type(const ElementType& type);

/// Writes `tables`, which must outlive it, into `directory` as part number `part`. Members throw core::Error.
class PartWriter {
 public:
  /// Does all that needs HDF5.
  PartWriter(std::string directory, int part, const Part& tables);
  /// Returns when the file is synced and has its final name. Once, on any thread.
  [[nodiscard]] PartRecord write();

 private:
  std::string directory_;
  const Part& tables_;
  PartRecord record_;
  NewFile file_;
};

} // namespace core::checkpoint
