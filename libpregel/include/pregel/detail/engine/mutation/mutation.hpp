// A vertex program's request to change the graph.
#pragma once

#include <cstdint>

#include "pregel/detail/graph/input/types.hpp"

namespace pregel {

/// In the order in which the requests of a superstep are applied (Malewicz et al., "Pregel", SIGMOD 2010, section 3.4).
enum class MutationKind : std::uint64_t { remove_edge, remove_vertex, add_vertex, add_edge };

/// One request.
struct Mutation {
  MutationKind kind{}; ///< what to do
  GlobalId vertex{};   ///< the vertex, or the source of the edge
  GlobalId target{};   ///< of an edge
  double weight = 1;   ///< of an edge that is added
};

} // namespace pregel
