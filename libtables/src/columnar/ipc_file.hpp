// An Arrow IPC file or stream as a list of record batches (https://arrow.apache.org/docs/format/Columnar.html).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "ipc_columns.hpp"
#include "parts.hpp"

namespace tables {

/// Members are local, and throw std::runtime_error for damage.
class IpcFile final : IpcDictionaries {
 public:
  IpcFile(std::shared_ptr<arrow::io::RandomAccessFile> file, Form form, arrow::MemoryPool* memory);
  IpcFile(const IpcFile&) = delete;
  IpcFile& operator=(const IpcFile&) = delete;
  ~IpcFile() override = default;

  [[nodiscard]] const std::shared_ptr<arrow::Schema>& schema() const noexcept { return schema_; }
  /// Without their first rows. The index of each is its offset.
  [[nodiscard]] std::vector<RowGroup> batches() const;

  /// Turns to these `fields`, which ascend, of one of the batches.
  void begin(const RowGroup& batch, std::span<const int> fields);
  /// The next rows of these.
  [[nodiscard]] arrow::ArrayVector take(std::int64_t rows);
  /// See IpcColumn.
  [[nodiscard]] std::int64_t bytes();
  [[nodiscard]] std::int64_t held_bytes();

 private:
  struct Message {
    std::string metadata;
    std::int64_t body = 0, end = 0; ///< offsets

    [[nodiscard]] FlatTable header() const;
    [[nodiscard]] std::uint8_t kind() const;
  };
  struct Dictionary {
    std::vector<Message> pieces{}; ///< the first, and what has been added to it
    std::size_t pieces_read = 0;
    std::shared_ptr<arrow::Array> values{};
  };

  [[nodiscard]] std::string bytes_at(std::int64_t offset, std::int64_t count) const;
  /// Nothing at the end of a stream.
  [[nodiscard]] std::optional<Message> message_at(std::int64_t offset) const;
  /// The message must be of this kind.
  [[nodiscard]] Message message_at(std::int64_t offset, std::uint8_t kind) const;
  [[nodiscard]] IpcEntries entries_of(const Message& message, const FlatTable& batch) const;
  /// As it is at the present batch.
  [[nodiscard]] Dictionary& dictionary_of(const FlatTable& field);
  void add_to_dictionary(Message message);

  [[nodiscard]] std::shared_ptr<arrow::Array> values_of(const FlatTable& field,
                                                        const std::shared_ptr<arrow::DataType>& type) override;
  [[nodiscard]] std::int64_t bytes_of(const FlatTable& field, const std::shared_ptr<arrow::DataType>& type) override;

  std::shared_ptr<arrow::io::RandomAccessFile> file_;
  bool is_stream_;
  arrow::MemoryPool* memory_;
  std::shared_ptr<arrow::Schema> schema_;
  std::string description_;                         // the footer of a file, or the first message of a stream
  std::vector<FlatTable> fields_;                   // in it
  std::map<std::int64_t, Dictionary> dictionaries_; // by id
  std::int64_t searched_ = 0;                       // for dictionaries, up to this offset
  std::int64_t batch_ = 0;                          // the offset of the present one
  std::vector<IpcColumn> columns_;
};

} // namespace tables
