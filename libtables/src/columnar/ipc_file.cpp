#include "ipc_file.hpp"

#include <algorithm>
#include <cstring>

#include <arrow/array/concatenate.h>
#include <arrow/ipc/reader.h>
#include <arrow/type.h>

#include "tables/fields.hpp"
#include "types.hpp"

namespace tables {
namespace {

/// The numbers of fields and values in File.fbs, Message.fbs and Schema.fbs.
namespace fbs {
constexpr std::size_t kSchemaOfFooter = 1, kDictionariesOfFooter = 2, kBatchesOfFooter = 3;
constexpr std::size_t kVersion = 0, kKindOfHeader = 1, kHeader = 2, kBytesOfBody = 3, kCustomMetadata = 4;
constexpr std::size_t kEndianness = 0, kFieldsOfSchema = 1, kDictionaryOfField = 4;
constexpr std::size_t kRowsOfBatch = 0, kCompressionOfBatch = 3, kCodec = 0;
constexpr std::size_t kIdOfDictionary = 0, kBatchOfDictionary = 1, kIsDelta = 2, kKey = 0, kValue = 1;
constexpr std::uint8_t kSchema = 1, kDictionaryBatch = 2, kRecordBatch = 3;
constexpr std::int16_t kVersion4 = 3;

struct Block {
  std::int64_t offset, bytes_of_metadata, bytes_of_body;
};
} // namespace fbs

std::int32_t word_in(std::string_view bytes) {
  std::int32_t word = 0;
  std::memcpy(&word, bytes.data(), sizeof word);
  return word;
}

/// Version 4 of the format names it among the custom metadata.
arrow::Compression::type compression_of(const FlatTable& message, const FlatTable& batch) {
  if (const FlatTable stated = batch.table(fbs::kCompressionOfBatch); stated.exists())
    return stated.number<std::int8_t>(fbs::kCodec) == 0 ? arrow::Compression::LZ4_FRAME : arrow::Compression::ZSTD;
  for (const FlatTable& entry : message.tables(fbs::kCustomMetadata)) {
    const std::vector<char> key = entry.values<char>(fbs::kKey), value = entry.values<char>(fbs::kValue);
    if (std::string_view(key) == "ARROW:experimental_compression")
      return checked(arrow::util::Codec::GetCompressionType(lower_case(std::string_view(value))));
  }
  return arrow::Compression::UNCOMPRESSED;
}

} // namespace

FlatTable IpcFile::Message::header() const {
  return FlatTable(metadata).table(fbs::kHeader);
}

std::uint8_t IpcFile::Message::kind() const {
  return FlatTable(metadata).number<std::uint8_t>(fbs::kKindOfHeader);
}

IpcFile::IpcFile(std::shared_ptr<arrow::io::RandomAccessFile> file, Form form, arrow::MemoryPool* memory)
    : file_(std::move(file)), is_stream_(form == Form::arrow_stream), memory_(memory) {
  arrow::ipc::IpcReadOptions options;
  options.memory_pool = pool();
  if (is_stream_) {
    schema_ = checked(arrow::ipc::RecordBatchStreamReader::Open(file_, options))->schema();
    description_ = message_at(0, fbs::kSchema).metadata;
  } else {
    constexpr std::int64_t kBytesBehindFooter = 10; // its length, and ARROW1
    schema_ = checked(arrow::ipc::RecordBatchFileReader::Open(file_, options))->schema();
    const std::int64_t end = checked(file_->GetSize()) - kBytesBehindFooter, length = word_in(bytes_at(end, 4));
    description_ = bytes_at(end - length, length);
  }
  const FlatTable schema = FlatTable(description_).table(is_stream_ ? fbs::kHeader : fbs::kSchemaOfFooter);
  if (schema.number<std::int16_t>(fbs::kEndianness) != 0)
    throw std::runtime_error("its numbers are big-endian; read it with pyarrow, and write it again");
  fields_ = schema.tables(fbs::kFieldsOfSchema);
}

std::string IpcFile::bytes_at(std::int64_t offset, std::int64_t count) const {
  if (offset < 0 || count < 0 || offset > checked(file_->GetSize()) - count)
    throw std::runtime_error("it ends within a message");
  return checked(file_->ReadAt(offset, count))->ToString();
}

// The length of the metadata follows a word of ones, except in files from before Arrow 0.15.
std::optional<IpcFile::Message> IpcFile::message_at(std::int64_t offset) const {
  constexpr std::int64_t kWord = sizeof(std::int32_t);
  const std::int64_t size = checked(file_->GetSize());
  if (offset == size) return std::nullopt;
  std::int64_t length = word_in(bytes_at(offset, kWord));
  if (length == -1) length = word_in(bytes_at(offset += kWord, kWord));
  if (length == 0) return std::nullopt;
  Message message{bytes_at(offset + kWord, length), offset + kWord + length};
  const auto bytes = FlatTable(message.metadata).number<std::int64_t>(fbs::kBytesOfBody);
  if (bytes < 0 || bytes > size - message.body) throw std::runtime_error("it ends within a message");
  message.end = message.body + bytes;
  return message;
}

IpcFile::Message IpcFile::message_at(std::int64_t offset, std::uint8_t kind) const {
  std::optional<Message> message = message_at(offset);
  if (!message || message->kind() != kind) throw std::runtime_error("a message is missing, or of another kind");
  return std::move(*message);
}

std::vector<RowGroup> IpcFile::batches() const {
  std::vector<RowGroup> groups;
  const auto add = [&](std::int64_t offset, const Message& message) {
    const auto rows = message.header().number<std::int64_t>(fbs::kRowsOfBatch);
    if (rows < 0 || message.kind() != fbs::kRecordBatch) throw std::runtime_error("a record batch is damaged");
    groups.push_back({.index = static_cast<std::uint64_t>(offset),
                      .rows = static_cast<std::uint64_t>(rows),
                      .bytes = static_cast<std::uint64_t>(message.end - offset)});
  };
  if (!is_stream_) {
    for (const fbs::Block& block : FlatTable(description_).values<fbs::Block>(fbs::kBatchesOfFooter))
      add(block.offset, message_at(block.offset, fbs::kRecordBatch));
    return groups;
  }
  for (std::int64_t offset = message_at(0, fbs::kSchema).end; const auto message = message_at(offset);) {
    if (message->kind() != fbs::kDictionaryBatch) add(offset, *message);
    offset = message->end;
  }
  return groups;
}

IpcEntries IpcFile::entries_of(const Message& message, const FlatTable& batch) const {
  const FlatTable root(message.metadata);
  const auto version = root.number<std::int16_t>(fbs::kVersion);
  if (version < fbs::kVersion4) throw std::runtime_error("it is older than version 4 of the format");
  return {{.file = file_,
           .memory = memory_,
           .offset = message.body,
           .bytes = message.end - message.body,
           .codec = checked(arrow::util::Codec::Create(compression_of(root, batch))),
           .unions_have_nulls = version == fbs::kVersion4},
          batch};
}

void IpcFile::begin(const RowGroup& batch, std::span<const int> fields) {
  columns_.clear();
  batch_ = static_cast<std::int64_t>(batch.index);
  const Message message = message_at(batch_, fbs::kRecordBatch);
  IpcEntries entries = entries_of(message, message.header());
  for (int field = 0; columns_.size() < fields.size(); ++field) {
    IpcColumn column(schema_->field(field)->type(), fields_.at(static_cast<std::size_t>(field)), entries);
    if (field == fields[columns_.size()]) columns_.push_back(std::move(column));
  }
}

arrow::ArrayVector IpcFile::take(std::int64_t rows) {
  arrow::ArrayVector arrays;
  for (IpcColumn& column : columns_) arrays.push_back(column.take(rows, *this));
  return arrays;
}

std::int64_t IpcFile::bytes() {
  std::int64_t sum = 0;
  for (IpcColumn& column : columns_) sum += column.bytes();
  return sum;
}

std::int64_t IpcFile::held_bytes() {
  std::int64_t sum = 0;
  for (IpcColumn& column : columns_) sum += column.held_bytes(*this);
  return sum;
}

void IpcFile::add_to_dictionary(Message message) {
  const FlatTable header = message.header();
  Dictionary& dictionary = dictionaries_[header.number<std::int64_t>(fbs::kIdOfDictionary)];
  if (header.number<std::uint8_t>(fbs::kIsDelta) == 0) dictionary = {};
  dictionary.pieces.push_back(std::move(message));
}

// The footer of a file lists its dictionaries. In a stream, a batch has those that precede it.
IpcFile::Dictionary& IpcFile::dictionary_of(const FlatTable& field) {
  if (is_stream_ && searched_ > batch_) {
    dictionaries_.clear();
    searched_ = 0;
  }
  while (is_stream_ && searched_ < batch_) {
    std::optional<Message> message = message_at(searched_);
    if (!message) break;
    searched_ = message->end;
    if (message->kind() == fbs::kDictionaryBatch) add_to_dictionary(std::move(*message));
  }
  if (!is_stream_ && dictionaries_.empty()) {
    for (const fbs::Block& block : FlatTable(description_).values<fbs::Block>(fbs::kDictionariesOfFooter))
      add_to_dictionary(message_at(block.offset, fbs::kDictionaryBatch));
  }
  return dictionaries_[field.table(fbs::kDictionaryOfField).number<std::int64_t>(fbs::kIdOfDictionary)];
}

std::shared_ptr<arrow::Array> IpcFile::values_of(const FlatTable& field, const std::shared_ptr<arrow::DataType>& type) {
  Dictionary& dictionary = dictionary_of(field);
  if (dictionary.pieces.empty()) throw std::runtime_error("a dictionary is missing");
  arrow::ArrayVector arrays;
  if (dictionary.values) arrays.push_back(dictionary.values);
  while (dictionary.pieces_read < dictionary.pieces.size()) {
    const Message& piece = dictionary.pieces[dictionary.pieces_read++];
    const FlatTable batch = piece.header().table(fbs::kBatchOfDictionary);
    IpcEntries entries = entries_of(piece, batch);
    arrays.push_back(IpcColumn(type, field, entries).take(batch.number<std::int64_t>(fbs::kRowsOfBatch), *this));
  }
  if (arrays.empty() || !arrays.front()->type()->Equals(*type))
    throw std::runtime_error("columns of different types have one dictionary");
  return dictionary.values = arrays.size() == 1 ? arrays.front() : checked(arrow::Concatenate(arrays, memory_));
}

std::int64_t IpcFile::bytes_of(const FlatTable& field, const std::shared_ptr<arrow::DataType>& type) {
  const std::vector<Message>& pieces = dictionary_of(field).pieces;
  std::int64_t sum = 0;
  for (const Message& piece : pieces) {
    IpcEntries entries = entries_of(piece, piece.header().table(fbs::kBatchOfDictionary));
    sum += IpcColumn(type, field, entries).bytes();
  }
  return pieces.size() > 1 ? 2 * sum : sum; // they are copied into one
}

} // namespace tables
