#include "partition_stats.hpp"

#include <algorithm>
#include <cmath>
#include <optional>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/metrics.hpp"

namespace jobs {
namespace {

double ratio_of(std::uint64_t count, std::uint64_t total) {
  return static_cast<double>(count) / static_cast<double>(std::max<std::uint64_t>(total, 1));
}

template <class Row>
double median_of(std::vector<Row> rows, double Row::*seconds) {
  std::ranges::sort(rows, {}, seconds);
  return rows[rows.size() / 2].*seconds;
}

/// Of all ranks. Collective.
std::uint64_t count_cut_arcs(const pregel::DistributedGraph& graph) {
  std::uint64_t cut = 0;
  graph.for_each_row([&](pregel::GlobalId target, const pregel::Rows<pregel::Slot>& arcs, std::size_t row) {
    const int owner = graph.owner(target);
    for (const pregel::Slot sender : arcs.row(row)) cut += graph.owner_of(sender) != owner ? 1 : 0;
  });
  return core::all_reduce_value(*graph.comm, cut, core::Reduce::sum);
}

/// The supersteps after which `row` has saved what it took longer to build than `base`; nothing if it saves no more
/// than noise. Supersteps are those of `base`: some algorithms take fewer with a better partition.
std::optional<std::uint64_t> pays_after(const PartitionStats& row, const PartitionStats& base) {
  const double saved = (base.run_seconds - row.run_seconds) * ratio_of(1, base.supersteps);
  if (saved <= 0.05 * base.superstep_seconds() || base.edges_cut == 0) return std::nullopt;
  return static_cast<std::uint64_t>(std::ceil(std::max(0.0, row.build_seconds - base.build_seconds) / saved));
}

} // namespace

double PartitionStats::superstep_seconds() const {
  return run_seconds * ratio_of(1, supersteps);
}

std::vector<pregel::Placement> placements_to_compare(const pregel::Placement& asked) {
  std::vector<pregel::PartitionKind> kinds = pregel::computed_partitions();
  if (std::ranges::count(kinds, asked.kind) == 0) kinds.push_back(asked.kind);
  std::vector<pregel::Placement> placements;
  for (const pregel::PartitionKind kind : kinds) {
    placements.push_back({kind, std::nullopt, asked.layout, asked.distribution});
    placements.back().distribution.keep_saved_partition = false;
  }
  return placements;
}

double balance_of(const core::Communicator& comm, std::uint64_t mine) {
  const std::uint64_t total = core::all_reduce_value(comm, mine, core::Reduce::sum);
  return total == 0 ? 1 : comm.size() * ratio_of(core::all_reduce_value(comm, mine, core::Reduce::max), total);
}

PartitionStats stats_of(const LoadedGraphs& loaded, const Outcome& outcome) {
  const pregel::DistributedGraph& graph = loaded.graphs.front().graph;
  const core::Communicator& comm = *graph.comm;
  return {.partition = pregel::partition_name(graph.partitioner.kind()),
          .edges_cut = ratio_of(count_cut_arcs(graph), graph.arc_count),
          .mirrors_a_vertex = ratio_of(graph.plan.mirrors_everywhere, graph.vertex_count),
          .vertex_balance = balance_of(comm, graph.local_count),
          .arc_balance = balance_of(comm, graph.held_arcs()),
          .message_balance = balance_of(comm, graph.plan.send_offsets.back() + graph.plan.receive_offsets.back()),
          .build_seconds = loaded.graphs.front().seconds - loaded.read_seconds,
          .run_seconds = median_of(outcome.runs, &RunSummary::seconds),
          .supersteps = outcome.runs.front().supersteps};
}

PartitionStats medians_of(const std::vector<PartitionStats>& rounds) {
  PartitionStats row = rounds.front();
  row.build_seconds = median_of(rounds, &PartitionStats::build_seconds);
  row.run_seconds = median_of(rounds, &PartitionStats::run_seconds);
  return row;
}

std::vector<std::string> table_of(const std::vector<PartitionStats>& rows, const std::string& algorithm) {
  std::vector<std::string> lines{
      "             edges   mirrors     largest rank / mean     seconds       ms a   pays after",
      "partition      cut  a vertex  vertices  arcs  messages  to build  superstep   supersteps of " + algorithm};
  for (const PartitionStats& row : rows) {
    const std::optional<std::uint64_t> supersteps = pays_after(row, rows.front());
    lines.push_back(fmt::format("{:<9} {:>6.2f} % {:>9.3f} {:>9.2f} {:>5.2f} {:>9.2f} {:>9.3f} {:>10.3f} {:>12}",
                                row.partition, 100 * row.edges_cut, row.mirrors_a_vertex, row.vertex_balance,
                                row.arc_balance, row.message_balance, row.build_seconds, 1e3 * row.superstep_seconds(),
                                supersteps            ? std::to_string(*supersteps)
                                : &row == rows.data() ? "-"
                                                      : "never"));
  }
  return lines;
}

void write_partition_stats(const core::Communicator& comm, const std::vector<PartitionStats>& rows,
                           const std::string& path) {
  nlohmann::json partitions = nlohmann::json::array();
  for (const PartitionStats& row : rows) {
    const std::optional<std::uint64_t> supersteps = pays_after(row, rows.front());
    partitions.push_back({{"partition", row.partition},
                          {"edges_cut", row.edges_cut},
                          {"mirrors_a_vertex", row.mirrors_a_vertex},
                          {"vertex_balance", row.vertex_balance},
                          {"arc_balance", row.arc_balance},
                          {"message_balance", row.message_balance},
                          {"build_seconds", row.build_seconds},
                          {"supersteps", row.supersteps},
                          {"superstep_seconds", row.superstep_seconds()},
                          {"pays_after_supersteps", supersteps ? nlohmann::json(*supersteps) : nlohmann::json()}});
  }
  core::agree(comm, [&] {
    if (comm.rank() == 0 && !path.empty())
      core::write_json(path, {{"ranks", comm.size()}, {"partitions", partitions}, {"stamp", core::build_stamp()}});
  });
}

} // namespace jobs
