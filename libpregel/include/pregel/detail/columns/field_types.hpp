// The types of a vertex program's options, input columns and result columns.
#pragma once

#include <bit>
#include <chrono>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>

#include "pregel/detail/graph/input/types.hpp"

namespace pregel {

/// A point in time, in UTC.
using Time = std::chrono::sys_time<std::chrono::microseconds>;

/// A text of an input column. The texts of all columns that a program reads are numbered from 0 in bytewise order, so
/// categories compare as their texts do.
enum class Category : std::uint32_t {};

namespace detail {

enum class FieldKind { boolean, integer, natural, real, time, category, text, vertex, unsupported };

struct FieldType {
  FieldKind kind = FieldKind::unsupported;
  bool may_be_missing = false;
  double least = -std::numeric_limits<double>::infinity(), most = std::numeric_limits<double>::infinity();
};

template <class T>
inline constexpr bool kIsOptional = false;
template <class T>
inline constexpr bool kIsOptional<std::optional<T>> = true;

template <class T>
[[nodiscard]] consteval FieldType field_type_of() {
  if constexpr (kIsOptional<T>) {
    FieldType type = field_type_of<typename T::value_type>();
    type.may_be_missing = true;
    return type;
  } else if constexpr (std::is_integral_v<T> && !std::is_same_v<T, bool>) {
    return {std::is_signed_v<T> ? FieldKind::integer : FieldKind::natural, false,
            static_cast<double>(std::numeric_limits<T>::min()), static_cast<double>(std::numeric_limits<T>::max())};
  } else {
    if (std::is_same_v<T, bool>) return {FieldKind::boolean};
    if (std::is_same_v<T, float>)
      return {FieldKind::real, false, std::numeric_limits<float>::lowest(), std::numeric_limits<float>::max()};
    if (std::is_floating_point_v<T>) return {FieldKind::real};
    if (std::is_same_v<T, Time>) return {FieldKind::time};
    if (std::is_same_v<T, Category>) return {FieldKind::category};
    if (std::is_same_v<T, GlobalId>) return {FieldKind::vertex};
    return {std::is_convertible_v<T, std::string_view> ? FieldKind::text : FieldKind::unsupported};
  }
}

// Any value but a text fits a cell of 64 bits. Both functions are local.

/// In input columns, which have neither -0.0 nor -2^63.
inline constexpr std::uint64_t kMissingCell = std::uint64_t{1} << 63U;

template <class T>
[[nodiscard]] std::uint64_t to_cell(T value) noexcept {
  if constexpr (std::is_floating_point_v<T>)
    return std::bit_cast<std::uint64_t>(static_cast<double>(value));
  else if constexpr (std::is_same_v<T, Time>)
    return static_cast<std::uint64_t>(value.time_since_epoch().count());
  else
    return static_cast<std::uint64_t>(value);
}

template <class T>
[[nodiscard]] T from_cell(std::uint64_t cell) noexcept {
  if constexpr (std::is_floating_point_v<T>)
    return static_cast<T>(std::bit_cast<double>(cell));
  else if constexpr (std::is_same_v<T, Time>)
    return Time(Time::duration(static_cast<std::int64_t>(cell)));
  else
    return static_cast<T>(cell);
}

} // namespace detail
} // namespace pregel
