// pregel partition-stats: what each partition of a graph costs and saves, side by side.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "graph_options/input.hpp"
#include "report.hpp"

namespace jobs {

/// A row of the table. A balance is the largest rank's share divided by the mean.
struct PartitionStats {
  std::string_view partition;
  double edges_cut = 0; ///< share of the arcs whose ends have different owners
  double mirrors_a_vertex = 0;
  double vertex_balance = 1, arc_balance = 1;
  double message_balance = 1;   ///< of the values that ranks send and receive when all vertices send
  double build_seconds = 0;     ///< partitioning and building, without reading
  double run_seconds = 0;       ///< the median of several runs
  std::uint64_t supersteps = 0; ///< of a run

  [[nodiscard]] double superstep_seconds() const;
};

/// `asked` with each method, hash first, and with its file if it has one. Local.
[[nodiscard]] std::vector<pregel::Placement> placements_to_compare(const pregel::Placement& asked);

/// The largest of the ranks' numbers divided by their mean; 1 if all are 0. Collective.
[[nodiscard]] double balance_of(const core::Communicator& comm, std::uint64_t mine);

/// Of the first graph, and the runs on it. Collective.
[[nodiscard]] PartitionStats stats_of(const LoadedGraphs& loaded, const Outcome& outcome);

/// One row of several of the same partition, with the medians of their times. Local.
[[nodiscard]] PartitionStats medians_of(const std::vector<PartitionStats>& rounds);

/// For the screen; rows are compared with the first. Local.
[[nodiscard]] std::vector<std::string> table_of(const std::vector<PartitionStats>& rows, const std::string& algorithm);

/// The same as JSON, unless `path` is empty. Collective.
void write_partition_stats(const core::Communicator& comm, const std::vector<PartitionStats>& rows,
                           const std::string& path);

} // namespace jobs
