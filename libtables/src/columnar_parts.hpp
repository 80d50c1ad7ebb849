// Parquet and Arrow IPC files, read by Apache Arrow. Functions are local, and throw InputError for a damaged file and in
// a build without Arrow.
#pragma once

#include <cstddef>
#include <vector>

#include "batch_builder.hpp"
#include "parts.hpp"

namespace tables {

/// Sets the groups of `part` that have rows, and returns its columns.
[[nodiscard]] std::vector<Column> describe_columnar(Part& part);

/// Reads the groups `first` .. `end`-1. `file` is the place of the part's first row.
void read_columnar(const Part& part, Place file, std::size_t first, std::size_t end, BatchBuilder& rows);

} // namespace tables
