// From NumPy's arrays to the input of the graph builder. The loops over all edges are here, as this file is optimised.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/threads/thread_team.hpp"
#include "dataframes/name_columns.hpp"
#include "pregel/detail/graph/input/graph_input.hpp"

namespace python {

/// A NumPy array of one dimension, by reference.
struct ArrayView {
  const std::byte* first = nullptr;
  std::ptrdiff_t stride = 0; ///< in bytes
  std::size_t size = 0;
  std::size_t item_bytes = 8; ///< 4 or 8 for integers, which are not negative; 8 for doubles
};

/// Edges that lie in arrays, which must outlive the graph.
struct EdgeArrays {
  ArrayView source, target, vertices;
  std::optional<ArrayView> weight;
  std::uint64_t contiguous_vertices = 0; ///< 0 .. this-1 exist
  SortedNames names;                     ///< if not null, the arrays hold positions in this list instead of ids
  bool whole = false;                    ///< each rank has all edges, not its share
  bool is_signed = false;                ///< the names are integers in decimal
  bool declared_weights = false;         ///< the weights were not asked for; with `unused_numbers` they are lengths
  std::string weight_column{}, unused_numbers{}; ///< titles in that table, if it has such columns
  std::string why_no_weights{};                  ///< the fault of declared weights that were left out
  std::string id_type;                           ///< as pregel::LoadedGraph::id_type
};

/// Part `part` of `parts` of the edges and vertices, in their order. `ids`: those of the arrays' names, unless these are their positions. Local.
[[nodiscard]] pregel::GraphInput input_of(const EdgeArrays& arrays, std::span<const pregel::GlobalId> ids,
                                          std::size_t part, std::size_t parts, core::ThreadTeam& team);

/// Copies the `ids` on up to so many `threads`. False, with nothing of use in `to`, unless all are below 2^31. Local.
[[nodiscard]] bool copy_short_ids(ArrayView ids, std::span<std::int32_t> to, int threads);

/// One more than the largest number among the ends of the edges. Local.
[[nodiscard]] std::uint64_t id_bound(const EdgeArrays& arrays);

/// GraphInput::copy() on all threads. Local.
[[nodiscard]] pregel::GraphInput copy_of(const pregel::GraphInput& input, core::ThreadTeam& team);

} // namespace python
