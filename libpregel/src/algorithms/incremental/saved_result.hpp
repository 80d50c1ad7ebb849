// From a result, in memory or in a file, to the words that an incremental algorithm begins with, and back.
#pragma once

#include <string>

#include "incremental_algorithm.hpp"

namespace pregel {

/// The first column of all ranks' rows, by number. InputError unless they are the graph's vertices. Collective.
[[nodiscard]] Words words_of_result(const DynamicGraph& graph, const ResultTable& result);

/// The table of IncrementalAlgorithm::result(). Local.
[[nodiscard]] ResultTable result_of_words(const DynamicGraph& graph, const IncrementalForm& form, const Words& words);

/// This rank's share of an HDF5 result. InputError on all ranks unless its origin is this graph, with the algorithm and
/// the source of `origin`. Collective.
[[nodiscard]] ResultTable read_result(const std::string& path, const DynamicGraph& graph, const IncrementalForm& form,
                                      const std::string& origin, const NameDirectory* names);

} // namespace pregel
