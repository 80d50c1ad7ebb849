// An option of a vertex program, as one of its members:
//
//   pregel::Option<double> damping{"damping", "probability of following an edge", 0.85, {.least = 0, .most = 1}};
//
// vertex_program() gives it a place on the command line, in the help, and in the identity of checkpoints.
#pragma once

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include "pregel/detail/engine/program/program_fields.hpp"

namespace pregel {

/// The numbers that an Option takes.
struct OptionRange {
  double least = -std::numeric_limits<double>::infinity(); ///< included
  double most = std::numeric_limits<double>::infinity();   ///< included
};

/// T is bool, a number, std::string, Time or GlobalId, or a std::optional of one of these. All members are local.
template <class T>
class Option {
  static constexpr detail::FieldType kType = detail::field_type_of<T>();
  static_assert(
      kType.kind != detail::FieldKind::unsupported && kType.kind != detail::FieldKind::category &&
          (kType.kind != detail::FieldKind::text || !std::is_trivially_copyable_v<T>),
      "an Option is a bool, a number, a std::string, a Time or a GlobalId, or a std::optional of one of these");

 public:
  /// One that must be given, unless it is a std::optional or a bool. `name` has no dashes in front.
  Option(std::string name, std::string help) : name_(std::move(name)) {
    bind(std::move(help), std::is_same_v<T, bool> ? std::optional(detail::FieldValue()) : std::nullopt, {});
  }
  /// One with a default.
  Option(std::string name, std::string help, T usual, OptionRange range = {})
      : name_(std::move(name)), value_(std::move(usual)) {
    static_assert(kType.kind != detail::FieldKind::vertex,
                  "an Option of a vertex has no default: use std::optional<GlobalId>");
    bind(std::move(help), stored(value_), range);
  }
  /// For a program that is given to an Engine.
  Option& operator=(T value) {
    value_ = std::move(value);
    return *this;
  }

  /// The value.
  operator const T&() const noexcept { return value_; }
  /// The same, where no conversion takes place.
  [[nodiscard]] const T& operator*() const noexcept { return value_; }
  /// Its members.
  [[nodiscard]] const T* operator->() const noexcept { return &value_; }

 private:
  template <class U>
  static std::optional<detail::FieldValue> stored(const U& value) {
    if constexpr (detail::kIsOptional<U>)
      return value ? stored(*value) : std::nullopt;
    else if constexpr (std::is_same_v<U, std::string>)
      return detail::FieldValue{0, value};
    else
      return detail::FieldValue{detail::to_cell(value)};
  }

  void bind(std::string help, std::optional<detail::FieldValue> usual, OptionRange range) {
    const detail::FieldType type{kType.kind, kType.may_be_missing, std::max(kType.least, range.least),
                                 std::min(kType.most, range.most)};
    const auto given =
        detail::report_field({detail::FieldRole::option, name_, std::move(help), type, std::move(usual)});
    if (!given) return;
    if constexpr (kType.kind == detail::FieldKind::text)
      value_ = given->text;
    else if constexpr (detail::kIsOptional<T>)
      value_ = detail::from_cell<typename T::value_type>(given->cell);
    else
      value_ = detail::from_cell<T>(given->cell);
  }

  std::string name_;
  T value_{};
};

} // namespace pregel
