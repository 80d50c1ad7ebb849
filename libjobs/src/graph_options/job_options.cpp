#include "job_options.hpp"

#include <string>

#include <fmt/format.h>

#include "core/error.hpp"
#include "core/files/atomic_file.hpp"
#include "core/files/input_files.hpp"
#include "core/mpi/fault_tolerance.hpp"
#include "core/reading/compressed_stream.hpp"
#include "engine/program/shared_options.hpp"
#include "stored_job.hpp"

namespace jobs {
namespace {

using core::InputError;
namespace option = pregel::option;

std::vector<pregel::Fault> faults_of(const PregelOptions& o) {
  std::vector<pregel::Fault> faults;
  faults.reserve(o.inject.size());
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

/// Null is what checkpoints of older versions have for later options.
nlohmann::json if_given(bool given, const nlohmann::json& value) {
  return given ? value : nlohmann::json();
}

/// What must be equal for a run to go on from another one's state.
nlohmann::json identity_of(const PregelOptions& job, const AlgorithmChoice& o) {
  const pregel::AlgorithmOptions a = algorithm_options_of(o);
  const ChangeOptions& c = job.changes;
  const ModeOptions& m = job.modes;
  nlohmann::json identity = {
      {"algorithm", o.algorithm},
      {"--variant", recorded_variant(job, o)},
      {"--source", o.source},
      {"--sources-column", if_given(!o.sources_column.empty(), o.sources_column)},
      {"--iterations",
       a.given(option::kIterations) ? nlohmann::json(a[option::kIterations]) : nlohmann::json("not given")},
      {"--damping", a[option::kDamping]},
      {"--tolerance",
       pregel::rank_tolerance(a[option::kTolerance], 0)}, // the default of a large graph only makes its run longer
      {"--precision", a[option::kPrecision] == "float" ? "float" : ""}, // as checkpoints of older versions have it
      {"--parents", a[option::kParents]},
      {"--p", a[option::kReturnBias]},
      {"--q", a[option::kInOutBias]},
      {"--layers", a[option::kLayers]},
      {"--width", a[option::kWidth]},
      {"--sample", a[option::kSampledNeighbors]},
      {"--values", o.values_file},
      {"--resolution", if_given(a[option::kResolution] != 1, a[option::kResolution])},
      {"--unknown-target", if_given(o.unknown_target != "error", o.unknown_target)},
      {"--delta", if_given(!c.delta.empty(), "given")},
      {"--watch", if_given(!c.watch.empty(), "given")},
      {"--from", if_given(!c.from.empty(), "given")},
      {"--recompute", if_given(c.recompute, "given")},
      {"--window", if_given(c.window.has_value(), c.window.value_or(0))},
      {"--slide", if_given(c.slide.has_value(), c.slide.value_or(0))},
      {"--mode", if_given(possible_form(o.run()) != nullptr, m.mode == "auto" ? "auto" : "async, adaptive or block")},
      {"--not-serialisable", if_given(m.not_serialisable, "given")},
      {"--fixed-threshold", if_given(m.fixed_threshold, "given")},
      {"--temperature", if_given(m.temperature.has_value(), m.temperature.value_or(0))},
      {"--unweighted", if_given((job.unweighted && !job.has_old_defaults) || o.declines_weights, "given")},
      {"--combiner", o.combiner},
      {"--seed", o.seed_or_usual()}};
  for (const pregel::Parameter& parameter : o.run().algorithm.parameters) { // those that are not listed above
    const auto given = o.asked.find(std::string(parameter.name));
    identity.emplace(fmt::format("--{}", parameter.name), given == o.asked.end() ? "" : given->second);
    if (parameter.field)
      identity[fmt::format("--{}", parameter.name)] = a.text(std::string(parameter.name), parameter.default_text);
  }
  std::string later;                                          // as far as they decide which graphs are stored
  if (!job.checkpoint_dir.empty() || job.checkpoint_memory) { // each of many steps would have the whole list
    for (const AlgorithmChoice& other : job.others)
      later += fmt::format("{}{} ({})", later.empty() ? "" : ", ", other.algorithm, recorded_variant(job, other));
  }
  if (o.parameters.traits.all_labels_are_classes) identity[kAllLabelsAreClasses] = nullptr;
  if (job.has_old_defaults) record_old_defaults(o, identity);
  identity["--then"] = if_given(!later.empty(), later);
  return identity;
}

/// The same for the stored graph; nothing when --resume leaves it to what is stored.
nlohmann::json graph_identity_of(const PregelOptions& o) {
  if (o.graph.empty() && o.generate.empty()) return nlohmann::json::object();
  const std::string graph = o.graph.empty() || o.graph == core::kStandardInput ? o.graph : core::file_identity(o.graph);
  return {
      {"--graph", graph},
      {"--vertices", o.vertices.empty() ? "" : core::file_identity(o.vertices)},
      {"--generate", o.generate},
      {"--format", o.format},
      {"--columns", o.columns},
      {"--header", o.header},
      {"--separator", o.separator},
      {"--ids", o.ids == "auto" ? "number" : o.ids}, // the default of older versions
      {"--where", if_given(!o.where.empty(), o.where)},
      {"--skip-nulls", if_given(o.skip_nulls, true)},
      {"--decimal-comma", if_given(o.decimal_comma, true)},
      {"--unquoted", if_given(o.unquoted, true)},
      {"--bipartite", if_given(o.bipartite, true)},
      {"--vertex-columns", if_given(!o.vertex_columns.empty(), o.vertex_columns.substr(0, o.vertex_columns.find(',')))},
      {"--time", if_given(!o.changes.time.empty(), o.changes.time)},
      {"--directed", o.directed},
      {"--undirected", o.undirected},
      {"--weighted", o.weighted},
      {"--self-loops", o.self_loops},
      {"--multi-edges", o.multi_edges},
      {"--symmetrise", o.symmetrise},
      {"--largest-component", o.largest_component},
      {"--relabel", o.relabel}};
}

/// The files whose content must be equal too, by what the user calls them.
std::map<std::string, std::string> graph_files_of(const PregelOptions& o) {
  std::map<std::string, std::string> files;
  if (!o.graph.empty()) files["--graph"] = o.graph;
  if (!o.vertices.empty()) files["--vertices"] = o.vertices;
  const std::string vertices = vertex_file_beside(o.graph);
  if (vertices.empty()) return files;
  // Whether they exist is not asked here: ranks that see different files would go on with different lists.
  if (o.vertices.empty()) {
    files["the vertices of --graph"] = vertices;
    for (const std::string_view packed : core::compression_endings())
      files[fmt::format("the vertices of --graph, {}", packed)] = fmt::format("{}{}", vertices, packed);
  }
  if (!o.asked_direction()) files["the properties of --graph"] = properties_beside(o.graph);
  return files;
}

std::map<std::string, std::string> job_files_of(const PregelOptions& job, const AlgorithmChoice& o) {
  if (!job.changes.delta.empty()) return {{"--delta", job.changes.delta}};
  if (o.parameters.texts.contains("pairs")) return {{"--pairs", o.parameters.text("pairs")}};
  if (!o.sources_file.empty()) return {{"--sources", o.sources_file}};
  if (o.values_file.empty() || job.reads_earlier_output(o)) return {};
  return {{"--values", o.values_file}};
}

} // namespace

pregel::PartitionKind partition_kind_of(const PregelOptions& o) {
  try {
    return pregel::parse_partition_kind(o.partition.empty() ? "blocks" : o.partition);
  } catch (const InputError&) {
    return pregel::PartitionKind::file;
  }
}

pregel::JobOptions job_options_of(const PregelOptions& o, const core::Session& session) {
  const bool in_place = core::survives_failures() && o.on_failure != "abort";
  std::vector<pregel::JobStep> later;
  later.reserve(o.others.size());
  for (const AlgorithmChoice& other : o.others)
    later.push_back({identity_of(o, other), job_files_of(o, other), other.run().algorithm.state_version});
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
                          .job_files = job_files_of(o, o),
                          .state_version = pregel::find_algorithm(o.algorithm).state_version},
          .identity = identity_of(o, o),
          .graph_source = graph_identity_of(o),
          .silence_limit = o.timeout,
          .survive = o.on_failure != "abort",
          .slowness = slowness_of(o, session.first_rank(), session.world().size()),
          .faults = faults_of(o),
          .later_steps = later,
          .spares = o.spares};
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

static pregel::GraphNeeds needs_of(const PregelOptions& o, const AlgorithmChoice& choice, GraphForm form) {
  pregel::AlgorithmOptions options = algorithm_options_of(choice);
  options.traits.may_be_compact = form != GraphForm::full && !o.changes.any();
  pregel::GraphNeeds needs = choice.run().algorithm.needs(options);
  if (!needs.compact) return needs;
  // With any of these, bfs and sssp may run as vertex programs.
  if (o.resume || o.log_messages || choice.combiner == "off" || !choice.trace.empty() ||
      !choice.trace_vertices.empty() || choice.is_limited() || o.relay_exchange == "on")
    needs.undirected_push = true;
  return needs;
}

std::vector<GraphUser> graph_users(const PregelOptions& o, GraphForm form) {
  std::vector<GraphUser> users;
  for (const AlgorithmChoice* choice : o.choices()) {
    const pregel::AskedRun run = choice->run();
    pregel::GraphNeeds needs = needs_of(o, *choice, form);
    if (o.layout != "auto") needs.dense = has_feature(run, "layout") && o.layout == "segments";
    if (choice->combiner == "off") needs.dense = false;
    if (!has_feature(run, "hub-threshold")) needs.hubs = pregel::HubSplit::whole;
    if (const pregel::AsyncForm* const async = possible_form(run)) needs = async->needs;
    users.push_back({&run.algorithm, needs, choice->declines_weights});
  }
  return users;
}

} // namespace jobs
