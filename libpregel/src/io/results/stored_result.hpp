// A result as a table of a checkpoint, with a description that is the same on all ranks. Both functions are local.
#pragma once

#include <algorithm>
#include <numeric>
#include <string>
#include <variant>
#include <vector>

#include <nlohmann/json.hpp>

#include "graph/cells.hpp"
#include "pregel/results/results.hpp"
#include "text_columns.hpp"

namespace pregel {

/// The table is called "vertices". Adds to `description`.
[[nodiscard]] inline core::checkpoint::Table stored_result(const ResultTable& result, nlohmann::json& description) {
  description["origin"] = result.origin;
  if (result.has_vectors) description["has_vectors"] = true;
  if (result.main_columns != 0) description["main_columns"] = result.main_columns;
  if (!result.labels.empty()) description["labels"] = result.labels;
  core::checkpoint::Table rows("vertices", result.ids.size());
  rows.add<GlobalId>("id", result.ids);
  for (const auto& [name, values] : result.columns) {
    description["columns"].push_back({name, values.index()});
    std::visit([&](const auto& cells) { rows.add(std::to_string(rows.columns().size()), std::span(cells)); }, values);
  }
  for (const auto& [name, column] : result.texts) {
    description["texts"].push_back({name, column.type});
    add_text_column(rows, "text" + std::to_string(description["texts"].size()), column.cells);
  }
  return rows;
}

/// `rows` may be in any order; those of one vertex keep theirs.
[[nodiscard]] inline ResultTable restored_result(const core::checkpoint::Table& rows,
                                                 const nlohmann::json& description) {
  ResultTable result;
  description.at("origin").get_to(result.origin);
  result.has_vectors = description.contains("has_vectors");
  result.main_columns = description.value("main_columns", std::size_t{0});
  if (description.contains("labels")) description.at("labels").get_to(result.labels);
  std::vector<std::size_t> order(rows.rows());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::sort(order, {}, [ids = cells_of<GlobalId>(rows, "id")](std::size_t i) { return std::pair(ids[i], i); });
  const auto read = [&]<class T>(const std::string& name, std::vector<T>& cells) {
    const std::span<const T> saved = cells_of<T>(rows, name);
    cells.reserve(order.size());
    for (const std::size_t i : order) cells.push_back(saved[i]);
  };
  read("id", result.ids);
  for (const nlohmann::json& column : description.value("texts", nlohmann::json())) {
    const std::string stored = "text" + std::to_string(result.texts.size() + 1);
    result.texts[column.at(0)] = {column.at(1), text_column_of(rows, stored, order)};
  }
  const std::vector<ResultColumn> kinds{std::vector<double>(), std::vector<std::uint64_t>(),
                                        std::vector<std::int64_t>(), std::vector<GlobalId>()};
  for (const nlohmann::json& column : description.value("columns", nlohmann::json())) {
    result.columns.push_back({column.at(0), kinds.at(column.at(1))});
    std::visit([&](auto& cells) { read(std::to_string(result.columns.size()), cells); }, result.columns.back().values);
  }
  return result;
}

} // namespace pregel
