#include "job_options.hpp"

#include <algorithm>
#include <string>

#include <fmt/format.h>

#include "core/mpi/fault_tolerance.hpp"
#include "identity.hpp"

namespace drivers {
namespace {

using core::InputError;

std::vector<pregel::Fault> faults_of(const PregelOptions& o) {
  std::vector<pregel::Fault> faults;
  for (const std::string& spec : o.inject) faults.push_back(pregel::parse_fault(spec));
  return faults;
}

pregel::Use use_of(const std::string& word) {
  return word == "auto" ? pregel::Use::automatic : word == "on" ? pregel::Use::on : pregel::Use::off;
}

pregel::Distribution distribution_of(const PregelOptions& o) {
  pregel::Distribution distribution{
      .partition_file = partition_kind_of(o) == pregel::PartitionKind::file ? o.partition : "",
      .keep_saved_partition = o.partition.empty(),
      .exchange = {use_of(o.compress_exchange), use_of(o.overlap_exchange), use_of(o.relay_exchange)}};
  if (o.hub_threshold == "auto")
    distribution.hub_threshold.reset();
  else if (o.hub_threshold != "off")
    distribution.hub_threshold = std::stoull(o.hub_threshold);
  return distribution;
}

} // namespace

pregel::PartitionKind partition_kind_of(const PregelOptions& o) {
  try {
    return pregel::parse_partition_kind(o.partition.empty() ? "hash" : o.partition);
  } catch (const InputError&) {
    return pregel::PartitionKind::file;
  }
}

pregel::JobOptions job_options_of(const PregelOptions& o, const core::Session& session) {
  const bool in_place = core::survives_failures() && o.on_failure != "abort";
  return {.threads = o.threads,
          .partition = partition_kind_of(o),
          .layout = o.layout == "segments" ? pregel::ArcLayout::segments : pregel::ArcLayout::automatic,
          .distribution = distribution_of(o),
          .checkpoints = {.directory = o.checkpoint_dir,
                          .every = o.every(),
                          .mtbf_seconds = o.mtbf,
                          .keep = o.keep,
                          .required = o.checkpoint_required,
                          .memory = o.checkpoint_memory,
                          .resume = o.resume,
                          .log_messages = o.log_messages,
                          .log_directory = o.log_dir.empty() && !in_place ? o.checkpoint_dir : o.log_dir,
                          .graph_files = graph_files_of(o),
                          .job_files = job_files_of(o),
                          .state_version = pregel::find_algorithm(o.algorithm).state_version},
          .identity = identity_of(o),
          .graph_source = graph_identity_of(o),
          .silence_limit = o.timeout,
          .survive = o.on_failure != "abort",
          .slowness = slowness_of(o, session.first_rank(), session.world().size()),
          .faults = faults_of(o)};
}

pregel::RunOptions run_options_of(const AlgorithmChoice& choice, pregel::Job& job) {
  pregel::RunOptions run = job.run_options();
  run.max_supersteps = choice.max_supersteps;
  run.use_combiner = choice.combiner == "on";
  if (choice.unknown_target != "error")
    run.unknown_target = choice.unknown_target == "drop" ? pregel::UnknownTarget::drop : pregel::UnknownTarget::create;
  run.seed = choice.seed_or_usual();
  run.trace_file = choice.trace;
  run.trace_vertices_file = choice.trace_vertices;
  return run;
}

std::vector<GraphUser> graph_users(const PregelOptions& o) {
  std::vector<GraphUser> users;
  bool any_has_layouts = false, any_cuts = false;
  for (const AlgorithmChoice* choice : o.choices()) {
    const pregel::Algorithm& algorithm = pregel::find_algorithm(choice->algorithm);
    pregel::GraphNeeds needs = algorithm.needs(algorithm_options_of(*choice));
    const bool combines_by_vertex = algorithm.combines &&
                                    std::ranges::count(algorithm.uncombined_variants, choice->variant) == 0 &&
                                    std::ranges::count(algorithm.by_part, choice->variant) == 0;
    const bool has_layouts = needs.dense || combines_by_vertex;
    if (o.layout != "auto") needs.dense = has_layouts && o.layout == "segments";
    if (choice->combiner == "off") needs.dense = false;
    if (choice->combiner == "off" || !choice->trace.empty() || !choice->trace_vertices.empty())
      needs.hubs = pregel::HubSplit::whole;
    if (const pregel::AsyncForm* const form = possible_form(o, *choice)) needs = form->needs;
    any_has_layouts = any_has_layouts || has_layouts;
    any_cuts = any_cuts || needs.hubs != pregel::HubSplit::whole;
    users.push_back({&algorithm, needs});
  }
  if (o.layout != "auto" && !any_has_layouts)
    throw InputError(fmt::format("--layout {}: {}{} has one layout only", o.layout, o.algorithm,
                                 o.variant == "standard" ? "" : " --variant " + o.variant));
  if (distribution_of(o).asks_for_cut() && !any_cuts)
    throw InputError(
        fmt::format("--hub-threshold {}: hubs are cut for algorithms that fold all arcs in each superstep, such "
                    "as pagerank, with their combiner and without a trace",
                    o.hub_threshold));
  return users;
}

} // namespace drivers
