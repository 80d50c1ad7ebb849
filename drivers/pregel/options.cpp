#include "options.hpp"

#include <algorithm>
#include <cmath>
#include <filesystem>
#include <limits>
#include <set>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "command_line.hpp"
#include "core/checkpoint/store.hpp"
#include "core/error.hpp"
#include "core/files/atomic_file.hpp"
#include "core/files/file_system.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/fault_tolerance.hpp"
#include "core/run/metrics.hpp"
#include "help_pages.hpp"
#include "job_options.hpp"
#include "pregel/checkpoint/prepared_graph.hpp"
#include "pregel/results/results.hpp"

namespace drivers {
namespace {

using core::InputError;

void add_input_options(CLI::App& app, PregelOptions& o) {
  app.add_option(
         "--graph", o.graph,
         "edge list (`u v [weight]` per line), CSV, Matrix Market, METIS, DIMACS, Graphalytics, adjacency list, HDF5 "
         "or a directory from --save-graph; text may be compressed (.gz, .zst, .xz, .bz2); - reads standard input")
      ->option_text("FILE")
      ->group("Input");
  app.add_option(
         "--generate", o.generate,
         "generate the graph, such as kron:scale=20 or grid:rows=9,cols=9; `graphgen --help` lists the generators")
      ->option_text("SPEC")
      ->group("Input");
  app.add_option("--save-graph", o.save_graph,
                 "save the partitioned graph, which --graph then loads without parsing or sorting edges")
      ->option_text("DIR")
      ->group("Input");
  app.add_option("--vertices", o.vertices, "Graphalytics vertex file (default: the .v file next to the .e file)")
      ->option_text("FILE")
      ->group("Input");
  add_graph_file_options(app, o);
  app.add_option("--layout", o.layout,
                 "edge storage for algorithms with a combiner: rows, or cache-sized segments; auto uses segments for "
                 "pagerank, ppr and hits on large graphs")
      ->check(CLI::IsMember({"auto", "rows", "segments"}))
      ->capture_default_str()
      ->group("Input");
}

std::vector<std::string_view> partition_names() {
  std::vector<std::string_view> names;
  for (const pregel::PartitionKind kind : pregel::computed_partitions()) names.push_back(pregel::partition_name(kind));
  return names;
}

void add_distribution_options(CLI::App& app, PregelOptions& o) {
  const std::vector<std::string_view> kinds = partition_names();
  app.add_option("--partition", o.partition,
                 "how vertices are assigned to ranks; scotch needs a build with Scotch; a file has `vertex part` lines "
                 "or the METIS format (default: hash, or the partition of a prepared graph)")
      ->option_text(fmt::format("{}|FILE", fmt::join(kinds, "|")))
      ->type_name(fmt::format("{{{}}} or FILE", fmt::join(kinds, ",")))
      ->check(not_empty())
      ->group("Distribution");
  app.add_option("--hub-threshold", o.hub_threshold,
                 "pagerank, ppr, hits: split vertices with a larger in-degree across the ranks (vertex cut); auto "
                 "splits those that would overload a rank")
      ->option_text("N|auto|off")
      ->check(whole_number(1) | CLI::IsMember({"auto", "off"}))
      ->capture_default_str()
      ->group("Distribution");
  const auto add_use = [&](const char* name, std::string& value, const std::string& what) {
    app.add_option(name, value, what + "; auto enables it between hosts with slow links")
        ->check(CLI::IsMember({"auto", "on", "off"}))
        ->capture_default_str()
        ->group("Distribution");
  };
  add_use("--compress-exchange", o.compress_exchange,
          "compress messages losslessly, as differences from the previous ones");
  add_use("--overlap-exchange", o.overlap_exchange, "overlap communication with computation");
  add_use("--relay-exchange", o.relay_exchange, "send each message once per host instead of once per rank");
}

void add_job_options(CLI::App& app, PregelOptions& o, std::vector<std::string>& then) {
  app.add_option("--threads", o.threads, "threads per rank")
      ->envname("SLURM_CPUS_PER_TASK")
      ->check(CLI::Range(1, 1024))
      ->capture_default_str()
      ->group("Run");
  app.add_option("--then", then, "run another algorithm on the loaded graph afterwards; may be repeated")
      ->option_text("\"ALGORITHM OPTIONS\"")
      ->allow_extra_args(false)
      ->group("Run");
  app.add_option(
         "--joined", o.joined,
         "write the results of all algorithms (--then) as one table with a row per vertex, in the formats of --output")
      ->option_text("FILE")
      ->group("Output");
  app.add_option("--metrics", o.metrics, "write timings and counters as JSON")->option_text("FILE")->group("Output");
  app.add_option("--timeline", o.timeline, "write a JSON trace of all ranks and threads for ui.perfetto.dev")
      ->option_text("FILE")
      ->group("Output");
  auto* progress = app.add_flag("--progress", o.progress,
                                "print a progress line every second, even if standard error is not a terminal")
                       ->group("Output");
  app.add_flag("--quiet", o.quiet, "print errors only")->excludes(progress)->group("Output");
}

void add_fault_options(CLI::App& app, PregelOptions& o) {
  app.add_option("--checkpoint-dir", o.checkpoint_dir,
                 "write checkpoints to this directory, which is created if necessary")
      ->option_text("DIR")
      ->group("Faults");
  app.add_option("--checkpoint-every", o.checkpoint_every,
                 "checkpoint interval in supersteps; auto derives it from measured costs and --mtbf")
      ->option_text("N|auto")
      ->check(whole_number(1) | CLI::IsMember({"auto"}))
      ->capture_default_str()
      ->group("Faults");
  app.add_option("--mtbf", o.mtbf,
                 "the job's mean time between failures in seconds, for the automatic checkpoint interval")
      ->option_text("SECONDS")
      ->check(real_between(1e-3, std::numeric_limits<double>::max()))
      ->capture_default_str()
      ->group("Faults");
  app.add_option("--keep", o.keep, "number of checkpoints to keep")
      ->check(CLI::Range(1, 1000000))
      ->capture_default_str()
      ->group("Faults");
  app.add_flag("--checkpoint-required", o.checkpoint_required,
               "fail instead of warning when a checkpoint cannot be written")
      ->group("Faults");
  app.add_flag("--checkpoint-memory", o.checkpoint_memory,
               "also keep each rank's state in the memory of a rank on another node (needs MPI with ULFM)")
      ->group("Faults");
  auto* log = app.add_flag("--log-messages", o.log_messages,
                           "log messages between checkpoints, so that only lost vertices are recomputed after a "
                           "failure (confined recovery)")
                  ->group("Faults");
  app.add_option("--log-dir", o.log_dir,
                 "directory for this job's message logs only, preferably on a local disk (default: memory if the job "
                 "recovers in place, else --checkpoint-dir)")
      ->option_text("DIR")
      ->check(not_empty())
      ->needs(log)
      ->group("Faults");
  app.add_flag("--resume", o.resume,
               "continue from the latest complete checkpoint, on any number of ranks, or start anew if there is none; "
               "with a checkpoint, --graph is optional")
      ->group("Faults");
  app.add_option("--on-failure", o.on_failure,
                 "when a rank dies, continue on the others (shrink, which needs `mpirun --with-ft ulfm`) or abort; "
                 "auto shrinks if MPI supports it")
      ->check(CLI::IsMember({"auto", "shrink", "abort"}))
      ->capture_default_str()
      ->group("Faults");
  app.add_option("--timeout", o.timeout,
                 "kill a rank that is stopped, or computes one superstep, for this many seconds; 0 disables the limit")
      ->option_text("SECONDS")
      ->check(real_between(0, 1e9))
      ->capture_default_str()
      ->group("Faults");
  app.add_flag("--dry-run", o.dry_run, "estimate memory and run time without running the job")->group("Run");
  app.add_option("--memory-limit", o.memory,
                 "memory for all ranks of a host: what is available (auto), unlimited (off), or a size such as 500M or "
                 "12G (powers of 1024), for which edges move to disk if necessary; a job that cannot fit is rejected")
      ->option_text("auto|off|BYTES")
      ->capture_default_str()
      ->group("Run");
  app.add_option("--straggler", o.stragglers,
                 "slow a rank down by sleeping: 3:4 makes rank 3 take 4 times as long; may be repeated")
      ->option_text("RANK:FACTOR")
      ->allow_extra_args(false)
      ->group("Run");
  app.add_option("--inject", o.inject,
                 "inject a fault: `rank=R,superstep=S` with optional `,signal=KILL|STOP|TERM|...` and "
                 "`,where=compute|exchange|checkpoint|recovery`, or `rank=R,write=N` to fail the N-th checkpoint "
                 "write; may be repeated")
      ->option_text("SPEC")
      ->group("Faults");
}

void add_all_options(CLI::App& app, PregelOptions& options, std::vector<std::string>& then) {
  add_input_options(app, options);
  add_algorithm_options(app, options);
  add_job_options(app, options, then);
  add_mode_options(app, options.modes);
  add_distribution_options(app, options);
  add_change_options(app, options.changes);
  add_monitor_options(app, options.monitor);
  add_fault_options(app, options);
}

void check_fault_options(const PregelOptions& o) {
  if (o.resume && o.checkpoint_dir.empty()) throw InputError("--resume needs --checkpoint-dir");
  if (o.checkpoint_required && o.checkpoint_dir.empty())
    throw InputError("--checkpoint-required needs --checkpoint-dir");
  if (o.log_messages && !o.saves()) throw InputError("--log-messages needs --checkpoint-dir or --checkpoint-memory");
  const PregelOptions usual;
  if (!o.saves() && (o.checkpoint_every != usual.checkpoint_every || o.keep != usual.keep || o.mtbf != usual.mtbf))
    throw InputError("--checkpoint-every, --keep and --mtbf need --checkpoint-dir");
  if (o.saves() && (o.repeat > 1 || !o.sources_file.empty()))
    throw InputError("checkpoints are of one run; leave --repeat and --sources out");
  if (o.saves() && !o.others.empty()) throw InputError("checkpoints are of one run; leave --then out");
  if (o.on_failure == "shrink" && !core::survives_failures())
    throw InputError(
        "--on-failure shrink: this MPI ends a job whose rank has died; it takes Open MPI 5 and `mpirun "
        "--with-ft ulfm`, or supervise, which starts the job again");
}

/// A table with a row a vertex has no place for edges.
void check_joined(const PregelOptions& o) {
  if (o.joined.empty()) return;
  for (const AlgorithmChoice* choice : o.choices()) {
    if (pregel::find_algorithm(choice->algorithm).result == pregel::ResultKind::edges)
      throw InputError(
          fmt::format("--joined has a row a vertex, and {} gives edges; run it by itself", choice->algorithm));
  }
}

void check_distribution(const PregelOptions& o) {
  const pregel::PartitionKind kind = partition_kind_of(o);
  if (kind == pregel::PartitionKind::file && graph_source_of(o, o.graph, o.generate).renumber)
    throw InputError("--partition " + o.partition + ": its ids would not be those of the renumbered graph");
  if (o.memory != "auto" && o.memory != "off" && (o.log_messages || pregel::Partitioner::is_listed(kind)))
    throw InputError(fmt::format("--memory-limit cannot be kept with {}",
                                 o.log_messages ? "--log-messages" : "--partition " + o.partition));
}

void check_partition_stats(const PregelOptions& o) {
  if (pregel::is_prepared_graph(o.graph))
    throw InputError("partition-stats compares times to build: give the edges, not a prepared graph");
  const bool writes =
      !(o.output + o.joined + o.trace + o.trace_vertices + o.timeline + o.save_graph + o.old_ids).empty();
  const bool shows = o.top != 0 || o.summary || !o.target.empty() || o.monitor.port || o.dry_run;
  if (writes || shows || o.saves() || o.memory != "auto" || !o.others.empty())
    throw InputError(
        "partition-stats times one algorithm and writes --metrics only: leave out other outputs, --then, "
        "--dry-run, --memory-limit and checkpoints");
}

void check_files(const PregelOptions& o) {
  std::vector<NamedFile> targets{{"--output", &o.output},
                                 {"--old-ids", &o.old_ids},
                                 {"--metrics", &o.metrics},
                                 {"--timeline", &o.timeline},
                                 {"--joined", &o.joined},
                                 {"--trace", &o.trace},
                                 {"--trace-vertices", &o.trace_vertices}};
  const std::string beside_graph = vertex_file_beside(o.graph), properties = properties_beside(o.graph);
  const std::string partition_file = partition_kind_of(o) == pregel::PartitionKind::file ? o.partition : "";
  if (!partition_file.empty() && !core::path_exists(partition_file)) {
    throw InputError(
        fmt::format("--partition {}: neither a file nor one of {}", o.partition, fmt::join(partition_names(), ", ")));
  }
  std::vector<NamedFile> inputs{{"--graph", &o.graph},
                                {"the vertices of --graph", &beside_graph},
                                {"the properties of --graph", &properties},
                                {"--vertices", &o.vertices},
                                {"--partition", &partition_file},
                                {"--delta", &o.changes.delta},
                                {"--from", &o.changes.from},
                                {"--values", &o.values_file},
                                {"--sources", &o.sources_file}};
  for (const AlgorithmChoice& other : o.others) {
    targets.insert(targets.end(), {{"--output of a --then", &other.output},
                                   {"--trace of a --then", &other.trace},
                                   {"--trace-vertices of a --then", &other.trace_vertices}});
    inputs.insert(inputs.end(),
                  {{"--values of a --then", &other.values_file}, {"--sources of a --then", &other.sources_file}});
  }
  if (!o.save_graph.empty()) {
    core::checkpoint::require_usable_directory(o.save_graph);
    std::error_code error;
    if (pregel::is_prepared_graph(o.graph) &&
        std::filesystem::equivalent(std::filesystem::path(o.graph).parent_path().parent_path(), o.save_graph, error))
      throw InputError("--save-graph " + o.save_graph + ": --graph reads the graph that is there");
  }
  for (const AlgorithmChoice* choice : o.choices())
    if (!choice->output.empty()) require_shared_target(choice->output, "results");
  if (!o.joined.empty()) {
    pregel::require_result_name(o.joined);
    require_shared_target(o.joined, "results");
  }
  check_stream_files(o);
  require_separate_files(inputs, targets);
}

} // namespace

std::optional<PregelOptions> parse_pregel_options(const core::Communicator& comm, int argc, char** argv) {
  PregelOptions options;
  CLI::App app{"Runs a graph algorithm on MPI ranks; synchronous results are identical for any ranks and threads."};
  app.name(program_name());
  app.footer(pregel_help_footer());
  add_config_option(app);
  app.set_version_flag("--version", program_name() + " " + core::build_stamp().at("version").get<std::string>());
  std::vector<std::string> then;
  add_all_options(app, options, then);
  for (const char* name :
       {"--graph", "--vertices", "--generate", "--save-graph", "--joined", "--checkpoint-dir", "--then"})
    app.get_option(name)->check(not_empty());
  for (const char* name : {"--metrics", "--timeline"}) app.get_option(name)->transform(output_name());
  CommandSyntax syntax{
      .usage = pregel_usage("ALGORITHM"),
      .short_help = pregel_help_page,
      .alternatives = {{"--graph", "--generate"}, {"--iterations", "--tolerance"}, {"--source", "--sources"}}};
  std::vector<char*> words(argv, argv + argc);
  std::string stats_flag = fmt::format("--{}", kPartitionStats); // as an option, ranks compare it like all others
  if (argc > 1 && words[1] == kPartitionStats) {
    words[1] = stats_flag.data();
    app.add_flag(stats_flag, options.compares_partitions)->group("");
    app.get_option("algorithm")->required(false);
    options.algorithm = "pagerank";
    syntax.short_help = [](const CLI::App& parser, const std::string&) {
      return pregel_help_page(parser, std::string(kPartitionStats));
    };
  }
  std::optional<std::vector<std::string>> parsed = parse_command_line(comm, app, argc, words.data(), syntax);
  if (!parsed) return std::nullopt;
  if (options.compares_partitions) { // record the command as it is typed
    std::erase(*parsed, stats_flag);
    parsed->emplace(parsed->begin() + 1, kPartitionStats);
  }
  options.command_line = fmt::format("{}", fmt::join(*parsed, " "));
  options.graph = pregel::prepared_graph_in(comm, options.graph);
  if (options.memory != "auto") options.memory_limit = parse_memory_limit(options.memory);
  for (const std::string& text : then) options.others.push_back(parse_then(text, options, app));
  return options;
}

std::vector<OptionHelp> pregel_option_table() {
  PregelOptions options;
  std::vector<std::string> then;
  CLI::App app;
  add_all_options(app, options, then);
  std::vector<OptionHelp> table;
  for (const CLI::Option* option : std::as_const(app).get_options()) {
    if (option->get_lnames().empty()) continue;
    const bool is_flag = option->get_items_expected_max() == 0;
    table.push_back({option->get_lnames().front(), option->get_group(), option->get_description(),
                     is_flag ? "" : option->get_type_name(), option->get_default_str(),
                     option->get_items_expected_max() > 1});
  }
  return table;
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

void check_pregel_options(const PregelOptions& o) {
  static_cast<void>(known_algorithm(o.algorithm)); // an unknown one is said before all else
  check_fault_options(o);
  const bool no_source_needed = o.resume && o.graph.empty() && o.generate.empty();
  if (o.graph.empty() == o.generate.empty() && !no_source_needed)
    throw InputError("give either --graph FILE or --generate SPEC");
  if (o.layout == "segments" && o.combiner == "off")
    throw InputError("--layout segments is for messages that are combined; leave --combiner off out");
  for (const AlgorithmChoice* choice : o.choices()) check_choice(*choice);
  check_mode_options(o);
  check_joined(o);
  check_change_options(o);
  check_distribution(o);
  if (o.compares_partitions) check_partition_stats(o);
  if (!o.generate.empty() && (!o.vertices.empty() || o.describe_file()))
    throw InputError(
        "--vertices, --format, --ids, --columns, --header and --separator describe files; they do not go with "
        "--generate");
  check_graph_file_options(o);
}

constexpr double kSlowest = 1e6; // a microsecond then takes a second, and the clock still counts it

double slowness_of(const PregelOptions& o, int rank, int ranks) {
  double slowness = 1;
  std::set<std::size_t> seen;
  for (const std::string& text : o.stragglers) {
    const auto [straggler, factor] = parse_straggler(text, "RANK");
    const auto refuse = [&text = text](const std::string& reason) {
      throw InputError("--straggler " + text + ": " + reason);
    };
    if (straggler >= static_cast<std::size_t>(ranks))
      refuse(ranks == 1 ? fmt::format("there is no rank {}: the only one is 0", straggler)
                        : fmt::format("there is no rank {}: they are 0 to {}", straggler, ranks - 1));
    if (!seen.insert(straggler).second) refuse(fmt::format("rank {} has a factor already", straggler));
    if (!(factor >= 1 && factor <= kSlowest)) refuse("the factor has to be a number from 1 to 1e6");
    if (straggler == static_cast<std::size_t>(rank)) slowness = factor;
  }
  return slowness;
}

void check_pregel_files(const core::Communicator& comm, const PregelOptions& options) {
  core::agree(comm, [&] {
    if (comm.rank() == 0) check_files(options);
  });
  if (!options.save_graph.empty()) core::require_shared_directory(comm, options.save_graph);
}

} // namespace drivers
