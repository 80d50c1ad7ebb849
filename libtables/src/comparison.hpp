// One comparison of a filter, applied to a row. As in SQL, it is unknown for a null. All functions are local.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/detail/function_ref.hpp"
#include "tables/condition.hpp"
#include "tables/local_dates.hpp"
#include "tables/table.hpp"

namespace tables {

/// In this order, `and` is the minimum and `or` the maximum.
enum class Truth : std::uint8_t { no, unknown, yes };

/// Exact for all integers of 64 bits.
struct ExactNumber {
  double real = 0;
  std::optional<Integer> whole{}; ///< set where `real` may be rounded
};

/// How the cells of a column are written.
struct Spelling {
  DateOrder dates = DateOrder::unknown;
  bool has_decimal_commas = false;
  bool is_exact = false; ///< they are decimals, of which all digits count

  bool operator==(const Spelling&) const = default;
};

struct Comparison {
  enum class As { number, time, clock, truth, text };

  std::size_t left = 0;               ///< a position in a row of the batch
  std::optional<std::size_t> right{}; ///< the same; nothing for a value
  Spelling of_left{}, of_right{};
  Relation relation{};
  As as = As::text;
  /// The type was inferred from the first rows of a text, and cells that do not have it are compared as text.
  bool falls_back = false;
  /// Rows in which the left cell is `text` are noticed, where that word could be a column or a value.
  bool notices_text = false;
  /// A time that names no zone is compared with the clock time of a cell that has one.
  bool by_clock = false;

  // The value.
  std::string text{};
  ExactNumber number{};
  Ticks ticks = 0;
  bool truth = false;

  /// Reads `text` as a number, a time or a boolean, and sets `as`. False if it is none of these.
  bool classify();
  /// Adds 1 to `noticed` if another reading of the comparison makes a difference for this row. Throws a Fault for a cell
  /// that cannot be compared.
  [[nodiscard]] Truth holds(const Batch& batch, std::size_t row, std::uint64_t& noticed) const;

  // To look up a cell among many values. Of comparisons that read their cells alike, those that share no key with a cell
  // all have the same outcome for it, and notice nothing.

  /// Whether it asks if the cell equals a value, or if it differs.
  [[nodiscard]] bool tests_value() const noexcept {
    return !right && !relation.is_ordering() && !relation.compares_nulls;
  }
  [[nodiscard]] bool reads_like(const Comparison& other) const noexcept;
  [[nodiscard]] std::vector<std::size_t> keys_of_value() const;
  /// Of a cell that is not null.
  void for_each_key(const Cell& cell, core::FunctionRef<void(std::size_t)> visit) const;
};

/// The seconds since midnight of a text such as 8:15 or 25:10:00.5, as timetables have them.
[[nodiscard]] std::optional<double> clock_in(const Cell& cell);

/// SQL's LIKE: % stands for any characters of UTF-8, and _ for one.
[[nodiscard]] bool is_like(std::string_view text, std::string_view pattern) noexcept;

} // namespace tables
