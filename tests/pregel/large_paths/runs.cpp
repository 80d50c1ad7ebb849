#include "runs.hpp"

#include <memory>
#include <optional>
#include <vector>

#include <fmt/format.h>

#include "algorithms/incremental/follow.hpp"
#include "choices.hpp"
#include "core/error.hpp"
#include "core/mpi/grid_exchange.hpp"
#include "core/threads/little_room.hpp"
#include "engine/program/features.hpp"
#include "pregel/detail/engine/async/forms.hpp"
#include "pregel/support/pregel_testing.hpp"

namespace pregel::large_paths {
namespace {

using testing_support::world;

/// Holds the settings of the process that a setup asks for.
class ProcessSettings {
 public:
  explicit ProcessSettings(const Setup& setup)
      : grid_ranks_(core::set_least_grid_ranks(setup.over_grid ? 2 : INT_MAX)) {
    constexpr std::uint64_t kRoom = 4096; // for some hundred arcs
    core::set_count_limit(setup.count_limit);
    for (const auto& [which, value] : setup.lowered) detail::lowered(which).value = value;
    if (setup.on_disk) little_room_.emplace(kRoom);
  }
  ProcessSettings(const ProcessSettings&) = delete;
  ProcessSettings& operator=(const ProcessSettings&) = delete;
  ~ProcessSettings() {
    for (detail::LoweredThreshold& lowered : detail::lowered_thresholds) {
      lowered.value = detail::LoweredThreshold::kNotLowered;
      lowered.was_reached = false;
    }
    core::set_count_limit(INT_MAX);
    core::set_least_grid_ranks(grid_ranks_);
  }

 private:
  int grid_ranks_;
  std::optional<core::detail::LittleRoom> little_room_;
};

/// As the program pregel derives them from the algorithm's row.
GraphNeeds needs_of(const Case& c) {
  const Algorithm& algorithm = *c.job.algorithm;
  const AskedRun run{algorithm, c.job.options, c.asked};
  AlgorithmOptions options = c.job.options;
  options.traits.may_be_compact = c.setup.compact && c.job.batches.empty();
  GraphNeeds needs = algorithm.needs(options);
  if (!c.job.run.use_combiner || c.asked.contains("relay-exchange")) needs.undirected_push = true;
  if (c.setup.build.layout == ArcLayout::segments) needs.dense = true;
  if (!c.job.run.use_combiner) needs.dense = false;
  if (!has_feature(run, "hub-threshold")) needs.hubs = HubSplit::whole;
  if (c.setup.async) needs = algorithm.capabilities.async_form->needs;
  needs.weights = !c.job.graph.graph.weights.empty() && (algorithm.reads.weights || needs.weights);
  return needs;
}

/// The names are in the order of the ids that they stand for.
NameDirectory names_of(const Job& job, const core::Communicator& comm) {
  std::vector<std::string> mine;
  for (const GlobalId id : testing_support::share_of(job.graph.graph, comm).vertices)
    mine.push_back(fmt::format("vertex-{:05}", number(id)));
  std::vector<GlobalId> ids;
  return NameDirectory::build(comm, mine, ids);
}

DistributedGraph build_for(const Case& c, const core::Communicator& comm, core::ThreadTeam& team) {
  BuildOptions options = c.setup.build;
  options.directed = c.job.graph.graph.directed;
  options.needs = needs_of(c);
  if (!c.job.batches.empty()) {
    const bool weights = options.needs.weights;
    options.needs = kNeedsOfFollowing;
    options.needs.weights = weights;
  }
  return build_graph(comm, testing_support::share_of(c.job.graph.graph, comm), options, team);
}

AlgorithmRun run_on(const DistributedGraph& graph, const Case& c, const NameDirectory* names, core::ThreadTeam& team) {
  const Job& job = c.job;
  AlgorithmOptions options = job.options;
  options.names = names;
  if (options.pairs && graph.comm->rank() != graph.comm->size() - 1) options.pairs->clear();
  if (c.setup.async) {
    const FormOptions form{.algorithm = options, .async = *c.setup.async};
    return job.algorithm->capabilities.async_form->run(graph, team, form, job.run).run;
  }
  if (job.batches.empty()) return job.algorithm->run(graph, team, options, job.run);
  const FollowOptions following{
      .algorithm = options,
      .placement = {.layout = c.setup.build.layout, .distribution = c.setup.build.distribution},
      .needs = needs_of(c)};
  return follow(graph, team, *job.algorithm, *listed_batches(job.batches), following, job.run).run;
}

/// Returns a 1 for each of the forced choices that this rank has seen taken.
std::vector<int> run_to_file(const Case& c, const core::Communicator& comm, const std::string& file) {
  const ProcessSettings settings(c.setup);
  const std::uint64_t written_before = core::detail::bytes_written_to_disk();
  core::ThreadTeam team(c.setup.threads);
  const auto names = c.job.has_names ? std::make_unique<NameDirectory>(names_of(c.job, comm)) : nullptr;
  const DistributedGraph graph = build_for(c, comm, team);
  const AlgorithmRun run = run_on(graph, c, names.get(), team);
  write_results(comm, run.result, names.get(), file, {.team = &team});

  const Evidence evidence{c.setup, graph, run.report, core::detail::bytes_written_to_disk() - written_before};
  std::vector<int> taken;
  taken.reserve(c.forced.size());
  for (const Choice* const choice : c.forced) taken.push_back(choice->was_taken(evidence) ? 1 : 0);
  return taken;
}

} // namespace

Runner::Runner() : directory_(world()) {}

const core::Communicator& Runner::ranks_of(const Setup& setup) {
  const std::pair key{setup.ranks, setup.node_memory};
  if (const auto known = communicators_.find(key); known != communicators_.end()) return known->second;
  core::Communicator part = world().split(world().rank() < setup.ranks ? 0 : 1, world().rank());
  if (setup.node_memory) part.use_node_memory();
  return communicators_.emplace(key, std::move(part)).first->second;
}

Outcome Runner::run_plainly(const Case& c) {
  return run_as_forced({c.job, {}, {}, {}});
}

Outcome Runner::run_as_forced(const Case& c) {
  const core::Communicator& comm = ranks_of(c.setup);
  const std::string file = directory_.file("result.txt");
  Outcome outcome;
  std::vector<int> taken(c.forced.size());
  try {
    if (world().rank() < c.setup.ranks) taken = run_to_file(c, comm, file);
    if (world().rank() == 0) outcome.result = test::content_of(file);
  } catch (const core::Error& error) {
    outcome.exit_code = static_cast<int>(error.exit_code());
    outcome.error = error.what();
  }
  core::all_reduce(world(), std::span(taken), core::Reduce::max);
  for (std::size_t i = 0; i < taken.size(); ++i)
    if (taken[i] != 0) outcome.taken.insert(c.forced[i]->name);
  outcome.result = core::broadcast_string(world(), outcome.result, 0);
  outcome.exit_code = core::broadcast_value(world(), outcome.exit_code, 0);
  outcome.error = core::broadcast_string(world(), outcome.error, 0);
  return outcome;
}

} // namespace pregel::large_paths
