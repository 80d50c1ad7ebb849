// What a checkpoint is made of, as one rank sees it: tables with a row for each thing it owns (a vertex, a shard, a
// message) and typed columns. A column has one element a row, or a list of any length for each row; lists are stored as
// all entries one after the other and the number of entries of each row.
//
// The store knows nothing of what a table means. Types are therefore kept as kind and size, which is also what goes
// into the file: a reader of a column specifies which type it expects, and is refused when it is another one.
//
// All functions are local.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "core/detail/files/checksum.hpp"
#include "core/detail/threads/huge_vector.hpp"
#include "core/mpi/collectives.hpp"
#include "core/mpi/communicator.hpp"

namespace core::checkpoint {

/// How the bytes of an element are read; `opaque`: not as a number.
enum class ElementKind : std::uint8_t { unsigned_integer, signed_integer, real, opaque };

/// The type of an element as the file records it.
struct ElementType {
  ElementKind kind = ElementKind::opaque; ///< how its bytes are read
  std::uint32_t bytes = 0;                ///< size of one element

  friend bool operator==(const ElementType&, const ElementType&) = default; ///< equal kind and size
};

/// "unsigned integer of 4 bytes": for messages.
[[nodiscard]] std::string describe(const ElementType& type);

/// The element type of T: numbers by their kind, enumerations as their underlying integer, any other trivially copyable
/// type as opaque bytes.
template <class T>
[[nodiscard]] constexpr ElementType element_type() noexcept {
  static_assert(std::is_trivially_copyable_v<T>, "columns hold plain bytes: serialise T first");
  static_assert(alignof(T) <= __STDCPP_DEFAULT_NEW_ALIGNMENT__, "a column's bytes are not aligned for T");
  constexpr auto kBytes = static_cast<std::uint32_t>(sizeof(T));
  if constexpr (std::is_enum_v<T>)
    return element_type<std::underlying_type_t<T>>();
  else if constexpr (std::is_floating_point_v<T>)
    return {ElementKind::real, kBytes};
  else if constexpr (std::is_integral_v<T> && sizeof(T) <= 8)
    return {std::is_signed_v<T> ? ElementKind::signed_integer : ElementKind::unsigned_integer, kBytes};
  else
    return {ElementKind::opaque, kBytes};
}

/// Bytes of a column: a part is as large as what it saves, and may have to be where that is (disk_memory.hpp).
using Bytes = UntouchedVector<std::byte>;

/// One column of the rows of one rank.
struct Column {
  std::string name;                  ///< also the name in the HDF5 file
  ElementType type;                  ///< of an element, or of an entry of a list
  bool is_list = false;              ///< a row has a list instead of one element
  Bytes data;                        ///< all elements, one after the other
  std::vector<std::uint64_t> counts; ///< entries of each row; lists only

  /// Number of elements in `data`; for lists, of the entries of all rows.
  [[nodiscard]] std::size_t elements() const noexcept { return type.bytes == 0 ? 0 : data.size() / type.bytes; }
};

/// True when both hold the same: name, type, list or not. The content may differ.
[[nodiscard]] bool same_description(const Column& a, const Column& b);

/// The rows of one rank. Names of tables and columns are names in an HDF5 file: not empty, without '/', not "." or
/// "..". The column `x` of lists also takes the name `x_count`.
class Table {
 public:
  /// Without name, rows and columns: for a rank that has no part of a table.
  Table() = default;
  /// A table without columns. Throws core::Error when `name` cannot be a name in an HDF5 file.
  Table(std::string name, std::size_t rows);

  [[nodiscard]] const std::string& name() const noexcept { return name_; } ///< also the name in the HDF5 file
  void rename(std::string name) { name_ = std::move(name); }               ///< changes name()
  [[nodiscard]] std::size_t rows() const noexcept { return rows_; }        ///< number of rows on this rank
  /// In the order in which they were added.
  [[nodiscard]] const std::vector<Column>& columns() const noexcept { return columns_; }

  /// Adds a column of one element a row, copied. Throws core::Error when the number of elements is not that of rows, or
  /// the name is taken or none.
  template <class T>
  void add(std::string name, std::span<const T> elements) {
    add_column({std::move(name), element_type<T>(), false, bytes_of(elements), {}});
  }
  /// Adds a column of lists: `counts` has the number of entries of each row, `entries` the lists one after the other.
  template <class T>
  void add_list(std::string name, std::vector<std::uint64_t> counts, std::span<const T> entries) {
    add_column({std::move(name), element_type<T>(), true, bytes_of(entries), std::move(counts)});
  }
  /// Adds a column whose bytes the caller has already; the same errors.
  void add_column(Column column);

