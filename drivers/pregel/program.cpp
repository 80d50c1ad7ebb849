// pregel: load or generate a graph, run a vertex program on it, write the results.
//
//   mpirun -n 4 pregel pagerank --generate kron:scale=20,degree=16 --iterations 20 --output ranks.txt
//
// Program::attempt() is the whole of it. Where MPI survives failures it is called again, on the ranks that are
// left, until it has come to its end on all of them (pregel/job/job.hpp).
#include <algorithm>
#include <cstddef>
#include <cstdio>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "calibration.hpp"
#include "command_line.hpp"
#include "common/job_inputs.hpp"
#include "common/spares_option.hpp"
#include "core/detail/clock.hpp"
#include "core/files/file_system.hpp"
#include "core/mpi/agreement.hpp"
#include "core/run/log.hpp"
#include "core/run/runtime.hpp"
#include "core/threads/binding.hpp"
#include "core/threads/memory.hpp"
#include "graph/algorithm_list.hpp"
#include "graph/forecast.hpp"
#include "graph/partition_stats.hpp"
#include "graph_options/default_threads.hpp"
#include "graph_options/job_options.hpp"
#include "inspect.hpp"
#include "model_async.hpp"
#include "monitor/live_view.hpp"
#include "pregel/detail/io/stored/prepared_graph.hpp"
#include "pregel/detail/run_command_line.hpp"
#include "pregel/results/results.hpp"
#include "pregel_command.hpp"
#include "start_up.hpp"

namespace {

using core::InputError;
using drivers::GraphUser;
using drivers::LoadedGraphs;
using drivers::PregelOptions;
using pregel::LoadedGraph;

/// The algorithms of the command line, on the graphs that they need.
class Program final : public drivers::AlgorithmList {
 public:
  Program(core::Session& session, const PregelOptions& options)
      : AlgorithmList(session, options, drivers::job_options_of(options, session)) {}

  /// Prints what the job would take, without running it. Collective.
  void print_forecast() {
    if (o_.graph.empty() && o_.generate.empty())
      throw InputError("--dry-run looks at a graph: give --graph or --generate");
    const std::vector<GraphUser> users = drivers::graph_users(o_, drivers::GraphForm::compact_if_possible);
    std::vector<GraphUser> graphs = users;
    if (!o_.save_graph.empty()) graphs.push_back(saved_graph());
    drivers::choose_temp_dir(world(), o_);
    const drivers::Forecast forecast = drivers::forecast(world(), {o_, graphs, job_.placement()}, &job_.team());
    for (const std::string& line : lines_of(forecast)) say(line);
    const drivers::JobTime time =
        drivers::measure_job_time(world(), job_.team(), o_, users, forecast.best_size(), forecast.directed);
    for (const std::string& line : lines_of(time)) say(line);
  }

 private:
  void say(const std::string& line) const override {
    if (world().rank() != 0 || o_.quiet) return;
    const core::StatusPause pause;
    fmt::print("{}\n", core::printable(line));
    std::fflush(stdout);
  }

  void warn(const std::string& line) override {
    if (world().rank() == 0) core::log_warning("warning: " + line);
  }
  LoadedGraph graph_to_write() override {
    pregel::GraphSource source = drivers::graph_source_of(with_declared_weights(), o_.graph, o_.generate);
    source.file.was_reported = true;
    return pregel::load_graph(world(), source, {.weights = true, .push = false, .out_edges = true},
                              {pregel::PartitionKind::range}, job_.team());
  }

  [[nodiscard]] pregel::GraphOrigin graph_origin() const override {
    return drivers::graph_origin_of(with_declared_weights(), o_.graph);
  }
  /// A file of the graph keeps them, whichever algorithms run. Local.
  [[nodiscard]] drivers::GraphFileOptions with_declared_weights() const {
    drivers::GraphFileOptions input = static_cast<const drivers::GraphFileOptions&>(o_);
    input.weight_need = std::max(input.weight_need, pregel::detail::WeightNeed::declared);
    return input;
  }

  /// Everything from the graph to the files. Collective.
  void attempt() override {
    if (o_.compares_partitions) return compare_partitions();
    core::configure_logging(world().rank(), o_.quiet ? core::LogLevel::quiet : core::LogLevel::normal);
    while_loading([this] { obtain_graphs(); });
    for (std::size_t i = 0; i < steps_.size(); ++i) prepare_step(i, graph_of(i)); // refuses before anything runs
    write_old_ids();
    joined_ = {};
    for (std::size_t i = 0; i < steps_.size(); ++i) {
      join(i, run_step(i, graph_of(i)));
      release_graphs_after(i);
    }
    (void)write_reports(false);
  }

