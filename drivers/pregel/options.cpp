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

#include "command_line.hpp"
#include "core/checkpoint/store.hpp"
#include "core/error.hpp"
#include "core/files/atomic_file.hpp"
#include "core/files/file_system.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/fault_tolerance.hpp"
#include "core/run/metrics.hpp"
#include "job_options.hpp"
#include "model_async.hpp"
#include "pregel/checkpoint/prepared_graph.hpp"
#include "pregel/results/results.hpp"

namespace drivers {
namespace {

using core::InputError;

constexpr std::string_view kPartitionStats = "partition-stats";

std::string list_algorithms() {
  std::string text = "Algorithms:\n";
  for (const pregel::Algorithm& a : pregel::algorithms()) {
    text += fmt::format("  {:<10} {}", a.name, a.summary);
    if (!a.options.empty()) text += fmt::format(" (--{})", fmt::join(a.options, ", --"));
    text += '\n';
  }
  return text;
}

void add_input_options(CLI::App& app, PregelOptions& o) {
  app.add_option(
         "--graph", o.graph,
         "graph file: an edge list (u v [weight] a line), Graphalytics .e, Matrix Market, METIS, DIMACS .gr, "
         "adjacency lists, CSV; text also compressed (.gz, .zst, .xz, .bz2); a directory that --save-graph made; - is "
         "standard input")
      ->group("Input");
  app.add_option("--generate", o.generate,
                 "generate instead: kron:scale=20,degree=16,seed=1 | er:n=,edges= | grid:rows=,cols= | "
                 "chain:n= | star:n= | tree:n= | smallworld:n=,k=,p= (and weights=int|real)")
      ->group("Input");
  app.add_option("--save-graph", o.save_graph,
                 "keep the graph in this directory, as the ranks have it: --graph DIRECTORY then loads it without "
                 "reading or sorting edges")
      ->group("Input");
  app.add_option("--vertices", o.vertices, "Graphalytics .v file (default: beside the .e file)")->group("Input");
  add_graph_file_options(app, o);
  app.add_option("--layout", o.layout,
                 "how a rank keeps its arcs for algorithms that combine messages: rows, or segments, "
                 "which spare the cache; auto decides by the graph")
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
  app.add_option(
         "--partition", o.partition,
         fmt::format("who owns a vertex: {}, or a file with `vertex part` or METIS' `part` a line (default: hash, or "
                     "what a prepared graph has)",
                     fmt::join(kinds, ", ")))
      ->type_name(fmt::format("{{{}}} or FILE", fmt::join(kinds, ",")))
      ->check(not_empty())
      ->group("Distribution");
  app.add_option(
         "--hub-threshold", o.hub_threshold,
         "vertices with more than N arcs in are cut over the ranks (pagerank, ppr, hits); auto: those that would "
         "overload one")
      ->check(whole_number(1) | CLI::IsMember({"auto", "off"}))
      ->capture_default_str()
      ->group("Distribution");
  const auto add_use = [&](const char* name, std::string& value, const std::string& what) {
    app.add_option(name, value, what + "; auto: between hosts with slow links")
        ->check(CLI::IsMember({"auto", "on", "off"}))
        ->capture_default_str()
        ->group("Distribution");
  };
  add_use("--compress-exchange", o.compress_exchange, "send differences to the last messages, without loss");
  add_use("--overlap-exchange", o.overlap_exchange, "send some messages while other vertices compute");
  add_use("--relay-exchange", o.relay_exchange, "send a message once to each host, not to each rank");
}

void add_job_options(CLI::App& app, PregelOptions& o, std::vector<std::string>& then) {
  app.add_option("--threads", o.threads, "threads of each rank")
      ->envname("SLURM_CPUS_PER_TASK")
      ->check(CLI::Range(1, 1024))
      ->capture_default_str()
      ->group("Run");
  app.add_option("--then", then,
                 "\"ALGORITHM options\": another algorithm on the same loaded graph, after this one; may be repeated")
      ->allow_extra_args(false)
      ->group("Run");
  app.add_option("--joined", o.joined,
                 "the results of all algorithms (--then) in one table, a row a vertex; named as for --output")
      ->group("Output");
  app.add_option("--metrics", o.metrics, "what the run did, as JSON")->group("Output");
  app.add_option("--timeline", o.timeline, "when each rank and thread did what: a trace for ui.perfetto.dev, JSON")
      ->group("Output");
  auto* progress =
      app.add_flag("--progress", o.progress, "progress line even if standard error is no terminal")->group("Output");
  app.add_flag("--quiet", o.quiet, "print errors only")->excludes(progress)->group("Output");
}

void add_fault_options(CLI::App& app, PregelOptions& o) {
  app.add_option("--checkpoint-dir", o.checkpoint_dir, "directory for checkpoints; made if it does not exist")
      ->group("Faults");
  app.add_option("--checkpoint-every", o.checkpoint_every,
                 "N supersteps, or auto: as often as pays, from measured costs and --mtbf")
      ->check(whole_number(1) | CLI::IsMember({"auto"}))
      ->capture_default_str()
      ->group("Faults");
  app.add_option("--mtbf", o.mtbf, "seconds between two failures of the job, for auto")
      ->check(real_between(1e-3, std::numeric_limits<double>::max()))
      ->capture_default_str()
      ->group("Faults");
  app.add_option("--keep", o.keep, "how many checkpoints to keep")
      ->check(CLI::Range(1, 1000000))
      ->capture_default_str()
      ->group("Faults");
  app.add_flag("--checkpoint-required", o.checkpoint_required,
               "end the job when a checkpoint cannot be written (else: a warning)")
      ->group("Faults");
  app.add_flag("--checkpoint-memory", o.checkpoint_memory,
               "also keep each rank's state in the memory of a rank on another node (needs MPI with ULFM)")
      ->group("Faults");
  auto* log =
      app.add_flag("--log-messages", o.log_messages,
                   "log what each rank sends between checkpoints: after a failure only lost vertices compute again")
          ->group("Faults");
  app.add_option(
         "--log-dir", o.log_dir,
         "directory for this job's logs alone, best on each host's own disk (default: memory where the job survives in "
         "place, else --checkpoint-dir)")
      ->check(not_empty())
      ->needs(log)
      ->group("Faults");
  app.add_flag("--resume", o.resume,
               "go on from the newest whole checkpoint in --checkpoint-dir, on any number of ranks; from the start if "
               "there is none. --graph may be left out")
      ->group("Faults");
  app.add_option(
         "--on-failure", o.on_failure,
         "a rank dies: shrink (the others go on; needs `mpirun --with-ft ulfm`), abort, or auto: shrink if it can")
      ->check(CLI::IsMember({"auto", "shrink", "abort"}))
      ->capture_default_str()
      ->group("Faults");
  app.add_option("--timeout", o.timeout,
                 "kill a rank that was silent for so many seconds: stopped, or computing one superstep (0: never)")
      ->check(real_between(0, 1e9))
      ->capture_default_str()
      ->group("Faults");
  app.add_flag("--dry-run", o.dry_run, "tell the memory and time that the job would take, without running it")
      ->group("Run");
  app.add_option(
         "--memory-limit", o.memory,
         "what the ranks of a machine may take together: auto (what is available), off, or bytes as 500M or 12G, "
         "for which edges go to disk if they must; a job that cannot fit is refused")
      ->capture_default_str()
      ->group("Run");
  app.add_option("--straggler", o.stragglers,
                 "RANK:FACTOR: this rank computes so many times as long, by sleeping; may be repeated")
      ->allow_extra_args(false)
      ->group("Run");
  app.add_option(
         "--inject", o.inject,
         "for drills: rank=R,superstep=S[,signal=KILL|STOP|TERM...][,where=compute|exchange|checkpoint|recovery], "
         "or rank=R,write=N: its N-th write of a checkpoint fails; may be repeated")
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
  CLI::App app{
      "Runs a vertex program on a graph, with MPI ranks and threads; the result has the same bits for any number of "
      "both."};
  app.name(program_name());
  app.footer(
      fmt::format("{} {} [ALGORITHM] OPTIONS compares all partitions of a graph by running the algorithm (pagerank).\n"
                  "{} {} [--help] prints the textbook's table of synchronous against asynchronous PageRank.\n\n{}",
                  program_name(), kPartitionStats, program_name(), kModelAsync, list_algorithms()));
  app.set_version_flag("--version", program_name() + " " + core::build_stamp().at("version").get<std::string>());
  std::vector<std::string> then;
  add_all_options(app, options, then);
  for (const char* name :
       {"--graph", "--vertices", "--generate", "--save-graph", "--joined", "--checkpoint-dir", "--then"})
    app.get_option(name)->check(not_empty());
  for (const char* name : {"--metrics", "--timeline"}) app.get_option(name)->transform(output_name());
  std::vector<char*> words(argv, argv + argc);
  std::string stats_flag = fmt::format("--{}", kPartitionStats); // as an option, ranks compare it like all others
  if (argc > 1 && words[1] == kPartitionStats) {
    words[1] = stats_flag.data();
    app.add_flag(stats_flag, options.compares_partitions)->group("");
    app.get_option("algorithm")->required(false);
    options.algorithm = "pagerank";
  }
  if (answers_itself(comm, app, argc, words.data())) return std::nullopt;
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