  /// True if the table has a column of this name.
  [[nodiscard]] bool has(std::string_view name) const noexcept;
  /// The elements of a column; of a column of lists all entries. Throws core::Error naming table, column and types when
  /// there is none of this name or it has another type.
  template <class T>
  [[nodiscard]] std::span<const T> column(std::string_view name) const {
    const Column& found = find(name, element_type<T>());
    return {reinterpret_cast<const T*>(found.data.data()), found.elements()};
  }
  /// The number of entries of each row of a column of lists; throws core::Error for any other.
  [[nodiscard]] std::span<const std::uint64_t> counts(std::string_view name) const;
  /// The column itself, of any type; throws core::Error when there is none of this name.
  [[nodiscard]] const Column& find(std::string_view name) const;
  /// The column itself; throws core::Error when there is none of this name, or it has another type.
  [[nodiscard]] const Column& find(std::string_view name, const ElementType& type) const;

  /// Bytes of all columns, counts of lists included.
  [[nodiscard]] std::uint64_t bytes() const noexcept;

 private:
  template <class T>
  static Bytes bytes_of(std::span<const T> elements) {
    const auto* const first = reinterpret_cast<const std::byte*>(elements.data());
    return {first, first + elements.size_bytes()};
  }

  std::string name_;
  std::size_t rows_ = 0;
  std::vector<Column> columns_;
};

/// What one rank saves.
using Part = std::vector<Table>;

/// Whether to read the table of this name.
using NameFilter = std::function<bool(std::string_view)>;
/// The same for the part that a rank has saved.
using TableFilter = std::function<bool(int rank, std::string_view table)>;
/// Is called on all ranks with the number and the description of a checkpoint before it is read, and may communicate.
using TableChoice = std::function<TableFilter(std::uint64_t number, const nlohmann::json& meta)>;

/// The table of this name, or null when the part has none.
[[nodiscard]] const Table* find_table(const Part& part, std::string_view name) noexcept;
/// The table of this name; throws core::Error when the part has none.
[[nodiscard]] const Table& require_table(const Part& part, std::string_view name);

// Moving tables: to the ranks that own their rows now (a checkpoint of P ranks is read on any number of ranks and with
// any partitioner), and as one block of bytes into the memory of a partner.

/// Sends each row of `mine` to the rank that `owner_of_row` names and returns the rows for this rank: rows of one
/// sender in their order, senders in rank order. All ranks must pass the same columns in the same order, except that a
/// rank without rows may pass a table without columns. Works through the columns one after the other: beside the tables
/// it needs room for one column. Throws the same core::Error on all ranks when columns differ or an owner is no rank.
/// Collective.
[[nodiscard]] Table redistribute(const Communicator& comm, const Table& mine, std::span<const int> owner_of_row);

/// redistribute() for several tables whose rows have the same owners. Members are collective.
class Redistribution {
 public:
  /// `comm` must outlive it.
  Redistribution(const Communicator& comm, std::span<const int> owner_of_row);
  /// The rows for this rank.
  [[nodiscard]] Table move(const Table& mine) const;

 private:
  const Communicator& comm_;
  std::vector<std::size_t> row_order_; // by owner, each owner's in their order
  ExchangeCounts rows_;
};

/// The rows of all tables, in order; for a rank that has read several parts. Tables without rows and columns are left
/// out; throws core::Error when others differ in their columns. Local.
[[nodiscard]] Table concatenate(std::vector<Table> tables);

/// A part as one block of bytes, for ranks of the same program: byte order and layout are this machine's. Local.
[[nodiscard]] Bytes pack(const Part& part);
/// What pack() was given, or those of its tables whose names are `wanted`; throws core::Error when the block is not
/// whole. Local.
[[nodiscard]] Part unpack(std::span<const std::byte> block, const NameFilter& wanted = nullptr);
/// Gives the same block to `write` piece by piece, without a copy of the columns. Local.
void pack(const Part& part, const std::function<void(std::span<const std::byte>)>& write);
/// unpack() of a block of so many bytes, with whose next piece `read` fills its argument. Local.
[[nodiscard]] Part unpack(std::size_t bytes, const std::function<void(std::span<std::byte>)>& read);

} // namespace core::checkpoint
