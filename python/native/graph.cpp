#include "graph.hpp"

#include <filesystem>
#include <memory>
#include <utility>

#include <fmt/ranges.h>

#include "common/job_inputs.hpp"
#include "core/detail/clock.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/runtime.hpp"
#include "core/run/started_alike.hpp"
#include "graph/forecast.hpp"
#include "graph/memory_limit.hpp"
#include "graph_options/job_options.hpp"
#include "heap.hpp"
#include "io/formats/plan_subjects.hpp"
#include "job/pipeline/digests.hpp"
#include "job/prepare/opposite_edges.hpp"
#include "pregel/algorithms/run_program.hpp"
#include "pregel/detail/job/pipeline/derived_graphs.hpp"
#include "pregel/detail/job/prepare/prepare.hpp"
#include "pregel/error.hpp"

namespace python {
namespace {

using core::detail::absolute_name;
using pregel::detail::OppositeSearch;
using pregel::detail::WeightNeed;

/// This rank's share of the arrays. Collective.
pregel::GraphInput share_of(const core::Communicator& comm, const EdgeArrays& arrays, core::ThreadTeam& team) {
  std::vector<pregel::GlobalId> ids;
  std::shared_ptr<const pregel::NameDirectory> names;
  if (arrays.names) {
    const auto order = arrays.is_signed ? pregel::NameOrder::signed_numbers : pregel::NameOrder::bytewise;
    names = std::make_shared<pregel::NameDirectory>(directory_of(comm, *arrays.names, order, arrays.whole, team, ids));
  }
  const auto rank = static_cast<std::size_t>(arrays.whole ? comm.rank() : 0);
  const auto ranks = static_cast<std::size_t>(arrays.whole ? comm.size() : 1);
  pregel::GraphInput input = core::agree(comm, [&] { return input_of(arrays, ids, rank, ranks, team); });
  input.names = std::move(names);
  input.description = "the graph";
  return input;
}

/// Empty if it has been removed.
std::string working_directory() {
  std::error_code removed;
  return std::filesystem::current_path(removed);
}

} // namespace

jobs::PregelOptions checked_options(const core::Communicator& comm, const std::string& algorithm,
                                    const jobs::OptionValues& values, std::vector<std::string>& warnings,
                                    std::vector<jobs::NamedFile> other_inputs) {
  jobs::PregelOptions options;
  options.other_inputs = std::move(other_inputs);
  options.command_line = options.algorithm = algorithm;
  core::Settings settings{{"the program", core::build_identity()}};
  for (const auto& [name, texts] : values) {
    settings["--" + name] = fmt::format("{}", fmt::join(texts, " "));
    for (const std::string& text : texts) options.command_line += fmt::format(" --{}={}", name, text);
  }
  core::require_same_settings(comm, settings);
  jobs::set_options(comm, values, options);
  options.has_listed_sources = values.contains("sources-as") && !values.contains("source");
  for (const auto& [reason, consequence] : jobs::check_pregel_options(options))
    warnings.push_back(fmt::format("{} ({})", reason, consequence));
  if (const auto mistakes = jobs::option_warnings(options, comm.size()); !mistakes.empty())
    throw core::InputError(mistakes.front().reason);
  jobs::check_pregel_files(comm, options);
  return options;
}

Graph::Graph(const core::Communicator& comm, jobs::PregelOptions options, std::optional<EdgeArrays> arrays)
    : options_(std::move(options)),
      directory_(working_directory()),
      arrays_(std::move(arrays)),
      first_ranks_(comm.size()),
      comm_(&comm) {
  const core::detail::InputScope scope;
  jobs::record_inputs(comm, jobs::inputs_of(options_));
  inputs_ = scope.versions();
  if (pregel::is_prepared_graph(options_.graph)) { // it records what a file would need options for
    const pregel::PreparedGraph prepared(comm, options_.graph);
    const bool were_requested =
        prepared.is_weighted_on_request() || prepared.weights().origin == pregel::WeightOrigin::requested;
    options_.weighted = options_.weighted || (were_requested && !options_.unweighted);
    if (options_.has_old_defaults) options_.weighted = prepared.size().weighted;
    if (prepared.named()) options_.ids = "auto";
  }
  options_.weight_need = WeightNeed::lengths;
  const pregel::GraphSource from = source();
  if (arrays_) {
    build_.directed = from.file.directed.value_or(true);
    pregel::set_policies(from, build_);
    take_weights_of(comm, *arrays_);
    description_ = "the graph";
    notes_.id_type = arrays_->id_type;
  } else if (const std::optional<pregel::PreparedGraph> prepared = pregel::find_prepared_graph(comm, from)) {
    build_.directed = prepared->size().directed.value_or(true);
    weights_ = pregel::detail::saved_weights(*prepared, from);
    description_ = options_.graph;
  } else if (options_.is_memory_limited()) { // the edges are read when a run has decided where to keep them
    find_weights(comm);
    build_.directed = jobs::forecast(comm, {options_, jobs::graph_users(options_), {}}).directed;
    description_ = options_.graph + options_.generate;
  } else {
    const jobs::MemoryLimit limit(comm, options_);
    core::ThreadTeam team(options_.threads);
    read(comm, team);
  }
}

void Graph::take_weights_of(const core::Communicator& comm, EdgeArrays& arrays) {
  using pregel::WeightOrigin;
  const bool reads_declared = !options_.has_old_defaults && !options_.unweighted;
  if (arrays.declared_weights && !reads_declared) arrays.weight.reset();
  const bool are_lengths = !arrays.unused_numbers.empty();
  if (arrays.weight && are_lengths && lengths_change_graph(comm)) arrays.weight.reset();
  if (arrays.weight) weights_.origin = arrays.declared_weights ? WeightOrigin::declared : WeightOrigin::requested;
  if (arrays.weight && are_lengths) weights_.origin = WeightOrigin::lengths;
  weights_.origin = pregel::detail::merged_origin(weights_.origin, source());
  if (arrays.weight && !arrays.weight_column.empty())
    notes_.plan.choose(pregel::detail::kWeightColumn, arrays.weight_column, tables::Basis::stated);
  if (weights_.origin == WeightOrigin::counts)
    notes_.plan.choose(pregel::detail::kCountedRepeats, "counted as weights", tables::Basis::stated);
  if (arrays.weight || !reads_declared) return;
  weights_.why_no_weights = arrays.why_no_weights;
  if (are_lengths)
    weights_.why_no_lengths = fmt::format(
        "{0} may hold the lengths; make the graph with weight={0}, or count each edge as 1 with weighted=False",
        arrays.unused_numbers);
}

bool Graph::lengths_change_graph(const core::Communicator& comm) {
  if (const auto repeats = source().repeated_edges; repeats || build_.directed)
    return repeats == pregel::RepeatedEdges::sum;
  core::ThreadTeam team(options_.threads);
  pregel::GraphInput edges = share_of(comm, *arrays_, team);
  pregel::ReadNotes notes;
  pregel::detail::merge_opposite_edges(comm, edges.edges, OppositeSearch::any, notes, team);
  return pregel::detail::has_unequal_opposite_weights(notes);
}

void Graph::find_weights(const core::Communicator& comm) {
  std::string why_no_lengths;
  try {
    weights_ = pregel::detail::expected_weights(comm, source());
    if (weights_.origin != pregel::WeightOrigin::lengths || options_.multi_edges != "sum") return;
    weights_.has_lengths = true;
    why_no_lengths = "the lengths were not read; read the graph with weighted=True, or give weighted=False";
  } catch (const core::InputError& refusal) { // on all ranks
    why_no_lengths = refusal.what();
  }
  options_.weight_need = WeightNeed::declared;
  weights_ = {pregel::detail::expected_weights(comm, source()).origin, "", why_no_lengths, weights_.has_lengths};
}

Graph::Graph(core::Session& session, jobs::PregelOptions options, Graph& parent, const Derivation& derive,
             bool keeps_columns)
    : options_(std::move(options)),
      directory_(working_directory()),
      first_ranks_(session.world().size()),
      comm_(&session.world()),
      derived_(Derived()),
      description_("the graph") {
  const jobs::PregelOptions inherited = parent.with_absolute_paths();
  options_.other_inputs = jobs::inputs_of(inherited);
  if (keeps_columns) {
    inputs_ = parent.inputs_;
    options_.vertices = inherited.vertices;
    options_.vertex_columns = inherited.vertex_columns;
    derived_->edge_table = parent.edge_table();
  }
  const pregel::LoadedGraph& whole =
      parent.in_own_placement(session, {nullptr, pregel::kNeedsOfDeriving}, keeps_columns);
  const jobs::MemoryLimit limit(*comm_, options_);
  core::ThreadTeam team(options_.threads);
  pregel::GraphEdges made = derive(whole, team);
  derived_->vertices = core::all_reduce_value<std::uint64_t>(*comm_, made.input.vertices.size(), core::Reduce::sum);
  derived_->edges = core::all_reduce_value<std::uint64_t>(*comm_, made.input.edges.size(), core::Reduce::sum);
  build_ = made.build;
  options_.weighted = parent.options_.weighted;
  weights_ = made.weights;
  weights_.has_lengths = false; // it has no file to read them from
  notes_.id_type = made.notes.id_type;
  if (keeps_columns)
    pregel::detail::inherit_opposite_edges(parent.notes_, notes_);
  else // a contraction adds up the weights
    pregel::detail::require_equal_opposite_weights(parent.notes_);
  edges_ = std::move(made.input);
  // The forms of a large part would double the memory. Small parts are often made in a loop, which needs the parent's.
  constexpr std::uint64_t kSmallPart = 4;
  const std::uint64_t arcs = whole.graph.held_arcs();
  if (keeps_columns && kSmallPart * derived_->edges >= whole.graph.edge_count) parent.forget_forms();
  trim_heap_after_step(arcs);
}

Graph Graph::with_old_defaults(const core::Communicator& comm) const {
  jobs::PregelOptions options = with_absolute_paths();
  options.has_old_defaults = true;
  if (arrays_ && options.multi_edges == "auto" && !options.symmetrise) options.multi_edges = "keep";
  return {comm, std::move(options), arrays_};
}

jobs::PregelOptions Graph::as_input_of(const core::Communicator& comm, jobs::PregelOptions run) const {
  static_cast<jobs::GraphFileOptions&>(run) = options_;
  run.graph = options_.graph;
  run.generate = arrays_ || derived_ ? "" : options_.generate;
  const bool has_weights = weights_.origin != pregel::WeightOrigin::none;
  if (derived_) run.size = {derived_->vertices, derived_->edges, has_weights, false, directed(), "the graph"};
  if (!arrays_) return run;
  const auto total = [&](std::uint64_t count) {
    return core::all_reduce_value(comm, count, arrays_->whole ? core::Reduce::max : core::Reduce::sum);
  };
  const std::uint64_t edges = total(arrays_->source.size);
  const std::uint64_t bound = core::all_reduce_value(comm, id_bound(*arrays_), core::Reduce::max);
  const std::uint64_t vertices =
      std::max(std::min(bound, 2 * edges), total(arrays_->vertices.size + arrays_->contiguous_vertices));
  run.size = {vertices, edges, has_weights, false, directed(), "the arrays"};
  return run;
}

void Graph::keep_same_files() {
  if (working_directory() == directory_) return;
  options_.graph = absolute_name(directory_, options_.graph);
  options_.vertices = absolute_name(directory_, options_.vertices);
}

jobs::PregelOptions Graph::with_absolute_paths() const {
  jobs::PregelOptions options = options_;
  options.graph = absolute_name(directory_, options.graph);
  options.vertices = absolute_name(directory_, options.vertices);
  return options;
}

pregel::ReadOptions Graph::edge_table() {
  if (derived_) return derived_->edge_table;
  const jobs::PregelOptions options = with_absolute_paths();
  return jobs::graph_source_of(options, options.graph, options.generate).file;
}

std::uint64_t Graph::digest(const core::Communicator& comm) {
  move_to(comm);
  if (digest_) return *digest_;
  const jobs::MemoryLimit limit(comm, options_);
  core::ThreadTeam team(options_.threads);
  std::optional<pregel::GraphInput> made;
  if (!edges_) made = input(comm, team);
  return digest_.emplace(pregel::detail::digest_of(comm, made ? *made : *edges_, build_, team));
}

void Graph::move_to(const core::Communicator& comm) {
  if (std::exchange(comm_, &comm) == &comm) return;
  forms_.clear();
  built_.clear();
  edges_.reset();
  share_.reset();
  outline_.reset();
  digest_.reset();
}

pregel::GraphSource Graph::source() {
  keep_same_files();
  return jobs::graph_source_of(options_, options_.graph, options_.generate);
}

void Graph::read(const core::Communicator& comm, core::ThreadTeam& team) {
  const core::detail::InputScope scope(inputs_);
  pregel::GraphSource from = source();
  from.file.was_reported = !notes_.plan.choices.empty();
  pregel::GraphEdges edges = options_.has_old_defaults ? pregel::read_edges(comm, from, team)
                                                       : pregel::detail::read_edges_for_any_algorithm(comm, from, team);
  options_.weight_need = from.file.weights_are_lengths   ? WeightNeed::lengths
                         : from.file.weights_if_declared ? WeightNeed::declared
                                                         : WeightNeed::none;
  build_ = edges.build;
  weights_ = edges.weights;
  description_ = edges.input.description;
  read_seconds_ = edges.read_seconds;
  notes_ = edges.notes;
  edges_ = std::move(edges.input);
}

pregel::GraphInput Graph::input(const core::Communicator& comm, core::ThreadTeam& team,
                                std::optional<std::uint64_t>* unconfirmed_pairs) {
  if (derived_) {
    if (!edges_)
      pregel::throw_on_all_ranks(pregel::GraphError(
          "a rank has died, and its share of the edges with it: this graph was made of another one, so start the "
          "script again"));
    return core::agree(comm, [&] { return copy_of(*edges_, team); });
  }
  if (!arrays_) {
    if (!edges_) read(comm, team);
    // A generator makes the same edges again, so they need no memory meanwhile. A file may have changed by then.
    if (!options_.generate.empty() || options_.is_memory_limited()) return *std::exchange(edges_, std::nullopt);
    return core::agree(comm, [&] { return copy_of(*edges_, team); });
  }
  if (!arrays_->whole && comm.size() != first_ranks_) {
    core::Error error(
        "a rank has died, and its share of the edges with it: give the run a checkpoint_dir, or give "
        "every rank the whole graph");
    error.set_rank(0); // all ranks know
    throw error;
  }
  pregel::GraphInput edges = share_ ? *std::exchange(share_, std::nullopt) : share_of(comm, *arrays_, team);
  if (!build_.directed && !source().repeated_edges) {
    const bool samples = unconfirmed_pairs != nullptr;
    const std::optional<std::uint64_t> pairs = pregel::detail::merge_opposite_edges(
        comm, edges.edges, samples ? OppositeSearch::if_sampled : OppositeSearch::any, notes_, team);
    if (samples) *unconfirmed_pairs = pairs;
  }
  return pregel::clean_edges(comm, source(), std::move(edges), build_.directed, team);
}

const pregel::GraphInput& Graph::share_of_arrays(const core::Communicator& comm, core::ThreadTeam& team) {
  move_to(comm);
  if (!arrays_) throw core::Error("the graph is not made of arrays");
  return share_ ? *share_ : share_.emplace(share_of(comm, *arrays_, team));
}

pregel::LoadedGraph Graph::build(const core::Communicator& comm, const pregel::GraphNeeds& needs,
                                 const pregel::Placement& placement, core::ThreadTeam& team) {
  const core::Stopwatch watch;
  const core::detail::InputScope scope(inputs_);
  const std::optional<pregel::PreparedGraph> prepared = pregel::find_prepared_graph(comm, source());
  if (prepared && prepared->serves(needs, placement)) {
    pregel::LoadedGraph loaded = prepared->load(needs, placement, team);
    loaded.weights = weights_;
    return loaded;
  }
  std::optional<std::uint64_t> pairs;
  pregel::GraphInput edges = input(comm, team, options_.is_memory_limited() ? nullptr : &pairs);
  pregel::BuildOptions options = build_;
  options.needs = needs;
  pregel::placement_for(comm, source(), placement).apply_to(options);
  pregel::LoadedGraph loaded;
  loaded.names = edges.names;
  loaded.description = edges.description;
  loaded.id_type = notes_.id_type;
  loaded.weights = weights_;
  loaded.graph = pregel::build_graph(comm, std::move(edges), options, team);
  if (pairs && *pairs != pregel::detail::count_joined_pairs(loaded.graph, team)) { // a few edges may be opposite
    edges = input(comm, team);
    if (pregel::detail::has_some_merged_rows(notes_)) {
      loaded.graph = pregel::DistributedGraph();
      loaded.graph = pregel::build_graph(comm, std::move(edges), options, team);
    }
  }
  loaded.seconds = core::all_reduce_value(comm, watch.seconds(), core::Reduce::max);
  return loaded;
}

const pregel::LoadedGraph& Graph::built_for(const core::Communicator& comm, const jobs::GraphUser& user,
                                            bool with_weights, pregel::Placement placement, const std::string& form,
                                            core::ThreadTeam& team) {
  move_to(comm);
  if (outline_) placement.partitioner = outline_->partitioner; // one owner in all forms
  pregel::BuildOptions options = build_;
  placement.apply_to(options); // a cut that is asked for keeps users with different cuts apart
  pregel::GraphNeeds needs = jobs::plan_graphs({user}, options, with_weights).needs.front();
  // Empty if a form with `has` cannot become one that serves this user too.
  const auto needs_of_both = [&](const FormFacts& known) {
    const pregel::GraphNeeds& has = known.needs;
    const jobs::GraphPlan both = jobs::plan_graphs({{nullptr, has}, {nullptr, needs}}, options, needs.weights);
    const bool loses_cut = known.spans_hosts && !both.copies.empty() &&
                           (needs.hubs != pregel::HubSplit::whole || known.split != pregel::HubSplit::whole);
    const bool can_share = known.name == form && has.weights == needs.weights && both.needs.size() == 1 && !loses_cut;
    return can_share ? std::optional(both.needs.front()) : std::nullopt;
  };
  const auto serves = [&](const FormFacts& known) {
    const pregel::GraphNeeds& has = known.needs;
    const std::optional<pregel::GraphNeeds> wanted = needs_of_both(known);
    return wanted && has.has_push_arcs(directed()) == wanted->has_push_arcs(directed()) &&
           has.out_edges == wanted->out_edges && has.dense == wanted->dense && known.split <= wanted->hubs;
  };
  if (const auto known = std::ranges::find_if(forms_, serves); known != forms_.end()) return known->loaded;
  // A job of several steps needs most forms once, and would hold several times its graph. So a large graph keeps only
  // the forms that it has had to build twice, beside the latest.
  constexpr std::uint64_t kEdgesOfALargeGraph = std::uint64_t{1} << 20;
  const bool is_needed_again = std::ranges::any_of(built_, serves);
  if (outline_ && outline_->edge_count >= kEdgesOfALargeGraph && !is_needed_again)
    forms_.remove_if([](const Form& known) { return !known.was_needed_again; });
  for (auto known = forms_.begin(); known != forms_.end(); ++known) {
    if (const std::optional<pregel::GraphNeeds> wanted = needs_of_both(*known)) {
      needs = *wanted; // one form serves both
      forms_.erase(known);
      break;
    }
  }
  pregel::LoadedGraph loaded = build(comm, needs, placement, team);
  const pregel::DistributedGraph& graph = loaded.graph;
  if (outline_ && loaded.names != outline_->numbering->naming.names) { // the input was numbered again
    const std::shared_ptr<const pregel::NameDirectory>& known = outline_->numbering->naming.names;
    if (pregel::detail::digest_of(comm, known.get(), team) == pregel::detail::digest_of(comm, loaded.names.get(), team))
      loaded.names = known;
    else
      outline_.reset();
  }
  if (!outline_)
    outline_ = {numbering_of(loaded, loaded.names.get()), graph.partitioner, graph.vertex_count, graph.edge_count};
  is_signed_ = loaded.names && loaded.names->order() == pregel::NameOrder::signed_numbers;
  const FormFacts facts{form, needs, graph.cut.split, graph.spans_hosts};
  if (!is_needed_again) built_.push_back(facts);
  return forms_.emplace_back(Form{facts, is_needed_again, std::move(loaded)}).loaded;
}

std::shared_ptr<Numbering> Graph::numbering_of(const pregel::LoadedGraph& loaded, const pregel::NameDirectory* names) {
  const bool has_own_names = names == loaded.names.get();
  const auto is_this_form = [&](const Form& form) { return &form.loaded == &loaded; };
  if (outline_ && has_own_names && std::ranges::any_of(forms_, is_this_form)) return outline_->numbering;
  const pregel::VertexNaming naming{
      has_own_names ? loaded.names : std::make_shared<const pregel::NameDirectory>(*names), loaded.id_type};
  return std::make_shared<Numbering>(Numbering{loaded.graph.comm, naming, loaded.graph.largest_id,
                                               with_absolute_paths(), inputs_, pregel::ids_ascending(loaded.graph)});
}

const pregel::LoadedGraph& Graph::in_own_placement(core::Session& session, const jobs::GraphUser& user,
                                                   bool with_lengths) {
  const pregel::JobOptions job = jobs::job_options_of(options_, session);
  const jobs::MemoryLimit limit(session.world(), options_);
  core::ThreadTeam team(options_.threads);
  const pregel::Placement placement{job.partition, {}, job.layout, job.distribution};
  const auto has_weights = [&] {
    return weighted() || (with_lengths && weights_.origin == pregel::WeightOrigin::lengths);
  };
  const bool expected = has_weights();
  const pregel::LoadedGraph& loaded = built_for(session.world(), user, expected, placement, "", team);
  // Under a memory limit, the edges have only just been read.
  return has_weights() == expected ? loaded : built_for(session.world(), user, !expected, placement, "", team);
}

const Graph::Outline& Graph::outline(core::Session& session, const std::optional<pregel::GraphNeeds>& needs) {
  move_to(session.world());
  if (!outline_)
    (void)in_own_placement(session, needs ? jobs::GraphUser{nullptr, *needs} : jobs::graph_users(options_).front());
  return outline_.value(); // NOLINT(bugprone-unchecked-optional-access): a form has just been built
}

const pregel::LoadedGraph& Graph::form_with_edges(core::Session& session) {
  return in_own_placement(session, {nullptr, {.push = false, .out_edges = true}});
}

pregel::LoadedGraph Graph::in_ranges(const core::Communicator& comm, core::ThreadTeam& team) {
  move_to(comm);
  return build(comm, {.weights = weighted(), .push = false, .out_edges = true}, {pregel::PartitionKind::range}, team);
}

std::uint64_t Graph::save(core::Session& session, const std::string& directory) {
  const pregel::LoadedGraph& loaded = in_own_placement(session, {nullptr, pregel::needs_of_prepared_graphs()}, true);
  require_read_weights(weights_, WeightNeed::declared);
  pregel::detail::require_equal_opposite_weights(notes_);
  return pregel::save_prepared_graph(loaded, directory);
}

} // namespace python
