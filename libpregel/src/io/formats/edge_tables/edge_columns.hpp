// Which columns of a table hold the ends, weights and times of edges. Text, Parquet, Arrow, GraphML and the frames of
// Python are all decided here. Functions are local unless marked Collective.
#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "pregel/formats/readers.hpp"
#include "tables/column_names.hpp"
#include "tables/table.hpp"

namespace pregel {

/// The positions of the columns.
struct EdgeColumns {
  std::size_t source = 0, target = 1;
  std::size_t weight = 2;          ///< where weights are, if they are read; in a list it may be beyond the last
  std::optional<std::size_t> time; ///< with ReadOptions::time_column
  bool declares_weights = false;   ///< the column of weights is called so
  /// That say of what kind the two ends are, unless the first rows already have an id of two kinds.
  std::optional<std::array<std::size_t, 2>> kinds;
  tables::Plan plan;
};

/// What a format says of its columns.
struct ColumnHints {
  std::optional<bool> konect{};       ///< of a file of KONECT, whose third column is for weights: whether it has some
  std::optional<std::size_t> taken{}; ///< a column that holds something else
  bool begins_with_ends = false;      ///< as the edges of GraphML
};

/// Without a choice they are found by their names and types, else by their order. InputError on all ranks. Collective.
[[nodiscard]] EdgeColumns choose_edge_columns(const tables::Table& table, const ReadOptions& options,
                                              const ColumnHints& hints = {});

/// "'left'", or "column 3" where it has no name.
[[nodiscard]] std::string column_title(const tables::Layout& layout, std::size_t column);
/// Those of the `candidates` that are called so. Names of folders count only if no other column is.
[[nodiscard]] std::vector<std::size_t> columns_called(const tables::Layout& layout,
                                                      const std::vector<std::size_t>& candidates,
                                                      tables::Meaning meaning);

/// As source_dataset_l of record linkage.
[[nodiscard]] inline bool names_data_set(std::string_view column) {
  const std::string name = tables::lower_case(column);
  return name.ends_with("dataset_l") || name.ends_with("dataset_r");
}

/// Two columns, and what speaks for them.
struct Ends {
  std::size_t source, target;
  tables::Basis basis;
  std::string evidence;
  std::optional<std::array<std::size_t, 2>> rival{}; ///< the next best choice
};
/// Whether the name says neither that the column has amounts or times, nor that it has kinds or keys of rows.
[[nodiscard]] bool has_name_of_end(const std::string& name);
/// In a table with a header, among two or more `candidates`. In edge_ends.cpp.
[[nodiscard]] Ends find_ends(const tables::Layout& layout, const std::vector<std::size_t>& candidates);
/// These `ends`, or others that the first values speak for. Collective. In check_ends.cpp, as the next.
[[nodiscard]] Ends check_ends(const tables::Table& table, const std::vector<std::size_t>& candidates, const Ends& ends);
/// In text without a header: why the second and the third column may be the ends; else empty. Collective.
[[nodiscard]] std::string doubt_about_first_column(const tables::Table& table);

} // namespace pregel
