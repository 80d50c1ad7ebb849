// The columns of a vertex program, as the engine takes them.
#pragma once

#include "io/values/typed_columns.hpp"
#include "pregel/detail/engine/edge_lists.hpp"

namespace pregel::detail {

/// `columns` must outlive the result. Local.
[[nodiscard]] inline ProgramCells program_cells_of(const TypedColumns& columns, const WantedColumns& wanted) {
  const auto& out_edges = columns.out_edges.empty() ? columns.in_edges : columns.out_edges;
  return {.vertices = {columns.vertices.data(), wanted.of_vertices.size()},
          .out_edges = {out_edges.data(), wanted.of_edges.size()},
          .in_edges = {columns.in_edges.data(), wanted.of_edges.size()}};
}

} // namespace pregel::detail
