// pregel: load or generate a graph, run a vertex program on it, write the results.
//
//   mpirun -n 4 pregel pagerank --generate kron:scale=20,degree=16 --iterations 20 --output ranks.txt
//
// AlgorithmList::attempt() is the whole of it. Where MPI survives failures it is called again, on the ranks that are
// left, until it has come to its end on all of them (pregel/job/job.hpp).
#include "pregel/program.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "calibration.hpp"
#include "changes.hpp"
#include "command_line.hpp"
#include "core/clock.hpp"
#include "core/files/file_system.hpp"
#include "core/mpi/agreement.hpp"
#include "core/run/log.hpp"
#include "core/run/runtime.hpp"
#include "core/threads/binding.hpp"
#include "core/threads/disk_memory.hpp"
#include "core/threads/memory.hpp"
#include "forecast.hpp"
#include "identity.hpp"
#include "input.hpp"
#include "job_options.hpp"
#include "live_view.hpp"
#include "model_async.hpp"
#include "option_warnings.hpp"
#include "options.hpp"
#include "partition_stats.hpp"
#include "pregel/algorithms/algorithm.hpp"
#include "pregel/checkpoint/prepared_graph.hpp"
#include "pregel/job/job.hpp"
#include "pregel/results/results.hpp"
#include "report.hpp"
#include "status.hpp"
#include "timeline.hpp"

namespace {

using core::InputError;
using drivers::AlgorithmChoice;
using drivers::GraphUser;
using drivers::LoadedGraphs;
using drivers::Outcome;
using drivers::PregelOptions;
using drivers::Source;
using pregel::LoadedGraph;

/// An algorithm of the list.
struct Step {
  const AlgorithmChoice& choice;
  const pregel::Algorithm& algorithm;
  pregel::AlgorithmOptions options;
  std::vector<Source> sources;
  std::vector<Source> target; // one, or none
};

/// The algorithms of the command line, on the graphs that they need.
class AlgorithmList {
 public:
  AlgorithmList(core::Session& session, const PregelOptions& options, std::string command_line)
      : o_(options),
        command_line_(std::move(command_line)),
        timeline_(options, session.first_rank(), session.world().size()),
        view_(options.monitor.port
                  ? std::make_unique<drivers::PregelView>(options, session.first_rank(), session.world().size())
                  : nullptr),
        status_(options),
        job_(session, observed(drivers::job_options_of(options, session))) {
    timeline_.watch(job_.team());
    for (const AlgorithmChoice* choice : options.choices())
      steps_.push_back(
          {*choice, pregel::find_algorithm(choice->algorithm), drivers::algorithm_options_of(*choice), {}, {}});
  }

  /// Prints what the job would take, without running it. Collective.
  void print_forecast() {
    if (o_.graph.empty() && o_.generate.empty())
      throw InputError("--dry-run looks at a graph: give --graph or --generate");
    const std::vector<GraphUser> users = drivers::graph_users(o_);
    std::vector<GraphUser> graphs = users;
    if (!o_.save_graph.empty()) graphs.push_back(saved_graph());
    const drivers::Forecast forecast = drivers::forecast(world(), o_, graphs, job_.placement());
    for (const std::string& line : lines_of(forecast)) say(line);
    const drivers::JobTime time =
        drivers::measure_job_time(world(), job_.team(), o_, users, forecast.size, forecast.directed);
    for (const std::string& line : lines_of(time)) say(line);
  }

  /// Runs until all living ranks are done. Collective.
  void run() {
    if (view_) view_->serve(world(), o_.quiet);
    job_.run([this] { o_.compares_partitions ? compare_partitions() : attempt(); }, [this] { prepare(); });
    if (view_) view_->end("finished");
  }

  /// What the job has not brought to its end, as a line; empty if all is done. The same on every rank.
  [[nodiscard]] std::string unfinished() const { return fmt::format("{}", fmt::join(unfinished_, "; ")); }

 private:
  [[nodiscard]] const core::Communicator& world() const noexcept { return job_.world(); }
  void say(const std::string& line) const {
    if (world().rank() != 0 || o_.quiet) return;
    const core::StatusPause pause;
    fmt::print("{}\n", line);
    std::fflush(stdout);
  }