  /// pregel partition-stats. Collective.
  void compare_partitions() {
    const auto load = [&](const pregel::Placement& placement) {
      loaded_ = {};
      while_loading([&] {
        limit_memory({});
        loaded_ = load_graphs(world(), o_, drivers::graph_users(o_), placement, job_.team());
      });
    };
    const std::vector<pregel::Placement> placements = drivers::placements_to_compare(job_.placement());
    load(placements.front()); // not timed: a job's first build also pays for MPI's buffers and for new memory
    std::vector<std::vector<drivers::PartitionStats>> rounds(placements.size());
    for (int round = 0; round < o_.repeat; ++round) { // in turns, so that a slow minute of the machine meets all
      for (std::size_t p = 0; p < placements.size(); ++p) {
        load(placements[p]);
        prepare_step(0, graph_of(0));
        rounds[p].push_back(drivers::stats_of(loaded_, run_all(steps_[0], graph_of(0), 1)));
        rounds[p].back().partition = pregel::partition_name(placements[p].kind); // blocks may have become hash
      }
    }
    std::vector<drivers::PartitionStats> rows(rounds.size());
    std::ranges::transform(rounds, rows.begin(), drivers::medians_of);
    for (const std::string& line : drivers::table_of(rows, o_.algorithm)) say(line);
    drivers::write_partition_stats(world(), rows, o_.metrics);
  }

  void obtain_graphs() {
    LoadedGraphs before = std::exchange(loaded_, {});
    if (o_.spares == 0) before = {};
    std::string saved;
    std::vector<GraphUser> users = drivers::graph_users(o_, drivers::GraphForm::compact_if_possible);
    if (o_.changes.any()) users.front().needs = pregel::kNeedsOfFollowing;
    const bool saves_graph = !o_.save_graph.empty() && !o_.changes.any() &&
                             !core::all_reduce_value(world(), graph_is_saved_, core::Reduce::max);
    if (saves_graph) users.push_back(saved_graph());
    const pregel::Placement placement = job_.placement();
    const bool has_source = !o_.graph.empty() || !o_.generate.empty();
    // A graph that is in memory fits, and would count against the room for itself.
    const bool has_fitted = o_.spares != 0 && !o_.is_memory_limited() &&
                            core::all_reduce_value(world(), before.graphs.empty() ? 0 : 1, core::Reduce::max) != 0;
    limit_memory(has_source && !has_fitted ? std::optional(drivers::JobToForecast{o_, users, placement})
                                           : std::nullopt);
    const pregel::GraphSource source = drivers::graph_source_of(o_, o_.graph, o_.generate);
    if (std::optional<LoadedGraphs> stored =
            stored_graphs(job_, std::span(users).first(steps_.size()), source, std::move(before))) {
      loaded_ = std::move(*stored);
      saved = write_files_of_input(saves_graph, has_source);
    } else {
      if (!has_source)
        throw InputError("there is no graph in " + o_.checkpoint_dir + " to resume with: give --graph or --generate");
      loaded_ = load_graphs(world(), o_, users, placement, job_.team(), edge_rows_);
      if (saves_graph) saved = save_graph(loaded_);
    }
    facts_.load_seconds = loaded_.graphs.front().seconds;
    facts_.read_seconds = loaded_.read_seconds;
    if (!loaded_.notes.plan.choices.empty()) facts_.notes = loaded_.notes; // a stored graph has none
    facts_.graph = loaded_.graphs.front().description;
    std::vector<std::vector<std::size_t>> steps_of(loaded_.graphs.size());
    for (std::size_t i = 0; i < steps_.size(); ++i) steps_of[loaded_.graph_of[i]].push_back(i);
    for (std::size_t g = 0; g < steps_of.size(); ++g) job_.keep_graph(loaded_.graphs[g], steps_of[g]);
    tell_of_graphs();
    if (!saved.empty()) say(saved);
  }

  /// --save-graph as a user of graphs. Local.
  [[nodiscard]] GraphUser saved_graph() const {
    GraphUser user{nullptr, pregel::needs_of_prepared_graphs()};
    if (o_.layout == "rows") user.needs.dense = false;
    return user;
  }

