// From pregel's command line to what the library is asked for.
#pragma once

#include <vector>

#include "input.hpp"
#include "options.hpp"
#include "pregel/job/job.hpp"

namespace jobs {

/// A word that names no method is a file. Local.
[[nodiscard]] pregel::PartitionKind partition_kind_of(const PregelOptions& options);

/// InputError for faults and stragglers on ranks that do not exist. Local.
[[nodiscard]] pregel::JobOptions job_options_of(const PregelOptions& options, const core::Session& session);

/// For a run of `choice` in `job`; progress is not asked for. Local.
[[nodiscard]] pregel::RunOptions run_options_of(const AlgorithmChoice& choice, pregel::Job& job);

/// A graph that is kept for algorithms which are not known yet must be full.
enum class GraphForm { full, compact_if_possible };

/// One for each algorithm of the list. Local.
[[nodiscard]] std::vector<GraphUser> graph_users(const PregelOptions& options, GraphForm form = GraphForm::full);

} // namespace jobs
