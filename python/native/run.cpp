#include "run.hpp"

#include <memory>
#include <utility>
#include <variant>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "common/job_inputs.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/metrics.hpp"
#include "core/run/runtime.hpp"
#include "core/threads/memory.hpp"
#include "engine/program/option_effects.hpp"
#include "engine/program/program_cells.hpp"
#include "graph/algorithm_list.hpp"
#include "graph/forecast.hpp"
#include "graph_options/job_options.hpp"
#include "io/formats/graph_writer.hpp"
#include "io/values/table_readers.hpp"
#include "job/prepare/opposite_edges.hpp"
#include "pregel/algorithms/run_program.hpp"
#include "pregel/error.hpp"
#include "ps/detail/strategies/strategy.hpp"

namespace python {
namespace {

std::string text_of(const nlohmann::json& document) {
  return document.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

std::shared_ptr<const pregel::ResultTable> shared_table(pregel::ResultTable table) {
  return std::make_shared<const pregel::ResultTable>(std::move(table));
}

/// What is thrown where a compute phase begins reaches all ranks at its barrier.
class InterruptObserver final : public pregel::RunObserver {
 public:
  explicit InterruptObserver(const InterruptCheck& check) : check_(check) {}
  void phase_begins(pregel::Phase phase, std::uint64_t /*superstep*/) override {
    if (phase == pregel::Phase::compute) check_();
  }

 private:
  const InterruptCheck& check_;
};

/// Whether the run uses weights. InputError if it needs some that the graph lacks. Collective.
bool has_weighted_edges(const core::Communicator& comm, const Graph& graph, const RunRequest& request,
                        jobs::PregelOptions options) {
  using pregel::WeightOrigin, pregel::detail::WeightNeed;
  if (request.weighted == false) return false;
  if (graph.options().weighted) return true;
  pregel::EdgeWeights weights = graph.weights();
  if (options.changes.window) { // the graph was read without its times, and may have taken them for lengths
    if (request.weighted) options.weight_need = WeightNeed::lengths;
    weights = pregel::detail::expected_weights(comm, jobs::graph_source_of(options, options.graph, ""));
  }
  if (request.weighted) {
    require_read_weights(weights, weights.origin == WeightOrigin::none ? WeightNeed::lengths : WeightNeed::declared);
    if (weights.origin == WeightOrigin::none) pregel::refuse_on_all_ranks("weighted=True: the graph has no weights");
    return true;
  }
  if (options.has_old_defaults && graph.is_derived()) // it had only these, and took counts for lengths
    return weights.origin == WeightOrigin::requested || weights.origin == WeightOrigin::counts;
  const bool has_edge_columns = request.vertex_program && !request.vertex_program->columns.of_edges.empty();
  return pregel::detail::uses_weights(pregel::find_algorithm(request.algorithm), {}, weights, has_edge_columns);
}

/// Functions are collective.
class GraphJob final : public jobs::AlgorithmList {
 public:
  GraphJob(Graph& graph, core::Session& session, const RunRequest& request, const jobs::PregelOptions& options,
           const pregel::JobOptions& job)
      : AlgorithmList(session, options, job), graph_(graph), request_(request) {
    input_ = &graph.options();
  }
  ~GraphJob() override {
    if (o_.is_memory_limited()) graph_.forget_forms();
  }

  RunResult result;
  std::vector<std::string> warnings;

 private:
  void warn(const std::string& line) override { warnings.push_back(line); }
  [[nodiscard]] bool reports_supersteps() const override { return true; }
  pregel::LoadedGraph graph_to_write() override { return graph_.in_ranges(world(), job_.team()); }
  [[nodiscard]] pregel::GraphOrigin graph_origin() const override {
    return jobs::graph_origin_of(graph_.options(), graph_.options().graph);
  }

  std::shared_ptr<const pregel::VertexColumns> read_carried_columns(const pregel::LoadedGraph& /*loaded*/) override {
    return numbering_->carried_columns(job_.team());
  }

  void attempt() override {
    const pregel::LoadedGraph* loaded = nullptr;
    while_loading([&] {
      jobs::GraphUser user = jobs::graph_users(o_, jobs::GraphForm::compact_if_possible).front();
      user.needs.compact = false; // later algorithms may share the graph
      if (request_.program != nullptr && request_.program->both_ways) user.needs.path = pregel::MessagePath::both_ways;
      if (request_.vertex_program) user.needs = request_.vertex_program->needs;
      if (o_.changes.any()) user.needs = pregel::kNeedsOfFollowing;
      user.ignores_weights = !has_weighted_edges(world(), graph_, request_, o_);
      make_room(user);
      loaded = &obtain_graph(user);
      if (request_.stores_graph) job_.keep_graph(*loaded);
    });
    numbering_ = graph_.numbering_of(*loaded, loaded->names.get());
    facts_.graph = graph_.description();
    facts_.notes = graph_.notes();
    facts_.read_seconds = graph_.read_seconds();
    facts_.load_seconds = graph_.read_seconds() + loaded->seconds;
    take_request(steps_.front(), *loaded);
    pregel::ResultTable table = run_step(0, *loaded);
    if (o_.changes.any()) { // batches may bring further vertices
      numbering_ = std::make_shared<Numbering>(*graph_.numbering_of(*loaded, names_after(*loaded)));
      numbering_->naming.id_type = write_options(*loaded).id_type;
    }
    result.rows = named_rows(numbering_, shared_table(std::move(table)), carried_ != nullptr, job_.team());
    result.metrics = text_of(write_reports(true));
  }

  void make_room(const jobs::GraphUser& user) {
    if (!o_.is_memory_limited()) return limit_memory({});
    graph_.forget_forms();
    limit_memory(jobs::JobToForecast{graph_.as_input_of(world(), o_), {user}, job_.placement()});
  }

  /// After a death the job's stored graph, if it has one: the edges of the dead may be nowhere else.
  const pregel::LoadedGraph& obtain_graph(jobs::GraphUser user) {
    fingerprint_ = core::all_reduce_value(world(), fingerprint_, core::Reduce::max);
    if (fingerprint_ != 0) {
      user.needs.weights = (user.algorithm->reads.weights || user.needs.weights) && !user.ignores_weights;
      stored_ = job_.stored_graph(user.needs);
      if (stored_ && stored_->graph.fingerprint == fingerprint_) return *stored_;
    }
    std::string form = fmt::format("{} {} {} {} {}", o_.layout, o_.hub_threshold, o_.compress_exchange,
                                   o_.overlap_exchange, o_.relay_exchange);
    if (form == "auto auto auto auto auto") form.clear();
    const auto build = [&] {
      return &graph_.built_for(world(), user, !user.ignores_weights, job_.placement(), form, job_.team());
    };
    const pregel::LoadedGraph* loaded = build();
    // Under a memory limit, the edges have only just been read.
    const bool ignores_weights = !has_weighted_edges(world(), graph_, request_, o_);
    if (std::exchange(user.ignores_weights, ignores_weights) != ignores_weights) loaded = build();
    require_clear_edges();
    fingerprint_ = loaded->graph.fingerprint;
    return *loaded;
  }

  /// Of edges that are listed both ways. Local.
  void require_clear_edges() const {
    using namespace pregel::detail;
    if (counts_repeated_edges(steps_.front().algorithm)) require_equal_opposite_weights(graph_.notes());
    if (request_.vertex_program && !request_.vertex_program->columns.of_edges.empty())
      require_unmerged_rows(graph_.notes(), kRowsHaveColumns);
    if (o_.changes.any()) require_unmerged_rows(graph_.notes(), kRowsChange);
  }

  void take_request(Step& step, const pregel::LoadedGraph& loaded) {
    if (o_.source.empty()) step.sources.clear();
    for (const std::string& word : request_.sources) step.sources.push_back({word});
    for (std::size_t i = 0; i < request_.source_weights.size(); ++i)
      step.sources.at(i).weight = request_.source_weights[i];
    try {
      prepare_step(0, loaded);
    } catch (const core::InputError& error) {
      pregel::refuse_on_all_ranks(error.what());
    }
    if (request_.program != nullptr) {
      step.algorithm.run = [&](const auto&, core::ThreadTeam& team, const auto&, const pregel::RunOptions& run) {
        return run_array_program(*request_.program, loaded, numbering_->fetch_names(numbering_->vertices, team), team,
                                 run);
      };
    }
    if (request_.vertex_program) {
      step.algorithm.run = [&](const auto&, core::ThreadTeam& team, const auto&, const pregel::RunOptions& run) {
        return run_vertex_program(*request_.vertex_program, loaded, numbering_->fetch_names(numbering_->vertices, team),
                                  team, run);
      };
    }
    step.options.traits.has_exact_ties = graph_.has_exact_ties();
    step.options.texts.insert(request_.texts.begin(), request_.texts.end());
    if (request_.pairs)
      step.options.pairs = std::visit([&](const auto& ends) { return share_of_pairs(ends, loaded); }, *request_.pairs);
    if (!request_.values) return;
    pregel::AlgorithmOptions& options = step.options;
    options.start_values.clear();
    const pregel::ValueRows& values = *request_.values;
    if (core::all_reduce_value(world(), std::uint64_t{values.ids.size()}, core::Reduce::sum) <
            loaded.graph.vertex_count &&
        (step.algorithm.reads.values != pregel::StartValues::earlier_rows || job_.attempts() > 0))
      pregel::throw_on_all_ranks(pregel::GraphError("a rank has died, and its share of the values with it"));
    if (step.algorithm.reads_rows()) {
      options.start_rows = values;
    } else {
      for (std::size_t i = 0; i < values.ids.size(); ++i)
        options.start_values.emplace_back(values.ids[i], values.values[i]);
    }
  }

  template <class End>
  std::vector<pregel::Edge> share_of_pairs(const std::vector<End>& ends, const pregel::LoadedGraph& loaded) {
    const auto border = [&](int rank) { return 2 * (std::ssize(ends) / 2 * rank / world().size()); };
    const std::span<const End> mine(ends.begin() + border(world().rank()), ends.begin() + border(world().rank() + 1));
    std::vector<pregel::GlobalId> ids;
    if constexpr (std::same_as<End, std::string>)
      ids = loaded.names->ids_of(world(), mine);
    else
      ids.assign(mine.begin(), mine.end());
    const std::optional<std::size_t> unknown = pregel::find_unknown(loaded.graph, ids);
    core::agree(world(), [&] {
      if (!unknown) return;
      if constexpr (std::same_as<End, std::string>)
        throw core::InputError(fmt::format("pairs: vertex '{}' does not exist in the graph", mine[*unknown]));
      throw core::InputError(fmt::format("pairs: vertex {} does not exist in the graph", number(ids[*unknown])));
    });
    std::vector<pregel::Edge> pairs(ids.size() / 2);
    for (std::size_t i = 0; i < pairs.size(); ++i) pairs[i] = {ids[2 * i], ids[2 * i + 1]};
    return pairs;
  }

  Graph& graph_;
  const RunRequest& request_;
  std::uint64_t fingerprint_ = 0; // of the graph, once an attempt has built it
  std::optional<pregel::LoadedGraph> stored_;
  std::shared_ptr<Numbering> numbering_; // of the attempt at hand
};

/// Finds the file with the columns of the edges, unless they are given in memory. Local.
void find_edge_table(Graph& graph, pregel::detail::WantedColumns& columns) {
  if (!columns.of_edges.empty() && !columns.given_edges) columns.edge_table = graph.edge_table();
}

/// Makes checkpoints depend on the files of the columns. Local.
void note_files_of_columns(const pregel::detail::WantedColumns& columns, std::map<std::string, std::string>& files) {
  if (!columns.of_edges.empty() && !columns.given_edges) files["the table of edges"] = columns.edge_table.graph_file;
  int count = 0;
  for (const pregel::detail::VertexSource& source : columns.vertex_sources)
    if (!source.given)
      files[++count == 1 ? "the table of vertices" : fmt::format("table {} of vertices", count)] = source.name;
}

/// Local.
bool holds_carried_columns(const std::string& output) try {
  if (!output.empty() && !pregel::holds_graph_and_results(output)) pregel::require_result_form(output, true);
  return true;
} catch (const core::InputError&) {
  return false;
}

} // namespace

RunResult run_on(Graph& graph, core::Session& session, const RunRequest& request, const InterruptCheck& check) {
  const core::detail::InputScope scope(graph.inputs());
  std::vector<std::string> warnings;
  graph.keep_same_files();
  jobs::OptionValues values = request.options;
  if (values.contains("graph")) values["graph"] = {graph.options().graph}; // windows read it again
  jobs::PregelOptions options =
      checked_options(session.world(), request.algorithm, values, warnings, jobs::inputs_of(graph.options()));
  if (options.has_old_defaults && !graph.options().has_old_defaults && !graph.is_derived()) {
    Graph earlier = graph.with_old_defaults(session.world());
    if (graph.has_exact_ties()) earlier.use_exact_ties();
    return run_on(earlier, session, request, check);
  }
  if (options.changes.window && !graph.options().time_column && graph.weights().origin == pregel::WeightOrigin::none &&
      has_weighted_edges(session.world(), graph, request, options)) { // its lengths are clear only beside the times
    jobs::PregelOptions with_times = graph.options();
    with_times.time_column = options.time_column;
    Graph timed(session.world(), std::move(with_times), std::nullopt);
    return run_on(timed, session, request, check);
  }
  if (options.changes.any() && (request.values || !request.sources.empty()))
    throw core::InputError("values and sources do not go with a graph that changes");
  if (request.weighted == true) jobs::ask_for_weights(options);
  options.generate = graph.description();
  if (options.graph.empty()) options.ids = "string"; // the graph decides whether a source is a name or a number
  const pregel::Algorithm& algorithm = pregel::find_algorithm(request.algorithm);
  const bool has_vertices = pregel::result_kind(algorithm, options.parameters) != pregel::ResultKind::edges ||
                            pregel::holds_graph_and_results(options.output);
  // A subgraph's columns are inherited, not asked for, so they do not rule out an output that cannot hold them.
  const bool may_carry =
      !graph.is_derived() || core::broadcast_value(session.world(), holds_carried_columns(options.output), 0);
  if (graph.options().carries() && has_vertices && may_carry && options.changes.delta.empty() &&
      options.changes.watch.empty()) {
    options.vertices = graph.options().vertices;
    options.vertex_columns = graph.options().vertex_columns;
    jobs::check_pregel_files(session.world(), options);
  }
  if (algorithm.reads.vertex_table && !request.values) {
    options.vertices = graph.options().vertices;
    options.vertex_columns = graph.options().vertex_columns;
  }
  jobs::record_inputs(session.world(), jobs::inputs_of(options));
  InterruptObserver interrupts(check);
  pregel::JobOptions job_options = jobs::job_options_of(options, session);
  job_options.identity["the sources, values or program"] = request.identity;
  job_options.identity["weighted"] =
      has_weighted_edges(session.world(), graph, request, options) &&
      (graph.weights().origin != pregel::WeightOrigin::counts || graph.options().weighted || graph.is_derived());
  job_options.graph_source = nlohmann::json::object(); // fingerprints are compared instead
  job_options.observers = {&interrupts};
  if (request.vertex_program) {
    find_edge_table(graph, request.vertex_program->columns);
    note_files_of_columns(request.vertex_program->columns, job_options.checkpoints.job_files);
  }
  GraphJob job(graph, session, request, options, job_options);
  job.run();
  warnings.insert(warnings.end(), job.warnings.begin(), job.warnings.end());
  job.result.warnings = std::move(warnings);
  return std::move(job.result);
}

RunResult vertices_of(Graph& graph, core::Session& session) {
  const Graph::Outline& outline = graph.outline(session);
  core::ThreadTeam team(graph.options().threads);
  return {named_rows(outline.numbering, shared_table({outline.numbering->vertices, {}}), false, team),
          text_of({{"algorithm", "vertices"}, {"vertices", outline.vertex_count}, {"edges", outline.edge_count}})};
}

RunResult edges_of(Graph& graph, core::Session& session, pregel::detail::WantedColumns columns,
                   std::vector<std::string>& categories) {
  const core::detail::InputScope scope(graph.inputs());
  const pregel::LoadedGraph& loaded = graph.form_with_edges(session);
  core::ThreadTeam team(graph.options().threads);
  if (!columns.of_edges.empty()) pregel::detail::require_unmerged_rows(graph.notes(), pregel::detail::kRowsHaveColumns);
  find_edge_table(graph, columns);
  columns.reads_in_edges = false;
  pregel::detail::TypedColumns read = read_columns(loaded.graph, loaded.names.get(), columns, team);
  const pregel::detail::ProgramCells cells = program_cells_of(read, columns);
  categories = std::move(read.categories);

  const pregel::Rows<pregel::GlobalId>& rows = loaded.graph.out_edges;
  std::vector<pregel::GlobalId> sources, targets;
  std::vector<double> weights;
  std::vector<std::vector<std::uint64_t>> further(columns.of_edges.size());
  for (const pregel::LocalId v : loaded.graph.ascending) {
    for (std::uint64_t e = rows.offsets[index(v)]; e < rows.offsets[index(v) + std::size_t{1}]; ++e) {
      if (!loaded.graph.directed && rows.entries[e] < loaded.graph.id_of(v)) continue; // the other end has it
      sources.push_back(loaded.graph.id_of(v));
      targets.push_back(rows.entries[e]);
      if (graph.weighted()) weights.push_back(rows.weights[e]);
      for (std::size_t c = 0; c < further.size(); ++c) further[c].push_back(cells.out_edges.row(e)[c]);
    }
  }
  pregel::ResultTable table{std::move(sources), {}};
  table.columns.push_back({"to", std::move(targets)});
  if (graph.weighted()) table.columns.push_back({"weight", std::move(weights)});
  for (std::size_t c = 0; c < further.size(); ++c) table.columns.push_back({std::to_string(c), std::move(further[c])});
  return {
      named_rows(graph.numbering_of(loaded, loaded.names.get()), shared_table(std::move(table)), false, team),
      text_of({{"algorithm", "edges"}, {"vertices", loaded.graph.vertex_count}, {"edges", loaded.graph.edge_count}})};
}

void write_with_results(Graph& graph, core::Session& session, const pregel::ResultTable& table,
                        const std::string& path) {
  const core::detail::InputScope scope(graph.inputs());
  graph.keep_same_files();
  jobs::PregelOptions options = graph.options();
  options.output = path;
  jobs::check_pregel_files(session.world(), options);
  core::ThreadTeam team(options.threads);
  const pregel::LoadedGraph whole = graph.in_ranges(session.world(), team);
  std::optional<pregel::VertexColumns> carried;
  if (options.carries()) {
    carried = pregel::detail::read_vertex_columns(
        session.world(), options.vertices, jobs::split_at_commas(options.vertex_columns), whole.names.get(), team);
  }
  pregel::write_graph_with_results(whole.graph, whole.names.get(), table, pregel::ResultKind::values, path,
                                   carried ? &*carried : nullptr, jobs::graph_origin_of(options, options.graph));
}

std::string describe_registries() {
  nlohmann::json tables = {{"version", core::build_stamp().at("version")}};
  for (const pregel::Algorithm& a : pregel::algorithms()) {
    nlohmann::json help = nlohmann::json::object();
    for (const pregel::Parameter& parameter : a.parameters) help[std::string(parameter.name)] = parameter.full_help();
    std::vector<std::string_view> unweighted;
    for (const pregel::Variant& variant : a.variants)
      if (a.meaning.disregards_weights || std::ranges::count(variant.lacks, "weighted") != 0)
        unweighted.push_back(variant.name);
    const pregel::detail::WeightNeed usual = pregel::detail::usual_weights(a, {});
    tables["algorithms"].push_back({{"name", a.name},
                                    {"summary", a.summary},
                                    {"result_version", a.result_version},
                                    {"variants", a.variant_names()},
                                    {"options", a.option_names()},
                                    {"help", help},
                                    {"needs_source", a.needs_source()},
                                    {"takes_sources", a.takes_sources()},
                                    {"reads_weights", a.reads.weights},
                                    {"takes_weights_by_option", pregel::takes_weights_by_option(a)},
                                    {"disregards_weights", a.meaning.disregards_weights},
                                    {"unweighted_variants", unweighted},
                                    {"uses_declared_weights", usual != pregel::detail::WeightNeed::none},
                                    {"uses_lengths", usual == pregel::detail::WeightNeed::lengths},
                                    {"reads_rows", a.reads_rows()},
                                    {"reads_earlier_rows", a.reads.values == pregel::StartValues::earlier_rows},
                                    {"reads_vertex_table", a.reads.vertex_table},
                                    {"gives_edges", a.meaning.result == pregel::ResultKind::edges}});
  }
  jobs::PregelOptions defaults;
  constexpr const char* kTypes[] = {"bool", "int", "float", "str", "list"}; // as in OptionType
  for (const jobs::Option& o : jobs::option_table(defaults).rows) {
    tables["options"].push_back({{"name", o.name},
                                 {"group", o.group},
                                 {"text", o.help},
                                 {"type", kTypes[static_cast<int>(o.type)]},
                                 {"usual", o.usual},
                                 {"choices", o.rule.choices},
                                 {"least", o.rule.least}});
  }
  for (const ps::StrategyInfo& s : ps::strategies())
    tables["strategies"].push_back({{"name", s.name}, {"summary", s.summary}, {"options", s.options}});
  return text_of(tables);
}

} // namespace python
