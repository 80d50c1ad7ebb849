// What weighted algorithms ask of the weights before they begin.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "pregel/detail/graph/distributed_graph.hpp"
#include "pregel/graph/name_directory.hpp"

namespace pregel {

/// InputError that names an edge whose weight is negative or no number, the same one for every number of ranks.
/// `needed` is the beginning of the message: "shortest paths need". Collective.
void require_non_negative_weights(const DistributedGraph& graph, const NameDirectory* names, std::string_view needed);

/// For each local vertex the weights of the arcs along which its messages leave, summed exactly and rounded once. Collective.
[[nodiscard]] std::vector<double> sums_of_leaving_weights(const DistributedGraph& graph);
/// The same, with a GraphError if a sum is too large, or positive and too small, for ranks that are divided by it. Collective.
[[nodiscard]] std::vector<double> leaving_weights(const DistributedGraph& graph, const NameDirectory* names,
                                                  bool single_precision);

/// The name of a vertex, or its number; for messages. Collective: all ranks give the same vertex.
[[nodiscard]] std::string word_for(const DistributedGraph& graph, const NameDirectory* names, GlobalId id);

/// Of this rank's arcs, without its sign; 1 in a graph without weights. Local.
[[nodiscard]] double largest_weight(const DistributedGraph& graph);

} // namespace pregel
