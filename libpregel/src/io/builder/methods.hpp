// The ways to partition a graph. A new one is a file with a function, an enumerator of PartitionKind, and a line of
// the table in methods.cpp.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "pregel/graph/graph_builder.hpp"

namespace pregel {

/// What a method is given.
struct PartitionRequest {
  const core::Communicator& comm;
  const GraphInput& input;
  const BuildOptions& options;
  core::ThreadTeam& team;
  bool spans_hosts;         ///< the ranks are on several hosts
  std::string_view& reason; ///< gets why the partition was chosen

  /// The graph without directions, loops and repeats, partitioned by hash; made from a copy of the edges. Collective.
  [[nodiscard]] DistributedGraph neighbours() const;
};

/// The partitioner that the options ask for. Collective.
[[nodiscard]] Partitioner make_partitioner(const PartitionRequest& request);

/// Computing a vertex costs about as much as folding so many arcs.
inline constexpr std::uint64_t kVertexLoad = 4;
/// What a vertex adds to the load of its part, in arcs.
[[nodiscard]] inline std::uint64_t load_of(const DistributedGraph& graph, std::uint32_t v) {
  return graph.in_arcs.length(v) + kVertexLoad;
}
/// How much more than the mean load a part may have.
inline constexpr double kLoadTolerance = 0.03;

/// Edges per rank by which partition_by_cost() decides.
inline constexpr std::uint64_t kSampledEdges = 8192;

// All are collective.
[[nodiscard]] Partitioner partition_by_cost(const PartitionRequest& request);
[[nodiscard]] Partitioner partition_by_ldg(const PartitionRequest& request);
[[nodiscard]] Partitioner partition_by_fennel(const PartitionRequest& request);
/// Only in builds with the library.
[[nodiscard]] Partitioner partition_by_scotch(const PartitionRequest& request);
/// InputError, with the line where there is one, unless the file gives each vertex exactly one part.
[[nodiscard]] Partitioner partition_by_file(const PartitionRequest& request);

} // namespace pregel
