#include "ipc_columns.hpp"

#include <algorithm>
#include <limits>
#include <span>

#include <arrow/buffer.h>
#include <arrow/extension_type.h>
#include <arrow/io/compressed.h>
#include <arrow/io/memory.h>
#include <arrow/type_traits.h>
#include <arrow/util/bitmap_ops.h>

#include "types.hpp"

namespace tables {
namespace {

/// Fields of Message.fbs and Schema.fbs.
constexpr std::size_t kNodesOfBatch = 1, kBuffersOfBatch = 2, kViewsOfBatch = 4, kChildrenOfField = 5;
/// The buffers of views begin with the nulls and the views themselves.
constexpr std::size_t kFirstTextOfViews = 2;

void require_sound(bool is_sound) {
  if (!is_sound) throw std::runtime_error("the sizes or offsets of a record batch do not fit together");
}

template <class T>
std::vector<T> reversed(std::vector<T> entries) {
  std::ranges::reverse(entries);
  return entries;
}

template <class T>
T take_entry(std::vector<T>& entries) {
  require_sound(!entries.empty());
  const T entry = entries.back();
  entries.pop_back();
  return entry;
}

std::shared_ptr<arrow::DataType> storage_of(const std::shared_ptr<arrow::DataType>& type) {
  return type->id() == arrow::Type::EXTENSION ? static_cast<const arrow::ExtensionType&>(*type).storage_type() : type;
}

const std::shared_ptr<arrow::DataType>& type_of_values(const arrow::DataType& dictionary) {
  return static_cast<const arrow::DictionaryType&>(dictionary).value_type();
}

bool is_readable(const std::shared_ptr<arrow::DataType>& type) {
  const std::shared_ptr<arrow::DataType> stored = storage_of(type);
  const arrow::Type::type id = stored->id();
  if (id == arrow::Type::DICTIONARY) return is_readable(type_of_values(*stored));
  if (!arrow::is_list(id) && id != arrow::Type::STRUCT) return !arrow::is_nested(id);
  return std::ranges::all_of(stored->fields(), is_readable, &arrow::Field::type);
}

} // namespace

// A compressed buffer begins with its size, or with -1 if it was left as it is.
std::int64_t IpcBuffer::size() {
  if (size_ >= 0) return size_;
  require_sound(range_.offset >= 0 && range_.bytes >= 0 && range_.offset <= body_->bytes - range_.bytes);
  if (!body_->codec || range_.bytes == 0) return size_ = range_.bytes;
  std::int64_t stated = 0;
  constexpr std::int64_t kBytes = sizeof stated, kMost = std::int64_t{1} << 46;
  require_sound(range_.bytes >= kBytes &&
                checked(body_->file->ReadAt(body_->offset + range_.offset, kBytes, &stated)) == kBytes &&
                stated >= -1 && stated < kMost);
  range_ = {range_.offset + kBytes, range_.bytes - kBytes};
  is_compressed_ = stated != -1;
  return size_ = is_compressed_ ? stated : range_.bytes;
}

void IpcBuffer::read(std::uint8_t* bytes, std::int64_t count) {
  require_sound(count <= size() - position_);
  if (count == 0) return;
  if (!stream_) {
    stream_ = checked(arrow::io::RandomAccessFile::GetStream(body_->file, body_->offset + range_.offset, range_.bytes));
    if (is_compressed_)
      stream_ = checked(arrow::io::CompressedInputStream::Make(body_->codec.get(), stream_, body_->memory));
    constexpr std::int64_t kLessThanADecompressor = 256 << 10;
    if (is_compressed_ && count < size_ && size_ <= kLessThanADecompressor)
      stream_ = std::make_shared<arrow::io::BufferReader>(checked(stream_->Read(size_)));
  }
  require_sound(checked(stream_->Read(count, bytes)) == count);
  position_ += count;
  if (position_ == size_) stream_.reset();
}

std::shared_ptr<arrow::Buffer> IpcBuffer::take(std::int64_t count, std::int64_t width) {
  require_sound(width == 0 || count <= size() / width);
  std::shared_ptr<arrow::Buffer> values = checked(arrow::AllocateBuffer(count * width, body_->memory));
  read(values->mutable_data(), values->size());
  return values;
}

std::shared_ptr<arrow::Buffer> IpcBuffer::take_bits(std::int64_t count) {
  require_sound(count / 8 <= size());
  const std::int64_t first = bits_taken_ % 8, shared = first == 0 ? 0 : 1; // a byte with the slice before
  std::vector<std::uint8_t> bytes(static_cast<std::size_t>((first + count + 7) / 8), last_byte_);
  read(bytes.data() + shared, std::ssize(bytes) - shared);
  if (!bytes.empty()) last_byte_ = bytes.back();
  bits_taken_ += count;
  return checked(arrow::internal::CopyBitmap(body_->memory, bytes.data(), first, count));
}

template <class Offset>
std::shared_ptr<arrow::Buffer> IpcBuffer::take_offsets(std::int64_t count,
                                                       const std::function<void(std::int64_t)>& skip) {
  constexpr std::int64_t kWidth = sizeof(Offset);
  require_sound(count <= size() / kWidth);
  std::shared_ptr<arrow::Buffer> buffer = checked(arrow::AllocateBuffer((count + 1) * kWidth, body_->memory));
  const std::span offsets(buffer->mutable_data_as<Offset>(), static_cast<std::size_t>(count + 1));
  offsets[0] = 0;
  if (count == 0) return buffer; // an empty array may have no offsets at all
  if (last_offset_) {
    offsets[0] = static_cast<Offset>(*last_offset_);
    read(buffer->mutable_data() + kWidth, count * kWidth);
  } else {
    read(buffer->mutable_data(), buffer->size());
  }
  const Offset first = offsets.front();
  require_sound(first >= 0 && std::ranges::is_sorted(offsets));
  if (!std::exchange(last_offset_, offsets.back()) && first != 0) skip(first);
  for (Offset& offset : offsets) offset -= first;
  return buffer;
}

IpcEntries::IpcEntries(IpcBody of_batch, const FlatTable& batch)
    : body(std::make_shared<const IpcBody>(std::move(of_batch))),
      nodes(reversed(batch.values<Node>(kNodesOfBatch))),
      buffers(reversed(batch.values<IpcBuffer::Range>(kBuffersOfBatch))),
      buffers_of_views(reversed(batch.values<std::int64_t>(kViewsOfBatch))) {}

IpcColumn::IpcColumn(std::shared_ptr<arrow::DataType> type, const FlatTable& field, IpcEntries& entries)
    : type_(std::move(type)), stored_(storage_of(type_)), field_(field), node_(take_entry(entries.nodes)) {
  const auto add_buffers = [&](std::int64_t count) {
    for (; count > 0; --count) buffers_.emplace_back(entries.body, take_entry(entries.buffers));
  };
  add_buffers(std::ranges::count_if(stored_->layout().buffers, [](const arrow::DataTypeLayout::BufferSpec& buffer) {
    return buffer.kind != arrow::DataTypeLayout::ALWAYS_NULL;
  }));
  if (arrow::is_union(stored_->id()) && entries.body->unions_have_nulls) add_buffers(1);
  if (arrow::is_binary_view_like(stored_->id())) add_buffers(take_entry(entries.buffers_of_views));
  if (stored_->fields().empty()) return;
  const std::vector<FlatTable> fields = field.tables(kChildrenOfField);
  require_sound(fields.size() == stored_->fields().size());
  children_.reserve(fields.size());
  for (const auto& child : stored_->fields()) children_.emplace_back(child->type(), fields[children_.size()], entries);
}

void IpcColumn::take_children(arrow::ArrayData& slice, std::int64_t count, IpcDictionaries& dictionaries) {
  for (IpcColumn& child : children_) slice.child_data.push_back(child.take(count, dictionaries)->data());
}

template <class Offset>
void IpcColumn::take_spans(arrow::ArrayData& slice, IpcDictionaries& dictionaries) {
  const auto skip = [&](std::int64_t count) {
    for (constexpr std::int64_t kStep = 1 << 16; count > 0; count -= kStep) {
      if (children_.empty())
        (void)buffers_[2].take(std::min(count, kStep));
      else
        (void)children_[0].take(std::min(count, kStep), dictionaries);
    }
  };
  slice.buffers.push_back(buffers_[1].take_offsets<Offset>(slice.length, skip));
  const std::int64_t count = slice.buffers.back()->data_as<Offset>()[slice.length];
  if (children_.empty()) slice.buffers.push_back(buffers_[2].take(count));
  take_children(slice, count, dictionaries);
}

std::shared_ptr<arrow::Array> IpcColumn::take(std::int64_t count, IpcDictionaries& dictionaries) {
  using arrow::Type;
  const Type::type id = stored_->id();
  require_sound(count >= 0 && count <= node_.length);
  node_.length -= count;
  if (id == Type::NA || !is_readable(stored_)) return std::make_shared<arrow::NullArray>(count);
  const auto slice = arrow::ArrayData::Make(type_, count, {node_.nulls == 0 ? nullptr : buffers_[0].take_bits(count)});
  if (id == Type::BOOL) {
    slice->buffers.push_back(buffers_[1].take_bits(count));
  } else if (arrow::is_fixed_width(id)) {
    slice->buffers.push_back(buffers_[1].take(count, stored_->byte_width()));
  } else if (arrow::is_binary_like(id) || id == Type::LIST) {
    take_spans<std::int32_t>(*slice, dictionaries);
  } else if (arrow::is_large_binary_like(id) || id == Type::LARGE_LIST) {
    take_spans<std::int64_t>(*slice, dictionaries);
  } else if (arrow::is_binary_view_like(id)) {
    for (IpcBuffer& text : std::span(buffers_).subspan(kFirstTextOfViews + texts_.size()))
      texts_.push_back(text.take(text.size()));
    slice->buffers.push_back(buffers_[1].take(count, arrow::BinaryViewType::kSize));
    slice->buffers.insert(slice->buffers.end(), texts_.begin(), texts_.end());
  } else {
    const std::int64_t each = id == Type::STRUCT ? 1 : static_cast<arrow::FixedSizeListType&>(*stored_).list_size();
    require_sound(each == 0 || count <= std::numeric_limits<std::int64_t>::max() / each);
    take_children(*slice, count * each, dictionaries);
  }
  const auto viewed_as = [&](const std::shared_ptr<arrow::DataType>& type) {
    return arrow::MakeArray(arrow::ArrayData::Make(type, count, slice->buffers));
  };
  if (id == Type::DICTIONARY) { // a validation of all would go through the dictionary for each slice
    const auto& type = static_cast<const arrow::DictionaryType&>(*stored_);
    const std::shared_ptr<arrow::Array> values = dictionaries.values_of(field_, type.value_type());
    check(arrow::DictionaryArray::FromArrays(stored_, viewed_as(type.index_type()), values).status());
    slice->dictionary = values->data();
  } else if (!arrow::is_nested(id)) {
    check(viewed_as(stored_)->ValidateFull());
  }
  return arrow::MakeArray(slice);
}

std::int64_t IpcColumn::bytes() {
  std::int64_t sum = 0;
  for (IpcBuffer& buffer : buffers_) sum += buffer.size();
  for (IpcColumn& child : children_) sum += child.bytes();
  return sum;
}

std::int64_t IpcColumn::held_bytes(IpcDictionaries& dictionaries) {
  if (stored_->id() == arrow::Type::DICTIONARY) return dictionaries.bytes_of(field_, type_of_values(*stored_));
  std::int64_t sum = 0;
  if (arrow::is_binary_view_like(stored_->id()))
    for (IpcBuffer& text : std::span(buffers_).subspan(kFirstTextOfViews)) sum += text.size();
  for (IpcColumn& child : children_) sum += child.held_bytes(dictionaries);
  return sum;
}

} // namespace tables