  /// The last of the graphs' users is --save-graph. Returns a line for the screen. Collective.
  [[nodiscard]] std::string save_graph(LoadedGraphs& loaded) {
    const std::size_t saved = loaded.graph_of.back();
    loaded.graph_of.pop_back();
    core::begin_status("writing " + o_.save_graph);
    const core::Stopwatch watch;
    const std::uint64_t bytes = pregel::save_prepared_graph(loaded.graphs[saved], o_.save_graph);
    graph_is_saved_ = 1;
    if (std::ranges::find(loaded.graph_of, saved) == loaded.graph_of.end()) loaded.graphs.pop_back();
    return fmt::format("{}: graph saved, {}, {:.3f} s", o_.save_graph, core::bytes_text(bytes), watch.seconds());
  }

  /// A stored graph lacks what --save-graph and --old-ids write, so the input is read for them. Returns a line for the
  /// screen, if any. Collective.
  [[nodiscard]] std::string write_files_of_input(bool saves_graph, bool has_source) {
    const bool writes_ids = !o_.old_ids.empty() && !core::all_reduce_value(world(), has_old_ids_, core::Reduce::max);
    if (!saves_graph && !writes_ids) return "";
    const auto on_first_rank = [&](const auto& holds) {
      return core::broadcast_value(world(), core::agree(world(), [&] { return world().rank() == 0 && holds(); }), 0);
    };
    const bool exist = (!saves_graph || pregel::prepared_graph_in(world(), o_.save_graph) != o_.save_graph) &&
                       (!writes_ids || on_first_rank([&] { return core::path_exists(o_.old_ids); }));
    // The first launch has written them before its first superstep, and an earlier release by its own reading.
    const bool is_relaunch = on_first_rank([] { return !monitor::story_of_restarts().empty(); });
    if (exist && (!has_source || is_relaunch || o_.has_old_defaults)) return "";
    if (!has_source)
      throw InputError(fmt::format("{} is written from the input, not from {}: give --graph or --generate",
                                   saves_graph ? "--save-graph" : "--old-ids", o_.checkpoint_dir));
    LoadedGraphs input;
    try {
      input = load_graphs(world(), o_, {saved_graph()}, job_.placement(), job_.team());
    } catch (const InputError&) { // a job may be resumed after its input is gone
      if (!exist) throw;
      return "";
    }
    loaded_.old_ids = std::move(input.old_ids);
    return saves_graph ? save_graph(input) : "";
  }

  void tell_of_graphs() const {
    const LoadedGraph& g = loaded_.graphs.front();
    say(fmt::format("{}: {} vertices, {} edges, {}, loaded in {:.3f} s on {} rank{} x {} thread{}", g.description,
                    g.graph.vertex_count, g.graph.edge_count, g.graph.directed ? "directed" : "undirected", g.seconds,
                    world().size(), world().size() == 1 ? "" : "s", o_.threads, o_.threads == 1 ? "" : "s"));
    for (const std::string& line : drivers::tell_of_input(loaded_.notes)) say(line);
    say(core::describe(facts_.bindings, o_.threads));
    if (!o_.advice_on_cores.empty()) say(o_.advice_on_cores);
    const pregel::Partitioner& owners = g.graph.partitioner;
    const auto ranks = static_cast<std::uint64_t>(world().size());
    if (owners.kind() == pregel::PartitionKind::blocks)
      say(fmt::format("partition: blocks of {} ids, as vertices with close ids tend to be neighbours",
                      std::uint64_t{1} << owners.block_bits()));
    else if (o_.partition.empty() && owners.kind() == pregel::PartitionKind::range)
      say("partition: a range of ids for each rank");
    else if (o_.partition.empty() && ranks > 1 && g.graph.vertex_count >= 1024 * ranks) // else there was no choice
      say(fmt::format("partition: {}", pregel::partition_name(owners.kind())));
    if (const std::uint64_t hubs = g.graph.cut.hub_count; hubs != 0)
      say(fmt::format("vertex cut: {} hub{} split across ranks", hubs, hubs == 1 ? " is" : "s are"));
    if (loaded_.graphs.size() == 1) return;
    std::vector<std::string> users(loaded_.graphs.size());
    for (std::size_t i = 0; i < steps_.size(); ++i) {
      std::string& names = users[loaded_.graph_of[i]];
      names += (names.empty() ? "" : " ") + steps_[i].choice.algorithm;
    }
    say(fmt::format("{} graphs in memory: {}", users.size(), fmt::join(users, " | ")));
  }

  void write_old_ids() {
    if (o_.old_ids.empty() || loaded_.old_ids.columns.empty()) return;
    pregel::write_results(world(), loaded_.old_ids, nullptr, o_.old_ids);
    loaded_.old_ids = {};
    has_old_ids_ = 1;
  }