  [[nodiscard]] pregel::JobOptions observed(pregel::JobOptions options) {
    options.observers.push_back(&timeline_);
    if (view_) options.observers.push_back(view_.get());
    return options;
  }

  /// What is done once, and again if a rank died before all had done it. Collective.
  void prepare() {
    for (Step& step : steps_) {
      step.sources = read_sources(world(), o_, step.choice);
      step.target = read_target(o_, step.choice);
    }
    timeline_.start(world());
  }

  /// Everything from the graph to the files. Collective.
  void attempt() {
    core::configure_logging(world().rank(), o_.quiet ? core::LogLevel::quiet : core::LogLevel::normal);
    status_.speak_on(world());
    status_.loading();
    if (view_) view_->enter_phase(job_.attempts() > 0 ? "recovering" : "loading the graph");
    timeline_.in_phase(core::Timeline::Kind::load, [this] { obtain_graphs(); });
    for (std::size_t i = 0; i < steps_.size(); ++i) prepare_step(i); // what cannot run is refused before anything runs
    write_old_ids();
    std::vector<nlohmann::json> entries;
    unfinished_.clear();
    joined_ = {};
    for (std::size_t i = 0; i < steps_.size(); ++i) {
      entries.push_back(run_step(i));
      release_graphs_after(i);
    }
    drivers::write_metrics(world(), o_, facts(), entries);
    timeline_.write(world());
  }

  /// pregel partition-stats. Collective.
  void compare_partitions() {
    status_.speak_on(world());
    const auto load = [&](const pregel::Placement& placement) {
      status_.loading();
      loaded_ = {};
      loaded_ = load_graphs(world(), o_, drivers::graph_users(o_), placement, job_.team());
    };
    const std::vector<pregel::Placement> placements = drivers::placements_to_compare(job_.placement());
    load(placements.front()); // not timed: a job's first build also pays for MPI's buffers and for new memory
    std::vector<std::vector<drivers::PartitionStats>> rounds(placements.size());
    for (int round = 0; round < o_.repeat; ++round) { // in turns, so that a slow minute of the machine meets all
      for (std::size_t p = 0; p < placements.size(); ++p) {
        load(placements[p]);
        prepare_step(0);
        rounds[p].push_back(drivers::stats_of(loaded_, run_all(steps_[0], graph_of(0), 1)));
      }
    }
    std::vector<drivers::PartitionStats> rows(rounds.size());
    std::ranges::transform(rounds, rows.begin(), drivers::medians_of);
    for (const std::string& line : drivers::table_of(rows, o_.algorithm)) say(line);
    drivers::write_partition_stats(world(), rows, o_.metrics);
  }

