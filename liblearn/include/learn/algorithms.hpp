// Learning on graphs, with the engine of libpregel and the tables of libps (docs/reference/graph_learning.md).
//
//   pregel::add_algorithms(learn::algorithms());
#pragma once

#include <limits>
#include <vector>

#include "pregel/detail/engine/program/algorithm.hpp"

namespace learn {

/// `embed`: a vector for each vertex, by DeepWalk or node2vec. Local.
[[nodiscard]] pregel::Algorithm embed_algorithm();

/// `classify`: a class for each vertex, by a graph convolutional network or GraphSAGE. It reads
/// AlgorithmOptions::vertex_table, unless `start_rows` are given. Such a row has the features, then the number of the
/// class or -1, and last 1, 2 or 3 for a vertex to train, validate or test on, or 0. Local.
[[nodiscard]] pregel::Algorithm classify_algorithm();

/// The key in AlgorithmOptions::texts of a JSON object that describes such rows: the `names` of the features, the
/// `classes`, and for each feature its `categories`, whose numbers from 0 the rows then have, or an empty list.
inline constexpr const char* kMeaningOfRows = "meaning of rows";
/// A feature that is missing in such a row.
inline constexpr double kMissingFeature = std::numeric_limits<double>::lowest();

/// Both algorithms. Local.
[[nodiscard]] inline std::vector<pregel::Algorithm> algorithms() {
  return {embed_algorithm(), classify_algorithm()};
}

} // namespace learn
