// The columns of a record batch of Arrow IPC, in slices. A batch may be the whole table, and Arrow's reader would hold all
// of it. Here each buffer is read, and decompressed, from front to back. Members are local, and throw std::runtime_error
// for damage.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include <arrow/array.h>
#include <arrow/io/interfaces.h>
#include <arrow/util/compression.h>

#include "flat_table.hpp"

namespace tables {

/// The body of a message.
struct IpcBody {
  std::shared_ptr<arrow::io::RandomAccessFile> file;
  arrow::MemoryPool* memory = nullptr;
  std::int64_t offset = 0, bytes = 0;
  std::shared_ptr<arrow::util::Codec> codec{}; ///< null if it is not compressed
  bool unions_have_nulls = false;              ///< as before version 5 of the format
};

/// One buffer of an array.
class IpcBuffer {
 public:
  /// As in the metadata: within the body.
  struct Range {
    std::int64_t offset, bytes;
  };

  IpcBuffer(std::shared_ptr<const IpcBody> body, Range range) : body_(std::move(body)), range_(range) {}

  /// Once it is decompressed.
  [[nodiscard]] std::int64_t size();
  /// The next `count` values of `width` bytes.
  [[nodiscard]] std::shared_ptr<arrow::Buffer> take(std::int64_t count, std::int64_t width = 1);
  [[nodiscard]] std::shared_ptr<arrow::Buffer> take_bits(std::int64_t count);
  /// The `count`+1 offsets of the next `count` elements, less the first. Calls skip(n) if n values precede all elements.
  template <class Offset>
  [[nodiscard]] std::shared_ptr<arrow::Buffer> take_offsets(std::int64_t count,
                                                            const std::function<void(std::int64_t)>& skip);

 private:
  void read(std::uint8_t* bytes, std::int64_t count);

  std::shared_ptr<const IpcBody> body_;
  Range range_;
  std::int64_t size_ = -1, position_ = 0;
  bool is_compressed_ = false;
  std::shared_ptr<arrow::io::InputStream> stream_; // while a part of it has been read
  std::optional<std::int64_t> last_offset_;
  std::int64_t bits_taken_ = 0;
  std::uint8_t last_byte_ = 0;
};

/// What the metadata of a batch list for its arrays, which take their entries in the order of the schema.
struct IpcEntries {
  struct Node {
    std::int64_t length, nulls;
  };

  /// `batch` is a RecordBatch of Message.fbs.
  IpcEntries(IpcBody of_batch, const FlatTable& batch);

  std::shared_ptr<const IpcBody> body;
  std::vector<Node> nodes; ///< the next is the last, as in the two below
  std::vector<IpcBuffer::Range> buffers;
  std::vector<std::int64_t> buffers_of_views;
};

/// The dictionaries of a file.
class IpcDictionaries {
 public:
  virtual ~IpcDictionaries() = default;
  /// `field` is a Field of Schema.fbs, here and below; `type` is that of the values.
  [[nodiscard]] virtual std::shared_ptr<arrow::Array> values_of(const FlatTable& field,
                                                                const std::shared_ptr<arrow::DataType>& type) = 0;
  [[nodiscard]] virtual std::int64_t bytes_of(const FlatTable& field, const std::shared_ptr<arrow::DataType>& type) = 0;
};

/// One array of a batch. Nothing is read before it is asked for.
class IpcColumn {
 public:
  IpcColumn(std::shared_ptr<arrow::DataType> type, const FlatTable& field, IpcEntries& entries);

  /// The next elements, validated. An array of nulls for a type that to_cells() does not take.
  [[nodiscard]] std::shared_ptr<arrow::Array> take(std::int64_t count, IpcDictionaries& dictionaries);
  /// Of all its buffers.
  [[nodiscard]] std::int64_t bytes();
  /// Of what slices refer to in any order, which is held as a whole: dictionaries, and the texts of views.
  [[nodiscard]] std::int64_t held_bytes(IpcDictionaries& dictionaries);

 private:
  template <class Offset>
  void take_spans(arrow::ArrayData& slice, IpcDictionaries& dictionaries);
  void take_children(arrow::ArrayData& slice, std::int64_t count, IpcDictionaries& dictionaries);

  std::shared_ptr<arrow::DataType> type_, stored_; // an extension is stored as another type
  FlatTable field_;
  IpcEntries::Node node_; // the length of what is left
  std::vector<IpcBuffer> buffers_;
  std::vector<IpcColumn> children_;
  arrow::BufferVector texts_; // of views
};

} // namespace tables
