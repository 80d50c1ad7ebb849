// Columns of a result as a table, so that conditions and vertex programs read them as they read files.
#pragma once

#include <cstddef>
#include <span>
#include <string>

#include "pregel/results/results.hpp"
#include "tables/table.hpp"

namespace pregel::detail {

/// What the cells of a result's column mean.
enum class ResultContent { real, integer, boolean, time, vertex, text };

/// Local.
[[nodiscard]] ResultContent content_of(const ResultTable& result, const NamedColumn& column);

/// Of a column whose content is text; empty for a missing value. Local.
[[nodiscard]] const std::string& text_in_row(const ResultTable& result, const NamedColumn& column, std::size_t row);

/// A column of such a table.
struct HeldColumn {
  std::string title;
  const NamedColumn* column = nullptr; ///< of the result; null for its ids
  bool keeps_ids = false;              ///< vertices are given by their GlobalId instead of their name
};

/// The places of its rows are their positions in `result`, which must outlive it. `names` may be null. `title` begins
/// messages. Collective.
[[nodiscard]] tables::Table held_result(const core::Communicator& comm, const std::string& title,
                                        const ResultTable& result, const NameDirectory* names,
                                        std::span<const HeldColumn> columns, core::ThreadTeam& team);

} // namespace pregel::detail
