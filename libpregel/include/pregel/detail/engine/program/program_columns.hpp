// The columns that a vertex program reads, as its members:
//
//   pregel::VertexColumn<std::optional<int>> age{"age"};    // vertex[age]
//   pregel::EdgeColumn<pregel::Time> departure{"departure"}; // edge[departure]
//
// A column holds bool, a number, GlobalId, Time, Category or std::string_view. With a std::optional of these, values may
// be missing.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "pregel/detail/engine/program/program_fields.hpp"

namespace pregel {
namespace detail {

/// All members are local.
template <class T>
class ColumnOf {
  static constexpr FieldType kType = field_type_of<T>();
  static_assert(
      kType.kind != FieldKind::unsupported,
      "a column holds a bool, a number, a GlobalId, a Time, a Category or a std::string_view, or a std::optional of "
      "one of these");

 public:
  ColumnOf(FieldRole role, std::string name, std::string help) {
    position_ = report_field({role, std::move(name), std::move(help), kType}, &categories_).value_or(FieldValue()).cell;
  }

  /// Of a category of any column.
  [[nodiscard]] std::string_view text(Category category) const {
    if (!categories_) refuse_unread_column();
    return categories_->at(static_cast<std::size_t>(category));
  }

  [[nodiscard]] T value_in(const std::uint64_t* row) const {
    if (!categories_ || row == nullptr) refuse_unread_column();
    if constexpr (kIsOptional<T>)
      return row[position_] == kMissingCell ? T() : T(decoded<typename T::value_type>(row[position_]));
    else
      return decoded<T>(row[position_]);
  }

 private:
  template <class U>
  [[nodiscard]] U decoded(std::uint64_t cell) const {
    if constexpr (kType.kind == FieldKind::text)
      return (*categories_)[cell];
    else
      return from_cell<U>(cell);
  }

  Categories categories_;
  std::uint64_t position_ = 0;
};

} // namespace detail

/// A column of the table of vertices.
template <class T>
class VertexColumn : public detail::ColumnOf<T> {
 public:
  /// The option --NAME-column chooses another column than `name`. Local.
  explicit VertexColumn(std::string name, std::string help = {})
      : detail::ColumnOf<T>(detail::FieldRole::vertex_column, std::move(name), std::move(help)) {}
};

/// A column of the table of edges.
template <class T>
class EdgeColumn : public detail::ColumnOf<T> {
 public:
  /// The option --NAME-column chooses another column than `name`. Local.
  explicit EdgeColumn(std::string name, std::string help = {})
      : detail::ColumnOf<T>(detail::FieldRole::edge_column, std::move(name), std::move(help)) {}
};

} // namespace pregel
