// The cells of one column on one rank, for input, steps and output. The layout is Arrow's: a mask with a bit for each cell that
// has a value, and either words of 64 bits, or offsets into bytes or elements.
//
// The mask alone says what is null. The word of a null is what NumPy, plain text and HDF5 show: the mark of results.hpp for an
// unreachable vertex, and otherwise NaN, NaT, kNoVertex or 0.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "core/detail/threads/huge_vector.hpp"

namespace core {
class ThreadTeam;
}

namespace pregel {

namespace detail {
struct StringPack;
}

/// How the cells of a column are laid out.
enum class ColumnKind : std::uint8_t {
  integer,
  natural, ///< unsigned
  real,
  boolean, ///< 0 or 1
  time,    ///< days, or the unit of the type, since 1970 in UTC
  decimal, ///< two words: a signed integer of 128 bits, without the point
  vertex,  ///< a GlobalId
  text,    ///< also bytes, and whatever else has no layout here
  list
};

/// All members are local.
struct ColumnType {
  /// As Arrow calls it, such as "timestamp[us, tz=UTC]" or "list<string>". A "count" is unsigned, but files have it signed if
  /// it fits. A "vertex" is a GlobalId.
  explicit ColumnType(std::string arrow_name = "string");

  /// Of a time; empty if it has none.
  [[nodiscard]] std::string zone() const;
  /// Of a list.
  [[nodiscard]] ColumnType element() const;

  std::string name;                   ///< as given
  ColumnKind kind = ColumnKind::text; ///< by the name
  std::int64_t unit = 0;              ///< of a time, in nanoseconds
  int scale = 0;                      ///< of a decimal: its digits behind the point
};

/// Words that never change, and whatever keeps them.
struct SharedWords {
  SharedWords() = default;
  /// Takes them over.
  explicit SharedWords(core::UntouchedVector<std::uint64_t> own);
  /// They lie in `keeper`.
  SharedWords(std::span<const std::uint64_t> words, std::shared_ptr<const void> keeper)
      : span(words), owner(std::move(keeper)) {}

  std::span<const std::uint64_t> span; ///< the words
  std::shared_ptr<const void> owner;   ///< of these
};

/// Stands for a null among the positions of rows.
inline constexpr std::uint32_t kNoRow = ~std::uint32_t{0};

/// It never changes, and copies share their cells. All members are local.
class TableColumn {
 public:
  /// What it consists of.
  struct Buffers {
    std::size_t size = 0;                              ///< cells
    SharedWords mask{};                                ///< empty if no cell is null
    SharedWords words{};                               ///< of a list: where each begins among the elements, and the end
    std::shared_ptr<const detail::StringPack> texts{}; ///< of a text
    std::shared_ptr<const TableColumn> elements{};     ///< of a list
  };

  /// `buffers` must fit the kind of `type`.
  TableColumn(ColumnType type, Buffers buffers) : type_(std::move(type)), buffers_(std::move(buffers)) {}

  [[nodiscard]] const ColumnType& type() const noexcept { return type_; }               ///< The same on all ranks.
  [[nodiscard]] ColumnKind kind() const noexcept { return type_.kind; }                 ///< Of the type.
  [[nodiscard]] const Buffers& buffers() const noexcept { return buffers_; }            ///< To hand them on.
  [[nodiscard]] std::size_t size() const noexcept { return buffers_.size; }             ///< Its cells.
  [[nodiscard]] bool has_nulls() const noexcept { return !buffers_.mask.span.empty(); } ///< On this rank.

  /// Whether a cell has no value.
  [[nodiscard]] bool is_null(std::size_t row) const noexcept {
    return has_nulls() && (buffers_.mask.span[row / 64] >> (row % 64) & 1U) == 0;
  }
  /// Of a kind that has one word for a cell.
  [[nodiscard]] std::uint64_t word(std::size_t row) const noexcept { return buffers_.words.span[row]; }
  /// Of an integer, a boolean or a time. Throws InputError for a real or a text.
  [[nodiscard]] std::int64_t integer(std::size_t row) const {
    if (kind() == ColumnKind::real || kind() == ColumnKind::text) refuse_call("integer");
    return static_cast<std::int64_t>(word(row));
  }
  /// Of a real, or of an integer, which it converts. Throws InputError for other kinds.
  [[nodiscard]] double real(std::size_t row) const {
    return kind() == ColumnKind::real ? std::bit_cast<double>(word(row)) : integer_as_real(row);
  }
  /// Of a text; empty for a null. Throws InputError for other kinds.
  [[nodiscard]] std::string_view text(std::size_t row) const;
  /// Of any kind, as a text file has it; a list in JSON. It is empty for a null, and may lie in `scratch`.
  [[nodiscard]] std::string_view spelled(std::size_t row, std::string& scratch) const;

  /// The cells at these positions, and nulls for kNoRow.
  [[nodiscard]] TableColumn taken(std::span<const std::uint32_t> rows, core::ThreadTeam& team) const;
  /// The same cells, for a type with the same layout.
  [[nodiscard]] TableColumn called(std::string type) const { return {ColumnType(std::move(type)), buffers_}; }

 private:
  [[noreturn]] void refuse_call(const char* function) const;
  [[nodiscard]] double integer_as_real(std::size_t row) const;

  ColumnType type_;
  Buffers buffers_;
};

/// A column of a table.
struct TitledColumn {
  std::string name;  ///< unique in its table
  TableColumn cells; ///< one for each row
};

} // namespace pregel
