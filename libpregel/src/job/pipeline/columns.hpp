// Columns of results, together with their texts and labels. All functions are local.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <span>
#include <string>
#include <vector>

#include "pregel/results/results.hpp"

namespace pregel::detail {

/// In a column of signed numbers.
inline constexpr std::int64_t kMissingInteger = std::numeric_limits<std::int64_t>::max();
inline constexpr double kMissingReal = std::numeric_limits<double>::infinity();

/// The first one for an empty name. InputError, as of all ranks, if there is none.
[[nodiscard]] const NamedColumn& column_called(const ResultTable& table, const std::string& name);
/// `wanted`, with _2, _3 and so on if the table has such a column.
[[nodiscard]] std::string free_name(const ResultTable& table, const std::string& wanted);
/// `column` is one of `from`.
void copy_column(const ResultTable& from, const NamedColumn& column, const std::string& name, ResultTable& to);
/// These rows, which ascend.
[[nodiscard]] ResultTable rows_at(const ResultTable& table, std::span<const std::size_t> rows);

/// `type` as in TextColumn.
void add_texts(ResultTable& table, const std::string& name, std::string type, std::vector<std::string> cells);
/// `values` are 0, 1 or kMissingInteger.
void add_booleans(ResultTable& table, const std::string& name, std::vector<std::int64_t> values);
/// `values` are microseconds since 1970, or kMissingInteger. Of the Arrow type that they came in, the zone is kept, and
/// whether they are dates.
void add_times(ResultTable& table, const std::string& name, std::vector<std::int64_t> values, const std::string& type);

} // namespace pregel::detail
