// A part as one block: lengths as 64-bit numbers, each before what it measures.
#include <algorithm>
#include <cstring>
#include <type_traits>

#include "core/detail/checkpoint/table.hpp"
#include "core/error.hpp"

namespace core::checkpoint {
namespace {

constexpr std::uint64_t kMagic = 0x31747261'70636b70; // a block of something else is refused

using Write = std::function<void(std::span<const std::byte>)>;
using ReadAt = std::function<void(std::size_t place, std::span<std::byte> piece)>;

class Packer {
 public:
  explicit Packer(const Write& write) : write_(write) {}

  void number(std::uint64_t value) { write_(std::as_bytes(std::span(&value, 1))); }
  template <class Range>
  void range(const Range& values) {
    number(values.size());
    write_(std::as_bytes(std::span(values)));
  }

 private:
  const Write& write_;
};

class Unpacker {
 public:
  Unpacker(std::size_t bytes, ReadAt read) : size_(bytes), left_(bytes), read_(std::move(read)) {}

  std::uint64_t number() {
    std::uint64_t value = 0;
    bytes(&value, sizeof value);
    return value;
  }
  /// Empty if it is `skipped`.
  template <class Range>
  Range range(bool skipped = false) {
    constexpr std::size_t kElement = sizeof(typename Range::value_type);
    const std::uint64_t length = number();
    if (length > left_ / kElement) refuse();
    if (skipped) {
      left_ -= length * kElement;
      return {};
    }
    Range values;
    values.resize(length);
    bytes(values.data(), length * kElement);
    return values;
  }
  [[nodiscard]] bool empty() const noexcept { return left_ == 0; }
  [[noreturn]] static void refuse() { throw Error("the copy of a checkpoint part is not whole"); }

 private:
  void bytes(void* data, std::size_t count) {
    if (count > left_) refuse();
    if (count > 0) read_(size_ - left_, {static_cast<std::byte*>(data), count});
    left_ -= count;
  }

  std::size_t size_, left_;
  ReadAt read_;
};

Part unpack_tables(Unpacker unpacker, const NameFilter& wanted) {
  if (unpacker.number() != kMagic) Unpacker::refuse();
  Part part;
  for (std::uint64_t tables = unpacker.number(); tables > 0; --tables) {
    std::string name = unpacker.range<std::string>();
    const std::uint64_t rows = unpacker.number();
    const bool skipped = wanted && !wanted(name);
    Table table = name.empty() && rows == 0 ? Table() : Table(std::move(name), rows);
    for (std::uint64_t columns = unpacker.number(); columns > 0; --columns) {
      Column column;
      column.name = unpacker.range<std::string>();
      column.type.kind = static_cast<ElementKind>(unpacker.number());
      column.type.bytes = static_cast<std::uint32_t>(unpacker.number());
      column.is_list = unpacker.number() != 0;
      column.counts = unpacker.range<std::vector<std::uint64_t>>(skipped);
      column.data = unpacker.range<Bytes>(skipped);
      if (!skipped) table.add_column(std::move(column));
    }
    if (!skipped) part.push_back(std::move(table));
  }
  if (!unpacker.empty()) Unpacker::refuse();
  return part;
}

} // namespace

Bytes pack(const Part& part) {
  std::size_t size = 0;
  pack(part, [&](std::span<const std::byte> piece) { size += piece.size(); });
  Bytes block(size);
  std::byte* next = block.data();
  pack(part, [&](std::span<const std::byte> piece) { next = std::ranges::copy(piece, next).out; });
  return block;
}

void pack(const Part& part, const Write& write) {
  Packer packer(write);
  packer.number(kMagic);
  packer.number(part.size());
  for (const Table& table : part) {
    packer.range(table.name());
    packer.number(table.rows());
    packer.number(table.columns().size());
    for (const Column& column : table.columns()) {
      packer.range(column.name);
      packer.number(static_cast<std::uint64_t>(column.type.kind));
      packer.number(column.type.bytes);
      packer.number(column.is_list ? 1 : 0);
      packer.range(column.counts);
      packer.range(column.data);
    }
  }
}

Part unpack(std::span<const std::byte> block, const NameFilter& wanted) {
  const auto read_at = [block](std::size_t place, std::span<std::byte> piece) {
    std::memcpy(piece.data(), block.data() + place, piece.size());
  };
  return unpack_tables(Unpacker(block.size(), read_at), wanted);
}

Part unpack(std::size_t bytes, const std::function<void(std::span<std::byte>)>& read) {
  return unpack_tables(Unpacker(bytes, [&](std::size_t, std::span<std::byte> piece) { read(piece); }), nullptr);
}

} // namespace core::checkpoint
