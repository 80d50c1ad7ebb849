// The report on an algorithm that has run: on the screen, and in the metrics.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

#include "core/detail/threads/memory_budget.hpp"
#include "core/error.hpp"
#include "core/mpi/communicator.hpp"
#include "core/threads/binding.hpp"
#include "graph_options/options.hpp"
#include "io/builder/graph_plan.hpp"
#include "pregel/detail/engine/program/algorithm.hpp"
#include "pregel/detail/io/stored/stored_graph.hpp"
#include "pregel/job/job.hpp"
#include "pregel/results/results.hpp"

namespace jobs {

/// The exit code of a job that did what it was told, but has a run that did not come to its end.
inline constexpr core::ExitCode kUnfinished{3};

/// One run of an algorithm: there are several with --repeat and --sources.
struct RunSummary {
  std::string source;
  double seconds;
  std::uint64_t supersteps;
  bool cut_short;
};

/// A path by names (or numbers). Without vertices there is none.
struct NamedPath {
  std::string source, target;
  std::vector<std::string> vertices; ///< source and target included
  std::vector<double> weights;       ///< of the edge that leads to each vertex but the first
  std::optional<double> length;      ///< the algorithm's result for the target; only with vertices

  /// The lines to print: a vertex each, with the weight of the edge that leads to it if the graph has weights.
  [[nodiscard]] std::vector<std::string> lines(bool weighted) const;
  [[nodiscard]] nlohmann::json to_json() const;
};

struct Outcome {
  pregel::AlgorithmRun last;
  std::vector<RunSummary> runs;
  std::optional<NamedPath> path; ///< to --target
  nlohmann::json async;          ///< AsyncReport of the last run, if it had no barriers

  [[nodiscard]] double median_seconds() const;
  /// Some run was ended while there was work left.
  [[nodiscard]] bool cut_short() const;
};

/// Which limit ended the run of an algorithm, and after how many supersteps. Local.
[[nodiscard]] std::string why_cut_short(const AlgorithmChoice& choice, const Outcome& outcome);

/// Finds the path to --target, which the result's parents tell, and drops the parents if --parents did not ask for
/// them. Collective.
void take_path(const core::Communicator& comm, const AlgorithmChoice& choice, const pregel::LoadedGraph& loaded,
               pregel::GlobalId target, Outcome& outcome);

/// The lines to print. Collective; the same on every rank.
[[nodiscard]] std::vector<std::string> screen_lines(const core::Communicator& comm, const AlgorithmChoice& choice,
                                                    const pregel::LoadedGraph& loaded,
                                                    const pregel::NameDirectory* names, const Outcome& outcome);

/// What the metrics say of one algorithm of the list. Collective.
[[nodiscard]] nlohmann::json entry_of(const core::Communicator& comm, const AlgorithmChoice& choice,
                                      const pregel::DistributedGraph& graph, const Outcome& outcome,
                                      double output_seconds, bool with_supersteps);
/// The key "plan" of that entry. `method` is the planned one. Local.
[[nodiscard]] nlohmann::json plan_of(pregel::detail::PlanChoice method, const pregel::DistributedGraph& graph,
                                     const Outcome& outcome);

// The results of all algorithms of a list as one table: a row a vertex.

class JoinedResults {
 public:
  /// Adds the columns of `result` as ALGORITHM_COLUMN: `pagerank_rank`, `bfs_depth`, and for a second run
  /// `bfs_depth_2`. All results are of the same vertices, spread in the same way. Local.
  void add(std::string_view algorithm, const pregel::ResultTable& result);
  [[nodiscard]] const pregel::ResultTable& table() const noexcept { return table_; }

 private:
  pregel::ResultTable table_;
  std::map<std::string, int> runs_; // for each name of a column, how often it has been wanted
};

// The metrics of a pregel job (--metrics FILE.json): the entries of its algorithms (entry_of), what is true of
// the job as a whole, and the stamp of what made them.

/// What a job knows of itself when it ends.
struct JobFacts {
  std::string graph;                   ///< its description
  double load_seconds = 0;             ///< the slowest rank's, all of it
  double read_seconds = 0;             ///< reading or generating alone
  std::vector<core::Binding> bindings; ///< a rank
  pregel::ReadNotes notes{};           ///< of the reader, if this job has read a file
  std::uint64_t disk_bytes_before = core::detail::bytes_written_to_disk(); ///< by earlier jobs of this process
};

/// `entries`: an algorithm each. Collective.
[[nodiscard]] nlohmann::json metrics_of(const pregel::Job& job, const PregelOptions& options, const JobFacts& facts,
                                        const std::vector<nlohmann::json>& entries);

} // namespace jobs