  void obtain_graphs() {
    loaded_ = {};
    std::string saved;
    std::vector<GraphUser> users = drivers::graph_users(o_);
    if (o_.changes.any()) users.front().needs = pregel::kNeedsOfFollowing;
    const bool saves_graph = !o_.save_graph.empty() && !o_.changes.any() &&
                             !core::all_reduce_value(world(), graph_is_saved_, core::Reduce::min);
    if (saves_graph) users.push_back(saved_graph());
    const pregel::Placement placement = job_.placement();
    const bool has_source = !o_.graph.empty() || !o_.generate.empty();
    const std::optional<std::uint64_t> resident =
        has_source ? drivers::plan_memory(world(), o_, users, placement) : std::optional<std::uint64_t>();
    std::optional<core::AllocateOnDisk> on_disk; // until the graph is there and saved
    if (resident) {
      const std::string directory = core::large_files_directory();
      core::agree(world(), [&] { core::limit_resident_memory(*resident, directory); });
      on_disk.emplace();
      say(fmt::format("edges are on disk, in {}: a rank may take {} of memory", directory,
                      core::bytes_text(*resident)));
    }
    const pregel::GraphSource source = drivers::graph_source_of(o_, o_.graph, o_.generate);
    if (std::optional<LoadedGraph> stored = job_.stored_graph(users.front().needs, source)) { // then there is no --then
      loaded_.graphs.push_back(std::move(*stored));
      loaded_.graph_of = {0};
      if (saves_graph && pregel::prepared_graph_in(world(), o_.save_graph) == o_.save_graph && world().rank() == 0)
        core::log_warning("warning: --save-graph is not written, as the graph comes from " + o_.checkpoint_dir);
    } else {
      if (!has_source)
        throw InputError("there is no graph in " + o_.checkpoint_dir + " to resume with: give --graph or --generate");
      loaded_ = load_graphs(world(), o_, users, placement, job_.team());
      if (saves_graph) saved = save_graph();
    }
    const LoadedGraph& first = loaded_.graphs.front();
    load_seconds_ = first.seconds;
    description_ = first.description;
    job_.keep_graph(first);
    bindings_ = core::all_bindings(world()); // anew after a failure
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
  [[nodiscard]] std::string save_graph() {
    const std::size_t saved = loaded_.graph_of.back();
    loaded_.graph_of.pop_back();
    status_.writing(o_.save_graph);
    const core::Stopwatch watch;
    const std::uint64_t bytes = pregel::save_prepared_graph(loaded_.graphs[saved], o_.save_graph);
    graph_is_saved_ = 1;
    if (std::ranges::find(loaded_.graph_of, saved) == loaded_.graph_of.end()) loaded_.graphs.pop_back();
    return fmt::format("{}: graph saved, {}, {:.3f} s", o_.save_graph, core::bytes_text(bytes), watch.seconds());
  }

  void tell_of_graphs() const {
    const LoadedGraph& g = loaded_.graphs.front();
    say(fmt::format("{}: {} vertices, {} edges, {}, loaded in {:.3f} s on {} rank{} x {} thread{}{}", g.description,
                    g.graph.vertex_count, g.graph.edge_count, g.graph.directed ? "directed" : "undirected", g.seconds,
                    world().size(), world().size() == 1 ? "" : "s", o_.threads, o_.threads == 1 ? "" : "s",
                    drivers::tell_guesses(loaded_.guessed)));
    say(core::describe(bindings_, o_.threads));
    if (const std::uint64_t hubs = g.graph.cut.hub_count; hubs != 0)
      say(fmt::format("vertex cut: {} hub{} folded in pieces", hubs, hubs == 1 ? " is" : "s are"));
    if (loaded_.graphs.size() == 1) return;
    std::vector<std::string> users(loaded_.graphs.size());
    for (std::size_t i = 0; i < steps_.size(); ++i) {
      std::string& names = users[loaded_.graph_of[i]];
      names += (names.empty() ? "" : " ") + steps_[i].choice.algorithm;
    }
    say(fmt::format("{} graphs in memory: {}", users.size(), fmt::join(users, " | ")));
  }

  void prepare_step(std::size_t i) {
    Step& step = steps_[i];
    const LoadedGraph& loaded = graph_of(i);
    step.options.names = loaded.names.get();
    if (loaded.names && !step.choice.output.empty())
      pregel::require_names_fit(world(), *loaded.names, step.choice.output);
    resolve_sources(world(), step.choice, loaded, step.sources);
    resolve_sources(world(), step.choice, loaded, step.target);
    if (step.choice.values_file.empty()) return;
    if (step.algorithm.reads_rows) {
      step.options.start_rows =
          pregel::read_value_rows(world(), step.choice.values_file, loaded.names.get(), loaded.graph);
      return;
    }
    step.options.start_values = pregel::read_values(world(), step.choice.values_file, loaded.names.get());
    pregel::require_values_of(world(), step.choice.values_file, loaded.names.get(), loaded.graph,
                              step.options.start_values);
  }

  void write_old_ids() {
    if (o_.old_ids.empty()) return;
    if (!loaded_.old_ids.columns.empty()) {
      pregel::write_results(world(), loaded_.old_ids, nullptr, o_.old_ids);
      loaded_.old_ids = {};
    } else if (core::agree(world(), [&] { return world().rank() == 0 && !core::path_exists(o_.old_ids); })) {
      core::log_warning("warning: --old-ids is not written, as the graph was renumbered before it was stored");
    }
  }

  /// Frees the graphs that no step after `i` runs on. Local.
  void release_graphs_after(std::size_t i) {
    for (std::size_t g = 0; g < loaded_.graphs.size(); ++g) {
      const auto later = loaded_.graph_of.begin() + static_cast<std::ptrdiff_t>(i) + 1;
      if (std::find(later, loaded_.graph_of.end(), g) == loaded_.graph_of.end()) loaded_.graphs[g] = {};
    }
  }

  [[nodiscard]] pregel::RunOptions run_options(const AlgorithmChoice& choice) {
    pregel::RunOptions run = drivers::run_options_of(choice, job_);
    run.progress = !o_.quiet || view_;
    run.rank_times = view_.get();
    return run;
  }

  /// One algorithm of the list: runs it, prints, writes its results; returns what the metrics tell of it. Collective.
  [[nodiscard]] nlohmann::json run_step(std::size_t i) {
    const AlgorithmChoice& choice = steps_[i].choice;
    const LoadedGraph& loaded = graph_of(i);
    if (view_) view_->graph_is_there(loaded);
    timeline_.begins(choice.algorithm);
    Outcome outcome = run_all(steps_[i], loaded, steps_[i].choice.repeat);
    if (i + 1 == steps_.size()) job_.stop_at_once();
    if (outcome.cut_short()) unfinished_.push_back(drivers::why_cut_short(choice, outcome));
    for (const Source& target : steps_[i].target) drivers::take_path(world(), choice, loaded, *target.id, outcome);
    for (const std::string& line : drivers::screen_lines(world(), choice, loaded, outcome)) say(line);
    nlohmann::json summary;
    if (choice.summary) {
      summary = pregel::summarise_results(world(), outcome.last.result, loaded.names.get(), steps_[i].algorithm.result);
      for (const std::string& line : pregel::summary_lines(summary)) say(line);
    }
    if (view_) view_->enter_phase("writing results");
    const core::Stopwatch output_time;
    if (!choice.output.empty()) {
      status_.writing(choice.output);
      timeline_.in_phase(core::Timeline::Kind::output, [&] {
        pregel::write_results(world(), outcome.last.result, loaded.names.get(), choice.output);
      });
    }
    nlohmann::json entry = drivers::entry_of(world(), choice, loaded.graph, outcome, output_time.seconds());
    if (choice.summary) entry["summary"] = std::move(summary);
    if (o_.changes.any()) entry.update(changes_.to_json());
    join(i, outcome.last.result);
    return entry;
  }

  /// For --joined; the last result completes the table. Collective.
  void join(std::size_t i, const pregel::ResultTable& result) {
    if (o_.joined.empty()) return;
    core::agree(world(), [&] { joined_.add(steps_[i].choice.algorithm, result); });
    if (i + 1 != steps_.size()) return;
    timeline_.in_phase(core::Timeline::Kind::output,
                       [&] { pregel::write_results(world(), joined_.table(), graph_of(i).names.get(), o_.joined); });
    joined_ = {};
  }

  [[nodiscard]] Outcome run_all(Step& step, const LoadedGraph& loaded, int repetitions) {
    std::vector<Source> sources = step.sources;
    if (step.algorithm.takes_sources) {
      step.options.sources.clear();
      for (const Source& source : std::exchange(sources, {})) step.options.sources.push_back(*source.id);
    }
    if (sources.empty()) sources.emplace_back(); // one run without a source
    Outcome outcome;
    const auto repeat = static_cast<std::size_t>(repetitions);
    for (int repetition = 0; repetition < repetitions; ++repetition) {
      for (const Source& source : sources) {
        step.options.source = source.id;
        status_.running(step.choice, outcome.runs.size() + 1, sources.size() * repeat);
        if (view_) view_->begin_run(step.choice, outcome.runs.size() + 1, sources.size() * repeat);
        outcome.last = o_.changes.any() ? follow_changes(step, loaded) : run_once(step, loaded.graph, outcome);
        const pregel::RunReport& report = outcome.last.report;
        outcome.runs.push_back({source.word, report.run_seconds, report.supersteps(), report.cut_short});
      }
    }
    return outcome;
  }

  [[nodiscard]] pregel::AlgorithmRun run_once(const Step& step, const pregel::DistributedGraph& graph,
                                              Outcome& outcome) {
    pregel::AlgorithmRun run;
    if (const pregel::AsyncForm* const form = drivers::chosen_form(o_, step.choice, graph)) {
      pregel::FormOptions options = drivers::form_options_of(o_.modes, *form, step.options);
      if (view_) options.async.watch = [this](const pregel::AsyncStatus& status) { view_->take_status(status); };
      pregel::FormRun done = form->run(graph, job_.team(), options, run_options(step.choice));
      run = std::move(done.run);
      outcome.async = std::move(done.async);
    } else {
      run = step.algorithm.run(graph, job_.team(), step.options, run_options(step.choice));
    }
    if (!run.report.cut_short) run.result.origin = pregel::origin_of(step.algorithm, step.options, graph.fingerprint);
    return run;
  }

  /// A request to stop is the usual end of --watch, so it has metrics too.
  [[nodiscard]] pregel::AlgorithmRun follow_changes(const Step& step, const LoadedGraph& loaded) {
    try {
      return changes_.run(job_, loaded, step.options, run_options(step.choice));
    } catch (const core::Error& error) {
      if (error.exit_code() == core::ExitCode::requeue)
        drivers::write_metrics(world(), o_, facts(), {changes_.to_json()});
      throw;
    }
  }

  [[nodiscard]] const LoadedGraph& graph_of(std::size_t step) const { return loaded_.graphs[loaded_.graph_of[step]]; }

  /// For the metrics. Collective.
  [[nodiscard]] drivers::JobFacts facts() const {
    return {.command_line = command_line_,
            .graph = description_,
            .load_seconds = load_seconds_,
            .read_seconds = loaded_.read_seconds,
            .bindings = bindings_,
            .checkpoints = job_.checkpoints().written(),
            .recoveries = job_.recoveries().to_json(world()),
            .resumed_from = job_.resumed_from()};
  }

  const PregelOptions& o_;
  std::string command_line_;
  drivers::JobTimeline timeline_;
  std::unique_ptr<drivers::PregelView> view_; // with --monitor
  drivers::JobStatus status_;
  pregel::Job job_;
  drivers::GraphChanges changes_{o_, [this](const std::string& line) { say(line); }};
  std::vector<Step> steps_;
  LoadedGraphs loaded_;
  double load_seconds_ = 0;
  std::vector<core::Binding> bindings_; // a rank
  std::string description_;
  std::vector<std::string> unfinished_; // of this attempt
  int graph_is_saved_ = 0;              // 1 once --save-graph is done: not again after a recovery
  drivers::JoinedResults joined_;       // with --joined
};

core::ExitCode run(core::Session& session, int argc, char** argv) {
  const core::Communicator& world = session.world();
  if (argc > 1 && argv[1] == drivers::kModelAsync) {
    drivers::run_model_async(world, argc - 1, argv + 1);
    return core::ExitCode::success;
  }
  std::optional<PregelOptions> options = drivers::parse_pregel_options(world, argc, argv);
  if (!options) return core::ExitCode::success;
  drivers::check_pregel_options(*options);
  drivers::check_pregel_files(world, *options);
  for (const auto& [reason, consequence] : drivers::option_warnings(*options, world.size()))
    if (world.rank() == 0) core::log_warning(fmt::format("warning: {} ({})", reason, consequence));
  drivers::take_standard_input(world, options->graph);
  AlgorithmList algorithms(session, *options, options->command_line);
  if (options->dry_run)
    algorithms.print_forecast();
  else
    algorithms.run();
  const std::string unfinished = algorithms.unfinished();
  if (unfinished.empty()) return core::ExitCode::success;
  if (world.rank() == 0) core::log_error(drivers::program_name() + ": " + unfinished);
  return drivers::kUnfinished;
}

} // namespace

int pregel::run_command_line(int argc, char** argv, std::vector<Algorithm> own) {
  return core::run_session(drivers::program_name().c_str(), argc, argv,
                           [&own](core::Session& session, int count, char** words) {
                             own.insert(own.begin(), ising_algorithm());
                             add_algorithms(std::move(own));
                             return run(session, count, words);
                           });
}
