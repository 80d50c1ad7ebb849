// How long a job will take, told before it runs (--dry-run): its algorithms run on a small generated graph, on the same
// ranks and threads, and their times are scaled to the size of the job's own graph.
//
// Right to a factor of about two where the graph is like a social network or the web. Graphs with long paths take more
// supersteps than the small one, and graphs that outgrow the processor's cache take longer for an arc.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "command_line.hpp"
#include "core/mpi/communicator.hpp"
#include "core/threads/thread_team.hpp"
#include "graph_options/input.hpp"
#include "graph_options/options.hpp"
#include "pregel/formats/readers.hpp"

namespace drivers {

/// The expected time of one algorithm of the list.
struct AlgorithmTime {
  std::string algorithm;
  std::optional<double> seconds; ///< of all its runs; nothing if it could not be measured
  std::string basis;             ///< what was measured and how it was scaled, or why not, in words
};

/// The expected times of a job.
struct JobTime {
  std::uint64_t measured_edges;          ///< of the small graph
  double load_seconds;                   ///< reading and building
  std::vector<AlgorithmTime> algorithms; ///< in the order of the list
};

/// Takes a moment for each algorithm. `users` are those of options.choices(); `size` and `directed` are of the job's
/// own graph. Collective.
[[nodiscard]] JobTime measure_job_time(const core::Communicator& comm, core::ThreadTeam& team,
                                       const PregelOptions& options, const std::vector<GraphUser>& users,
                                       const pregel::GraphSize& size, bool directed);

/// What --dry-run prints of it. Local.
[[nodiscard]] std::vector<std::string> lines_of(const JobTime& time);

} // namespace drivers
