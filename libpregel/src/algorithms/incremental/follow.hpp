// A result that follows a changing graph, batch after batch.
//
//   const auto batches = pregel::watched_batches(job.world(), {.directory = "inbox", .journal = "checkpoints/batches"});
//   pregel::follow(loaded.graph, job.team(), pregel::find_algorithm("wcc"), *batches,
//                  {.deliver = [&](const pregel::BatchReport& batch, const pregel::ResultTable& result) { … }},
//                  job.run_options());
//
// Algorithms with an incremental form (Capabilities::incremental_form) go on from their last result; all others are run
// again on the changed graph. Edges and vertices are partitioned, and every rank has the whole batch.
// A batch is a superstep of the run, and so checkpoints, faults and requests to stop work as ever.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string>

#include "algorithms/incremental/batches.hpp"
#include "pregel/detail/engine/program/algorithm.hpp"
#include "pregel/detail/io/stored/stored_graph.hpp"

namespace pregel {

/// What a batch has done. Equal on all ranks.
struct BatchReport {
  std::uint64_t number = 0;             ///< from 1
  std::string name;                     ///< Batch::name
  std::uint64_t insertions = 0,         ///< of the batch
      deletions = 0;                    ///< likewise
  std::uint64_t vertices = 0,           ///< of the graph after it
      edges = 0;                        ///< likewise
  bool incremental = false;             ///< false: the graph was built, and the algorithm run again
  bool may_be_delivered = false;        ///< a failure came just before or after the result was delivered
  double graph_seconds = 0;             ///< to change the graph; and to build it, unless `incremental`
  double compute_seconds = 0;           ///< to bring the values up to date
  const NameDirectory* names = nullptr; ///< of the graph after it, until the next batch; null with numbers as ids
};

/// Of follow().
struct FollowOptions {
  AlgorithmOptions algorithm{}; ///< without start values
  std::string from{};           ///< HDF5 file with the result on the first graph; empty: that is computed
  bool recompute = false;       ///< run the algorithm again for each batch, though it has an incremental form
  std::uint64_t last_batch = std::numeric_limits<std::uint64_t>::max(); ///< the run ends after it
  Placement placement{};             ///< of the graphs that are built; vertices keep their owners
  std::optional<GraphNeeds> needs{}; ///< of these graphs, instead of the algorithm's own
  bool keep_graph = false;           ///< fill FollowedRun::graph
  /// Gets this rank's rows after each batch; collective. After a failure, it is not called for batches before the last
  /// one that the source has committed.
  std::function<void(const BatchReport&, const ResultTable&)> deliver{};
};

/// What follow() ends with.
struct FollowedRun {
  /// The last result. The report has the aggregates `batches`, and of files that were waited for since the last failure
  /// `latency_mean_seconds` and `latency_p99_seconds`, from their arrival until their results were delivered.
  AlgorithmRun run;
  std::optional<DistributedGraph> graph; ///< the last one, built for save_prepared_graph()
  /// Of the last graph and result, if batches have added names: then ids have changed too.
  std::shared_ptr<const NameDirectory> names{};
};

/// What the first graph must be built with; with weights if the algorithm is to read them.
inline constexpr GraphNeeds kNeedsOfFollowing{.push = false};

/// Applies batches to a copy of `graph` until they end. InputError on all ranks for a change that does not fit the
/// graph, by its line, and for a result to go on from that is of another graph, algorithm or source. Collective.
[[nodiscard]] FollowedRun follow(const DistributedGraph& graph, core::ThreadTeam& team, const Algorithm& algorithm,
                                 BatchSource& batches, const FollowOptions& options,
                                 const RunOptions& run_options = {});

/// ResultTable::origin for a finished run on a graph of this fingerprint, so that FollowOptions::from takes it. Local.
[[nodiscard]] std::string origin_of(const Algorithm& algorithm, const AlgorithmOptions& options,
                                    std::uint64_t fingerprint);

} // namespace pregel
