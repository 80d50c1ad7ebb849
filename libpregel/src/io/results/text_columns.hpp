// Texts as a column of a table that is stored, or moved between ranks. Both functions are local.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "core/detail/checkpoint/table.hpp"

namespace pregel {

inline void add_text_column(core::checkpoint::Table& table, const std::string& name,
                            const std::vector<std::string>& cells) {
  std::vector<std::uint64_t> lengths;
  std::vector<std::uint8_t> bytes;
  for (const std::string& cell : cells) {
    lengths.push_back(cell.size());
    bytes.insert(bytes.end(), cell.begin(), cell.end());
  }
  table.add_list<std::uint8_t>(name, std::move(lengths), bytes);
}

/// Of the rows in `order`, which has each once.
[[nodiscard]] inline std::vector<std::string> text_column_of(const core::checkpoint::Table& table,
                                                             const std::string& name,
                                                             std::span<const std::size_t> order) {
  std::vector<std::string_view> stored;
  const char* next = reinterpret_cast<const char*>(table.column<std::uint8_t>(name).data());
  for (const std::uint64_t length : table.counts(name)) next += stored.emplace_back(next, length).size();
  std::vector<std::string> cells;
  for (const std::size_t row : order) cells.emplace_back(stored.at(row));
  return cells;
}

} // namespace pregel