  /// Frees the graphs that no step after `i` runs on. Local.
  void release_graphs_after(std::size_t i) {
    for (std::size_t g = 0; g < loaded_.graphs.size(); ++g) {
      const auto later = loaded_.graph_of.begin() + static_cast<std::ptrdiff_t>(i) + 1;
      if (std::find(later, loaded_.graph_of.end(), g) == loaded_.graph_of.end()) loaded_.graphs[g] = {};
    }
  }

  /// For --joined; the last result completes the table. Collective.
  void join(std::size_t i, const pregel::ResultTable& result) {
    if (o_.joined.empty()) return;
    core::agree(world(), [&] { joined_.add(steps_[i].choice.algorithm, result); });
    if (i + 1 != steps_.size()) return;
    write(joined_.table(), pregel::ResultKind::values, o_.joined, graph_of(i));
    joined_ = {};
  }

  [[nodiscard]] const LoadedGraph& graph_of(std::size_t step) const { return loaded_.graphs[loaded_.graph_of[step]]; }

  LoadedGraphs loaded_;
  int graph_is_saved_ = 0;        // 1 once --save-graph is done: not again after a recovery
  int has_old_ids_ = 0;           // likewise for --old-ids
  drivers::JoinedResults joined_; // with --joined
};

/// Nothing if --help or --version was answered. `ranks` were launched, and `living` has those that are left. Collective.
std::optional<PregelOptions> checked_options(const core::Communicator& living, int ranks, int argc, char** argv) {
  std::optional<PregelOptions> options = drivers::parse_pregel_options(living, argc, argv);
  if (!options) return options;
  if (options->inspects) {
    drivers::check_inspection(*options);
    return options;
  }
  std::vector<pregel::OptionWarning> warnings = drivers::check_pregel_options(*options);
  drivers::check_spares(options->spares, ranks, options->on_failure);
  if (options->spares != 0 && options->dry_run)
    throw InputError("--dry-run takes no --spares: start it on the ranks that would work");
  drivers::check_pregel_files(living, *options);
  std::ranges::move(drivers::option_warnings(*options, ranks), std::back_inserter(warnings));
  for (const auto& [reason, consequence] : warnings)
    if (living.rank() == 0) core::log_warning(fmt::format("warning: {} ({})", reason, consequence));
  if (!options->given_threads) {
    drivers::DefaultThreads chosen = drivers::default_threads(living, *options);
    options->threads = chosen.threads;
    options->advice_on_cores = std::move(chosen.advice);
  }
  return options;
}

core::ExitCode run(core::Session& session, int argc, char** argv) {
  const core::Communicator& world = session.world();
  if (argc > 1 && argv[1] == drivers::kModelAsync && drivers::own_description().empty()) {
    drivers::run_model_async(world, argc - 1, argv + 1);
    return core::ExitCode::success;
  }
  std::optional<PregelOptions> options;
  const core::detail::InputScope inputs;
  session.start_up([&](const core::Communicator& living) {
    options = checked_options(living, world.size(), argc, argv);
    if (options && !options->inspects) drivers::record_inputs(living, drivers::inputs_of(*options));
  });
  if (!options) return core::ExitCode::success;
  drivers::take_standard_input(world, options->graph);
  if (options->inspects) {
    drivers::inspect(world, *options);
    return core::ExitCode::success;
  }
  Program algorithms(session, *options);
  if (options->dry_run)
    algorithms.print_forecast();
  else
    algorithms.run();
  const std::string& unfinished = algorithms.unfinished();
  if (unfinished.empty()) return core::ExitCode::success;
  if (session.world().rank() == 0) core::log_error(drivers::program_name() + ": " + unfinished);
  return drivers::kUnfinished;
}

} // namespace

int pregel::run_command_line(int argc, char** argv, std::vector<Algorithm> own) {
  drivers::apply_timeout_to_start_up(argc, argv);
  return core::run_session(drivers::program_name().c_str(), argc, argv,
                           [&own](core::Session& session, int count, char** words) {
                             own.insert(own.begin(), ising_algorithm());
                             add_algorithms(std::move(own));
                             return run(session, count, words);
                           });
}

int pregel::run_own_command_line(int argc, char** argv, const std::string& description, std::vector<Algorithm> own) {
  drivers::apply_timeout_to_start_up(argc, argv);
  return core::run_session(drivers::program_name().c_str(), argc, argv,
                           [&](core::Session& session, int count, char** words) {
                             drivers::own_description() = description;
                             replace_algorithms(std::move(own));
                             return run(session, count, words);
                           });
}
