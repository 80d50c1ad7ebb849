// Brandes' dependencies (betweenness.cpp) of many sources in one pass. Paths and dependencies are summed over neighbours in
// the order of their ids, and dependencies over sources in the order of theirs. The bits are thus the same for any number
// of lanes, and those of the vertex program that serves a single source.
#pragma once

#include <cmath>
#include <memory>
#include <span>

#include "source_passes.hpp"

namespace pregel {

/// What the dependencies are of.
struct DependencyTask {
  const SearchArcs& arcs;
  const Sources& sources;
  bool of_edges;
  bool halves_all; ///< of an undirected graph: every pair counts half, not only those of two sources

  /// What a path that ends in local vertex v counts.
  [[nodiscard]] double as_end(std::uint32_t v) const {
    return !arcs.graph.directed && (halves_all || sources.is_source[v] != 0) ? 0.5 : 1.0;
  }
};

class Dependencies {
 public:
  virtual ~Dependencies() = default;
  /// The most sources of a pass. Local.
  [[nodiscard]] virtual std::size_t lanes() const = 0;
  /// Adds to `scores`, by local vertex or by arc of SearchArcs::out. Returns the arcs that this rank has looked at.
  /// Collective.
  virtual std::uint64_t add(GraphPart& part, std::span<const GlobalId> sources, std::span<double> scores) = 0;
};

// Both are collective. What `task` refers to must outlive the result.
[[nodiscard]] std::unique_ptr<Dependencies> dependencies_by_hops(GraphPart& part, const DependencyTask& task);
[[nodiscard]] std::unique_ptr<Dependencies> dependencies_by_weights(GraphPart& part, const DependencyTask& task);

/// GraphError for a number of paths that has overflowed. Local.
inline void require_countable(double paths) {
  if (std::isinf(paths)) throw GraphError("betweenness: two vertices have more shortest paths than a double can count");
}

} // namespace pregel
