#include "options.hpp"

#include <algorithm>
#include <cmath>
#include <set>
#include <string_view>
#include <system_error>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "common/option_values.hpp"
#include "common/spares_option.hpp"
#include "core/detail/checkpoint/store.hpp"
#include "core/error.hpp"
#include "core/files/atomic_file.hpp"
#include "core/files/file_system.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/fault_tolerance.hpp"
#include "engine/program/option_effects.hpp"
#include "io/formats/graph_writer.hpp"
#include "job_options.hpp"
#include "pregel/detail/io/generators/generators.hpp"
#include "pregel/detail/io/stored/prepared_graph.hpp"
#include "pregel/results/results.hpp"
#include "stored_job.hpp"

namespace jobs {
namespace {

using core::InputError;

void add_input_options(OptionTable& add, PregelOptions& o) {
  add.group = "Input";
  add("graph", o.graph,
      "edge list (`u v [weight]` per line), CSV, Parquet or Arrow, as a file, folder, pattern or comma-separated list; "
      "Matrix Market, METIS, DIMACS, Graphalytics, adjacency list, GraphML, HDF5 or a "
      "directory from --save-graph; text may be compressed (.gz, .zst, .xz, .bz2); - reads standard input",
      {"FILE"});
  add("generate", o.generate,
      "generate the graph, such as kron:scale=20 or grid:rows=9,cols=9; `graphgen --help` lists the generators",
      {"SPEC"});
  add("save-graph", o.save_graph,
      "save the partitioned graph, which --graph then loads without parsing or sorting edges", {"DIR"});
  add("vertices", o.vertices,
      "list or table of all vertices, including those without edges (default: the .v file next to a .e file)",
      {"FILE"});
  add("vertex-columns", o.vertex_columns,
      "columns of --vertices: the id column (default: id, else the first) or A+B, then columns to copy into the "
      "results",
      {"ID[,NAME...]"});
  add_graph_file_options(add, o);
  add("layout", o.layout,
      "edge storage for algorithms with a combiner: rows, or cache-sized segments; auto uses segments for pagerank, "
      "ppr and hits on large graphs",
      {.choices = {"auto", "rows", "segments"}});
}

void add_distribution_options(OptionTable& add, PregelOptions& o) {
  add.group = "Distribution";
  add("partition", o.partition,
      "how vertices are assigned to ranks; blocks keeps consecutive ids on one rank if they tend to be neighbours, and "
      "otherwise hashes each id; a file has `vertex part` lines or the "
      "METIS format (default: blocks, or the partition of a prepared graph)",
      {fmt::format("{}|FILE", fmt::join(partition_names(), "|"))});
  add("hub-threshold", o.hub_threshold,
      "pagerank, ppr, hits: split vertices with a larger in-degree across the ranks (vertex cut); auto splits those "
      "that would overload a rank, and on several hosts also those whose split saves traffic",
      {.placeholder = "N|auto|off", .choices = {"auto", "off"}, .least = 1});
  const OptionRule use{.choices = {"auto", "on", "off"}};
  const std::string when = "; auto enables it between hosts with slow links";
  add("compress-exchange", o.compress_exchange,
      "compress messages losslessly, as differences from the previous ones" + when, use);
  add("overlap-exchange", o.overlap_exchange, "overlap communication with computation" + when, use);
  add("relay-exchange", o.relay_exchange,
      "send each message once per host instead of once per rank; auto enables it wherever that sends less", use);
}

void add_job_options(OptionTable& add, PregelOptions& o) {
  add.group = "Run";
  add("threads", o.given_threads, "threads per rank (default: SLURM_CPUS_PER_TASK, else its share of the cores)",
      {.least = 1, .most = 1024, .environment = "SLURM_CPUS_PER_TASK"});
  add("then", o.then_texts, "run another algorithm on the loaded graph afterwards; may be repeated",
      {"\"ALGORITHM OPTIONS\""});
  add("dry-run", o.dry_run, "estimate memory and run time without running the job");
  add("memory-limit", o.memory,
      "peak memory of all ranks of a host: what is available (auto), unlimited (off), or a size such as 500M or 12G "
      "(powers of 1024); a job that needs more keeps its edges and names on disk, or is refused",
      {"auto|off|BYTES"});
  add("temp-dir", o.temp_dir, "folder for the data that memory has no room for (default: TMPDIR, else /var/tmp)",
      {"DIR"});
  add("straggler", o.stragglers, "slow a rank down by sleeping: 3:4 makes rank 3 take 4 times as long; may be repeated",
      {"RANK:FACTOR"});
  add.group = "Output";
  add("joined", o.joined,
      "write the results of all algorithms (--then) as one table with a row per vertex, in the formats of --output",
      {"FILE"});
  add("raw-names", o.raw_names,
      "in CSV and TSV results, put no apostrophe before names that a spreadsheet would run as formulas");
  add("metrics", o.metrics, "write timings and counters as JSON",
      {.placeholder = "FILE", .quirk = OptionQuirk::dash_is_output});
  add("timeline", o.timeline, "write a JSON trace of all ranks and threads for ui.perfetto.dev",
      {.placeholder = "FILE", .quirk = OptionQuirk::dash_is_output});
  add("light-trace", o.light_trace,
      "like --trace for the first algorithm, but at full speed: deliveries are not always counted",
      {.placeholder = "FILE", .quirk = OptionQuirk::dash_is_output});
  add("progress", o.progress, "print a progress line every second, even if standard error is not a terminal");
  add("quiet", o.quiet, "print errors only", {.excludes = {"progress"}});
}

void add_fault_options(OptionTable& add, PregelOptions& o) {
  add.group = "Faults";
  add("checkpoint-dir", o.checkpoint_dir, "write checkpoints to this directory, which is created if necessary",
      {"DIR"});
  add("checkpoint-every", o.checkpoint_every,
      "checkpoint interval in supersteps; auto derives it from measured costs and --mtbf",
      {.placeholder = "N|auto", .choices = {"auto"}, .least = 1});
  add("mtbf", o.mtbf, "the job's mean time between failures in seconds, for the automatic checkpoint interval",
      {.placeholder = "SECONDS", .least = 1e-3});
  add("keep", o.keep, "number of checkpoints to keep", {.least = 1, .most = 1000000});
  add("checkpoint-required", o.checkpoint_required, "fail instead of warning when a checkpoint cannot be written");
  add("checkpoint-memory", o.checkpoint_memory,
      "also keep each rank's state in the memory of a rank on another node (needs MPI with ULFM)");
  add("log-messages", o.log_messages,
      "log messages between checkpoints, so that only lost vertices are recomputed after a failure (confined "
      "recovery)");
  add("log-dir", o.log_dir,
      "directory for this job's message logs only, preferably on a local disk (default: memory if the job recovers in "
      "place, else --checkpoint-dir)",
      {.placeholder = "DIR", .needs = {"log-messages"}});
  add("resume", o.resume,
      "continue from the latest complete checkpoint, on any number of ranks, or start anew if there is none; with a "
      "checkpoint, --graph is optional");
  add("on-failure", o.on_failure,
      "when a rank dies, continue on the others (shrink, which needs `mpirun --with-ft ulfm`) or abort; auto shrinks "
      "if MPI supports it",
      {.choices = {"auto", "shrink", "abort"}});
  add("spares", o.spares, kSparesHelp, {.most = 1000000});
  add("timeout", o.timeout,
      "kill a rank that is stopped, or computes one superstep, for this many seconds; 0 disables the limit",
      {.placeholder = "SECONDS", .most = 1e9});
  add("inject", o.inject,
      "inject a fault: `rank=R,superstep=S` with optional `,signal=KILL|STOP|TERM|...` and "
      "`,where=compute|exchange|checkpoint|recovery`, or `rank=R,write=N` to fail the N-th checkpoint write; may be "
      "repeated",
      {.placeholder = "SPEC", .quirk = OptionQuirk::takes_many_words});
}

/// Few jobs need these, so the help lists them last, under one heading.
void group_options_for_experts(OptionTable& table) {
  const std::string heading = "For experts";
  for (const char* name : {"combiner", "layout", "hub-threshold", "compress-exchange", "overlap-exchange",
                           "relay-exchange", "inject", "straggler", "repeat", "trace-vertices"})
    table.at(name).group = heading;
  std::ranges::stable_partition(table.rows, [&](const Option& option) { return option.group != heading; });
}

void check_fault_options(const PregelOptions& o) {
  if (o.resume && o.checkpoint_dir.empty()) throw InputError("--resume needs --checkpoint-dir");
  if (o.checkpoint_required && o.checkpoint_dir.empty())
    throw InputError("--checkpoint-required needs --checkpoint-dir");
  if (o.log_messages && !o.saves()) throw InputError("--log-messages needs --checkpoint-dir or --checkpoint-memory");
  const PregelOptions usual;
  if (!o.saves() && (o.checkpoint_every != usual.checkpoint_every || o.keep != usual.keep || o.mtbf != usual.mtbf))
    throw InputError("--checkpoint-every, --keep and --mtbf need --checkpoint-dir");
  if (o.on_failure == "shrink" && !core::survives_failures())
    throw InputError(
        "--on-failure shrink: this MPI ends a job whose rank has died; it takes Open MPI 5 and `mpirun "
        "--with-ft ulfm`, or supervise, which starts the job again");
}

/// Finds the weights that the algorithms use unasked, and withdraws --weighted from those that do without.
void settle_weights(PregelOptions& o) {
  using pregel::detail::WeightNeed;
  for (const AlgorithmChoice* choice : o.choices()) {
    const auto row = std::ranges::find(pregel::algorithms(), choice->algorithm, &pregel::Algorithm::name);
    if (row == pregel::algorithms().end() || choice->declines_weights) continue;
    const bool is_built_in = row->meaning.accuracy != pregel::Accuracy::unknown; // its row says what it reads
    const pregel::GraphNeeds needs{.weights = !is_built_in && has_feature(choice->run(), "weighted")};
    const bool adds_weights = o.multi_edges == "sum" && pregel::detail::reads_strengths(*row, needs);
    o.weight_need = std::max({o.weight_need, pregel::detail::usual_weights(*row, needs),
                              adds_weights ? WeightNeed::declared : WeightNeed::none});
  }
  if (o.has_old_defaults) o.asked.erase("weighted");
  for (AlgorithmChoice& other : o.others)
    if (other.declines_weights || o.has_old_defaults) other.asked.erase("weighted");
  if (o.asked.contains("weighted")) ask_for_weights(o);
  for (AlgorithmChoice& other : o.others)
    if (other.asked.contains("weighted")) ask_for_weights(other);
}

void check_distribution(const PregelOptions& o) {
  const pregel::PartitionKind kind = partition_kind_of(o);
  if (kind == pregel::PartitionKind::file && graph_source_of(o, o.graph, o.generate).renumber)
    throw InputError("--partition " + o.partition + ": its ids would not be those of the renumbered graph");
  if (o.compares_partitions && pregel::is_prepared_graph(o.graph))
    throw InputError("partition-stats compares times to build: give the edges, not a prepared graph");
}

} // namespace

std::vector<std::string_view> partition_names() {
  std::vector<std::string_view> names;
  for (const pregel::PartitionKind kind : pregel::computed_partitions()) names.push_back(pregel::partition_name(kind));
  return names;
}

OptionTable option_table(PregelOptions& o) {
  OptionTable add;
  add_input_options(add, o);
  add_algorithm_options(add, o);
  add_job_options(add, o);
  add_mode_options(add, o.modes);
  add_distribution_options(add, o);
  add_change_options(add, o.changes);
  add_monitor_options(add, o.monitor);
  add_fault_options(add, o);
  group_options_for_experts(add);
  if (own_description().empty()) return add;
  const std::set<std::string> for_kernels{"source",         "sources",        "target",          "combiner",
                                          "unknown-target", "layout",         "hub-threshold",   "log-messages",
                                          "log-dir",        "trace-vertices", "overlap-exchange"};
  std::erase_if(add.rows, [&](const Option& option) {
    return option.group == "Mode" || option.group == "Change" || for_kernels.contains(option.name);
  });
  return add;
}

void set_options(const core::Communicator& comm, const OptionValues& values, PregelOptions& o) {
  const OptionTable table = option_table(o);
  o.asked = table.apply(values);
  o.threads = o.given_threads.value_or(1);
  if (o.threads == 1) o.asked.erase("threads");               // asks for nothing
  if (o.weighted) o.asked.try_emplace("weighted", "implied"); // by --columns
  if (o.compares_partitions) o.asked["partition-stats"] = "true";
  o.graph = pregel::prepared_graph_in(comm, o.graph);
  if (o.changes.window) o.time_column = o.changes.time;
  if (o.memory != "auto") o.memory_limit = parse_memory_limit(o.memory);
  OptionTable own;
  add_algorithm_options(own, o);
  for (const std::string& text : o.then_texts) {
    o.others.push_back(parse_then(text, o.algorithm, values, table));
    for (const auto& option : o.asked)
      if (own.find(option.first) == nullptr) o.others.back().asked.insert(option);
  }
  settle_use_of_sources(o);
  for (AlgorithmChoice& other : o.others) settle_use_of_sources(other);
  keep_defaults_of_checkpoint(comm, o);
  settle_weights(o);
}

std::optional<std::uint64_t> PregelOptions::every() const {
  if (checkpoint_every == "auto") return std::nullopt;
  return std::stoull(checkpoint_every);
}

std::vector<const AlgorithmChoice*> PregelOptions::choices() const {
  std::vector<const AlgorithmChoice*> all{this};
  for (const AlgorithmChoice& other : others) all.push_back(&other);
  return all;
}

std::vector<pregel::OptionWarning> check_pregel_options(const PregelOptions& o) {
  static_cast<void>(known_algorithm(o.algorithm)); // an unknown one is said before all else
  check_fault_options(o);
  const bool no_source_needed = o.resume && o.graph.empty() && o.generate.empty();
  if (o.graph.empty() == o.generate.empty() && !no_source_needed)
    throw InputError("give either --graph FILE or --generate SPEC");
  if (o.layout == "segments" && o.combiner == "off")
    throw InputError("--layout segments is for messages that are combined; leave --combiner off out");
  std::vector<pregel::AskedRun> runs;
  for (const AlgorithmChoice* choice : o.choices()) {
    check_choice(*choice);
    runs.push_back(choice->run());
    if (runs.back().algorithm.reads.vertex_table && (o.largest_component || o.relabel != "none"))
      throw InputError(choice->algorithm +
                       " keeps the vertices of its table: leave --largest-component and --relabel out");
    if (o.carries() && pregel::result_kind(runs.back().algorithm, choice->parameters) == pregel::ResultKind::edges &&
        !choice->output.empty() && !pregel::holds_graph_and_results(choice->output))
      throw InputError("--vertex-columns: the rows of " + choice->algorithm +
                       " are edges, so nothing is carried into them");
  }
  std::vector<pregel::OptionWarning> warnings = pregel::check_features(runs);
  if (o.bipartite && o.changes.any()) throw InputError("--bipartite does not go with a graph that changes");
  if (o.carries() && (!o.changes.delta.empty() || !o.changes.watch.empty()))
    throw InputError("--vertex-columns carries no columns into the results of --delta and --watch");
  check_mode_options(o);
  check_change_options(o);
  check_distribution(o);
  if (o.weighted && !o.generate.empty() && o.multi_edges != "sum" && !o.has_old_defaults &&
      pregel::parse_generator(o.generate).weights == pregel::WeightKind::none)
    throw InputError("--weighted: " + o.generate + " has no weights; add weights=int or weights=real to it");
  if (!o.generate.empty() && o.unquoted)
    throw InputError("--unquoted describes a file; it does not go with --generate");
  if (!o.generate.empty() && (o.bipartite || o.decimal_comma))
    throw InputError("--bipartite and --decimal-comma describe files; they do not go with --generate");
  if (!o.generate.empty() && (!o.vertices.empty() || o.describe_file()))
    throw InputError(
        "--vertices, --format, --ids, --columns, --header, --separator, --where and --skip-nulls describe files; they "
        "do not go with "
        "--generate");
  check_graph_file_options(o);
  return warnings;
}

constexpr double kSlowest = 1e6; // a microsecond then takes a second, and the clock still counts it

double slowness_of(const PregelOptions& o, int rank, int ranks) {
  double slowness = 1;
  std::set<std::size_t> seen;
  for (const std::string& text : o.stragglers) {
    const auto [straggler, factor] = parse_straggler(text, "RANK");
    const auto refuse = [&text = text](const std::string& reason) {
      throw InputError(fmt::format("--straggler {}: {}", text, reason));
    };
    if (straggler >= static_cast<std::size_t>(ranks))
      refuse(ranks == 1 ? fmt::format("there is no rank {}: the only one is 0", straggler)
                        : fmt::format("there is no rank {}: they are 0 to {}", straggler, ranks - 1));
    if (!seen.insert(straggler).second) refuse(fmt::format("rank {} already has a slowdown factor", straggler));
    if (!(factor >= 1 && factor <= kSlowest)) refuse("the factor has to be a number from 1 to 1e6");
    if (straggler == static_cast<std::size_t>(rank)) slowness = factor;
  }
  return slowness;
}

} // namespace jobs
