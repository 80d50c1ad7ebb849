// Which table a vertex program reads each of its columns of the vertices from.
#pragma once

#include "io/values/typed_columns.hpp"
#include "pregel/detail/engine/program/algorithm.hpp"

namespace pregel::detail {

/// Fills wanted.vertex_sources. A column comes from the first of these that has it: the chosen results, the table of
/// values, the graph's table of vertices, the other results from the latest on. A column that only a result which is
/// not computed yet can have is removed from `wanted`. InputError on all ranks for one that is nowhere. Collective.
void choose_vertex_sources(const core::Communicator& comm, const AlgorithmOptions& options, WantedColumns& wanted);

} // namespace pregel::detail
