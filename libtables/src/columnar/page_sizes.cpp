#include "page_sizes.hpp"

#include <algorithm>
#include <array>
#include <string_view>

#include <arrow/buffer.h>

#include "types.hpp"

namespace tables {
namespace {

struct PageSize {
  std::int64_t plain = 0, stored = 0;
};

/// A header begins with the type of the page and its two sizes. In Thrift's compact protocol, each of these is a tag and
/// a zigzag varint. Zeros for other bytes, which the reader will refuse.
PageSize size_of_page(arrow::io::RandomAccessFile& file, std::int64_t offset) {
  constexpr char kNextInteger = 0x15;
  constexpr int kMostBits = 35;
  const std::shared_ptr<arrow::Buffer> header = checked(file.ReadAt(offset, 18));
  auto bytes = static_cast<std::string_view>(*header);
  std::array<std::int64_t, 3> fields{};
  for (std::int64_t& field : fields) {
    if (!bytes.starts_with(kNextInteger)) return {};
    bytes.remove_prefix(1);
    for (int shift = 0, byte = 0x80; byte >= 0x80 && shift < kMostBits && !bytes.empty(); shift += 7) {
      byte = static_cast<unsigned char>(bytes.front());
      bytes.remove_prefix(1);
      field |= std::int64_t{byte % 0x80} << shift;
    }
  }
  return {fields[1] / 2, fields[2] / 2};
}

} // namespace

std::int64_t bytes_to_read(const parquet::ColumnChunkMetaData& chunk, arrow::io::RandomAccessFile& file) {
  constexpr std::int64_t kSmallChunk = 1 << 16, kLeastBytesOfAText = 5, kBytesToFindAText = 20;
  if (chunk.total_uncompressed_size() < kSmallChunk)
    return 2 * std::max<std::int64_t>(chunk.total_uncompressed_size(), 0);
  const PageSize page = size_of_page(file, chunk.data_page_offset());
  const bool has_dictionary = chunk.has_dictionary_page() && chunk.dictionary_page_offset() > 0;
  const PageSize dictionary = has_dictionary ? size_of_page(file, chunk.dictionary_page_offset()) : PageSize();
  const std::int64_t texts = chunk.type() == parquet::Type::BYTE_ARRAY ? chunk.num_values() : 0;
  const std::int64_t decoded =
      dictionary.plain + kBytesToFindAText * std::clamp<std::int64_t>(texts, 0, dictionary.plain / kLeastBytesOfAText);
  return decoded + std::max(page.plain, dictionary.plain) + std::max(page.stored, dictionary.stored);
}

} // namespace tables
