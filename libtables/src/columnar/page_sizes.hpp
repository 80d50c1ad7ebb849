// The memory of Parquet's reader, which holds a page and the dictionary of each column. Most writers end a page at 1 MiB, but
// some make one page of a whole column of a row group.
#pragma once

#include <cstdint>

#include <arrow/io/interfaces.h>
#include <parquet/metadata.h>

namespace tables {

/// What reading this column of a row group holds at once, if no page is larger than its first. Local.
[[nodiscard]] std::int64_t bytes_to_read(const parquet::ColumnChunkMetaData& chunk, arrow::io::RandomAccessFile& file);

} // namespace tables
