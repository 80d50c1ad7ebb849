// The syntax of conditions on rows, a part of SQL's WHERE:
//
//   score >= 0.9 and (kind in ('a', 'b') or not src = dst) and day is not null
//
// What a word stands for is decided when the table is known (filter.hpp). All functions are local.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace tables {

inline constexpr int kDeepestCondition = 100;

/// A column or a value.
struct Operand {
  enum class Quotes { none, single, of_names };
  enum class Cast { none, text, time };

  std::string text{}; ///< without quotes
  Quotes quotes = Quotes::none;
  Cast cast = Cast::none; ///< as in zip::text and date '2024-02-01'
};

/// For which orders of its operands a comparison holds.
struct Relation {
  bool if_less = false, if_equal = false, if_greater = false;
  bool compares_nulls = false; ///< as `is distinct from`: null is a value that equals itself alone

  [[nodiscard]] bool is_ordering() const noexcept { return if_less != if_greater; }
};

/// `in`, `between` and `is true` are written as comparisons.
struct Condition {
  enum class Kind { all, any, negation, comparison, is_null, like };

  Kind kind = Kind::all;
  std::vector<Condition> terms{}; ///< of all, any and negation
  Operand left{}, right{};
  Relation relation{};
};

/// For an empty text, `all` of nothing. InputError for what is no condition.
[[nodiscard]] Condition parse_condition(std::string_view text);

} // namespace tables
