#include "held_result.hpp"

#include <memory>
#include <optional>
#include <variant>
#include <vector>

#include "core/error.hpp"
#include "io/results/result_rows.hpp"

namespace pregel::detail {
namespace {

/// The type of texts of which an empty one is a value. Each that is not missing begins with one further byte.
constexpr std::string_view kPrefixedTexts = "prefixed";

/// Members are local, but for the constructor.
class ResultCells {
 public:
  ResultCells(const core::Communicator& comm, const ResultTable& result, const NameDirectory* names,
              const HeldColumn& held, core::ThreadTeam& team)
      : result_(result),
        column_(held.column),
        content_(column_ ? content_of(result, *column_) : ResultContent::vertex) {
    if (content_ != ResultContent::vertex) {
      const auto texts = result.texts.find(column_->name);
      if (texts != result.texts.end()) texts_ = &texts->second;
      return;
    }
    vertices_ = column_ != nullptr ? std::get<std::vector<GlobalId>>(column_->values) : result.ids;
    if (names == nullptr || held.keeps_ids) return;
    is_signed_ = names->order() == NameOrder::signed_numbers;
    names_ = names->packed_names_of(comm, vertices_, team);
  }

  [[nodiscard]] tables::Column description(const std::string& title) const {
    switch (content_) {
      case ResultContent::real: return {title, "double", tables::Content::real};
      case ResultContent::boolean: return {title, "bool", tables::Content::boolean};
      case ResultContent::time: return {title, texts_->type, tables::Content::time};
      case ResultContent::text: return {title, "string", tables::Content::text};
      case ResultContent::vertex:
        if (names_ && !is_signed_) return {title, "string", tables::Content::text};
        break;
      case ResultContent::integer: break;
    }
    return {title, "int64", tables::Content::integer};
  }

  [[nodiscard]] tables::Cell at(std::size_t row) const {
    if (content_ == ResultContent::vertex) return vertex_at(row);
    if (texts_ != nullptr && texts_->cells[row].empty()) return {};
    if (content_ != ResultContent::text)
      return std::visit([&](const auto& values) { return number_cell(values[row]); }, column_->values);
    if (texts_ == nullptr) return tables::Cell::of_text(text_in_row(result_, *column_, row));
    return tables::Cell::of_text(std::string_view(texts_->cells[row]).substr(texts_->type == kPrefixedTexts ? 1 : 0));
  }

 private:
  [[nodiscard]] tables::Cell vertex_at(std::size_t row) const {
    if (vertices_[row] == kNoVertex) return {};
    if (!names_) return tables::Cell::of_natural(number(vertices_[row]));
    const tables::Cell name = tables::Cell::of_text((*names_)[row]);
    return is_signed_ ? tables::Cell::of_integer(static_cast<std::int64_t>(integer_in(name).value_or(0))) : name;
  }

  template <class T>
  [[nodiscard]] tables::Cell number_cell(T value) const {
    constexpr std::uint32_t kNanosecondsOfAMicrosecond = 1000;
    if (is_missing_value(value)) return {};
    if constexpr (std::is_same_v<T, double>) {
      return tables::Cell::of_real(value);
    } else if constexpr (std::is_signed_v<T>) {
      if (content_ == ResultContent::time)
        return tables::Cell::of_integer(value, tables::Cell::Kind::time, kNanosecondsOfAMicrosecond);
      return tables::Cell::of_integer(
          value, content_ == ResultContent::boolean ? tables::Cell::Kind::boolean : tables::Cell::Kind::integer);
    } else {
      return tables::Cell::of_natural(static_cast<std::uint64_t>(value));
    }
  }

  const ResultTable& result_;
  const NamedColumn* column_;
  ResultContent content_;
  const TextColumn* texts_ = nullptr;
  std::span<const GlobalId> vertices_;
  std::optional<PickedStrings> names_; // of these
  bool is_signed_ = false;
};

class HeldResultRows final : public tables::HeldRows {
 public:
  HeldResultRows(std::string title, std::size_t rows) : title_(std::move(title)), rows_(rows) {}

  [[nodiscard]] std::size_t size() const override { return rows_; }
  [[nodiscard]] tables::Cell at(std::size_t row, std::size_t column) const override { return columns[column].at(row); }
  [[noreturn]] void refuse(std::size_t /*row*/, const std::string& reason) const override {
    throw core::InputError(title_ + ": " + reason);
  }
  [[nodiscard]] bool is_share() const override { return true; }

  std::vector<ResultCells> columns;

 private:
  std::string title_;
  std::size_t rows_;
};

} // namespace

ResultContent content_of(const ResultTable& result, const NamedColumn& column) {
  if (result.labels.contains(column.name)) return ResultContent::text;
  const auto texts = result.texts.find(column.name);
  if (texts == result.texts.end()) {
    if (std::holds_alternative<std::vector<GlobalId>>(column.values)) return ResultContent::vertex;
    return std::holds_alternative<std::vector<double>>(column.values) ? ResultContent::real : ResultContent::integer;
  }
  const std::string& type = texts->second.type;
  if (type == "bool") return ResultContent::boolean;
  if (type.starts_with("timestamp") || type.starts_with("date32")) return ResultContent::time;
  return type == "int64" ? ResultContent::integer : ResultContent::text;
}

const std::string& text_in_row(const ResultTable& result, const NamedColumn& column, std::size_t row) {
  const std::string* const label = label_at(result, column, row);
  return label != nullptr ? *label : result.texts.at(column.name).cells[row];
}

tables::Table held_result(const core::Communicator& comm, const std::string& title, const ResultTable& result,
                          const NameDirectory* names, std::span<const HeldColumn> columns, core::ThreadTeam& team) {
  const auto rows = std::make_shared<HeldResultRows>(title, result.ids.size());
  std::vector<tables::Column> descriptions;
  for (const HeldColumn& column : columns)
    descriptions.push_back(rows->columns.emplace_back(comm, result, names, column, team).description(column.title));
  return {comm, {.name = title}, descriptions, rows};
}

} // namespace pregel::detail
