#include "pregel/detail/job/prepare/graph_source.hpp"

#include <utility>

#include "core/detail/clock.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "io/formats/edge_tables/edge_table.hpp"
#include "io/formats/format.hpp"
#include "io/formats/graph_inputs.hpp"
#include "io/formats/plan_subjects.hpp"
#include "io/formats/reading.hpp"
#include "opposite_edges.hpp"
#include "pregel/detail/io/generators/generators.hpp"
#include "pregel/error.hpp"
#include "weights.hpp"

namespace pregel {
namespace {

void generate_edges(const core::Communicator& comm, const GraphSource& source, core::ThreadTeam& team,
                    GraphEdges& edges) {
  GeneratorSpec spec = parse_generator(source.generator);
  if (source.unweighted) spec.weights = WeightKind::none;
  require_room_for(comm, spec);
  edges.input = core::agree(comm, [&] { return generate(comm, spec, team); });
  edges.build.directed = source.file.directed.value_or(spec.directed);
  edges.build.self_loops = spec.default_self_loops();
  edges.build.multi_edges = spec.default_multi_edges();
  if (spec.weights != WeightKind::none || (source.file.weighted && source.repeated_edges != RepeatedEdges::sum))
    edges.weights.origin = WeightOrigin::requested;
}

/// What the user specifies, else what the file specifies or the properties beside it, else yes unless the graph
/// is bipartite. Collective.
bool is_directed(const core::Communicator& comm, const GraphSource& source, const GraphInput& input) {
  if (source.file.directed) return *source.file.directed;
  if (input.directed) return *input.directed;
  return !source.file.bipartite && is_directed_by_properties(comm, source.file.graph_file);
}

/// Whether `u v` and `v u` may be one edge. They are not if they have times, or in a format that lists each edge of an
/// undirected graph once. Collective.
bool may_list_both_ways(const core::Communicator& comm, const GraphSource& source, const GraphEdges& edges) {
  if (edges.build.directed || source.repeated_edges || source.file.graph_file.empty() || source.file.time_column)
    return false;
  if (edges.input.directed != false) return true;
  const std::string_view format = recognise_format(comm, source.file).name;
  return format != "graphml" && format != "hdf5" && format != "prepared";
}

/// Collective.
bool has_only_ends(const core::Communicator& comm, ReadOptions options) {
  options.weighted = false;
  return options.columns.size() < 3 && recognise_format(comm, options).dialect &&
         open_edge_table(comm, options).table.layout().columns.size() == 2;
}

/// Local.
WeightOrigin origin_of_read_weights(const ReadOptions& options, const GraphInput& input) {
  if (options.weighted) return WeightOrigin::requested;
  if (!options.weights_if_declared || !input.edges.weighted()) return WeightOrigin::none;
  return detail::chosen_in(input.notes.plan, detail::kFoundLengths).empty() ? WeightOrigin::declared
                                                                            : WeightOrigin::lengths;
}

/// A Graphalytics data set that is smaller than its properties say has been cut off. Collective.
void require_promised_size(const core::Communicator& comm, const ReadOptions& options, const GraphInput& input) {
  const bool has_other_vertices =
      options.vertex_file && !options.vertex_file->starts_with(stem_of(options.graph_file).value_or("") + ".v");
  if (!options.where.empty() || options.skip_nulls || has_other_vertices || !stem_of(options.graph_file)) return;
  const std::vector<std::string> wrong = wrong_properties(comm, options.graph_file, input);
  core::agree(comm, [&] {
    if (!wrong.empty())
      throw core::InputError(wrong.front() + "; fetch the data set again, or correct or delete this line");
  });
}

void read_file(const core::Communicator& comm, const GraphSource& source, core::ThreadTeam& team, GraphEdges& edges) {
  ReadOptions options = source.file;
  options.limits.in_order = options.limits.in_order || source.repeated_edges == RepeatedEdges::first;
  if (options.weighted && source.repeated_edges == RepeatedEdges::sum) options.weighted = !has_only_ends(comm, options);
  const bool is_prepared = is_prepared_graph(options.graph_file);
  if (is_prepared) edges.weights = detail::saved_weights(PreparedGraph(comm, options.graph_file), source);
  if (is_prepared || source.unweighted) detail::look_for(detail::WeightNeed::none, options);
  options.weighted = options.weighted || edges.weights.origin != WeightOrigin::none;
  edges.input = read_graph(comm, options, team);
  require_promised_size(comm, options, edges.input);
  if (!is_prepared) edges.weights.origin = origin_of_read_weights(options, edges.input);
  edges.notes = edges.input.notes;
  edges.build.directed = is_directed(comm, source, edges.input);
  edges.build.self_loops = SelfLoops::keep;
  edges.build.multi_edges = MultiEdges::keep;
}

void renumber_vertices(const core::Communicator& comm, const GraphSource& source, GraphEdges& edges) {
  const GraphInput& input = edges.input;
  const bool begins_elsewhere =
      source.first_id != 0 && input.names == nullptr && input.contiguous_first != source.first_id;
  if (!source.renumber && !begins_elsewhere) return;
  if (input.names)
    refuse_on_all_ranks(input.description + ": vertices that have names or negative ids are not renumbered");
  edges.notes.id_type.clear();
  edges.input = renumber(comm, std::move(edges.input), source.renumber.value_or(NewOrder::ascending), source.first_id,
                         source.keep_old_ids ? &edges.old_ids : nullptr);
}

} // namespace

bool is_directed_by_properties(const core::Communicator& comm, const std::string& graph_file) {
  const bool directed =
      core::agree(comm, [&] { return comm.rank() != 0 || directed_by_properties(graph_file).value_or(true); });
  return core::broadcast_value(comm, directed, 0);
}

std::optional<PreparedGraph> find_prepared_graph(const core::Communicator& comm, const GraphSource& source) {
  const ReadOptions& file = source.file;
  const bool as_it_is = !source.self_loops && !source.repeated_edges && !source.largest_component && !source.renumber &&
                        source.first_id == 0 && !file.vertex_file && file.where.empty() && !file.skip_nulls &&
                        !file.bipartite && !file.decimal_comma && !file.unquoted;
  if (!as_it_is || !is_prepared_graph(file.graph_file)) return std::nullopt;
  PreparedGraph graph(comm, file.graph_file);
  const GraphSize size = graph.size();
  // What does not go together is refused by the reader of such files.
  const bool as_asked = (!file.directed || file.directed == size.directed) && (!file.weighted || size.weighted) &&
                        has_ids_for(graph, file);
  if (!as_asked) return std::nullopt;
  return graph;
}

Placement placement_for(const core::Communicator& comm, const GraphSource& source, const Placement& asked) {
  const bool keeps_ids = !source.renumber && source.first_id == 0;
  if (!keeps_ids || !is_prepared_graph(source.file.graph_file)) return asked;
  return PreparedGraph(comm, source.file.graph_file).placement_for(asked);
}

void set_policies(const GraphSource& source, BuildOptions& build) {
  if (source.self_loops) build.self_loops = *source.self_loops;
  if (!source.repeated_edges) return;
  build.multi_edges = *source.repeated_edges == RepeatedEdges::keep ? MultiEdges::keep : MultiEdges::drop;
}

GraphInput clean_edges(const core::Communicator& comm, const GraphSource& source, GraphInput input, bool directed,
                       core::ThreadTeam& team) {
  if (source.repeated_edges == RepeatedEdges::first || source.repeated_edges == RepeatedEdges::sum) {
    const auto weight = source.repeated_edges == RepeatedEdges::sum ? MergedWeight::sum : MergedWeight::first;
    input = merge_repeats(comm, std::move(input), !directed, weight);
  }
  if (source.largest_component) input = keep_largest_component(comm, std::move(input), team);
  return input;
}

GraphEdges read_edges(const core::Communicator& comm, const GraphSource& source, core::ThreadTeam& team) {
  core::barrier(comm);
  const core::Stopwatch watch;
  const core::detail::InputScope scope = detail::scope_of_graph(comm, source.file);
  GraphEdges edges;
  if (source.file.graph_file.empty())
    generate_edges(comm, source, team, edges);
  else
    read_file(comm, source, team, edges);
  set_policies(source, edges.build);
  if (may_list_both_ways(comm, source, edges)) {
    const auto search = source.file.edge_rows ? detail::OppositeSearch::all_or_none : detail::OppositeSearch::any;
    detail::merge_opposite_edges(comm, edges.input.edges, search, edges.notes, team);
  }
  edges.weights.origin = detail::merged_origin(edges.weights.origin, source);
  edges.weighted = edges.weights.origin != WeightOrigin::none;
  if (edges.weights.origin == WeightOrigin::counts)
    edges.notes.plan.choose(detail::kCountedRepeats, "counted as weights", tables::Basis::stated);
  edges.input = clean_edges(comm, source, std::move(edges.input), edges.build.directed, team);
  renumber_vertices(comm, source, edges);
  edges.read_seconds = core::all_reduce_value(comm, watch.seconds(), core::Reduce::max);
  return edges;
}

LoadedGraph load_graph(const core::Communicator& comm, const GraphSource& source, GraphNeeds needs,
                       const Placement& placement, core::ThreadTeam& team) {
  core::barrier(comm);
  const core::Stopwatch watch;
  const core::detail::InputScope scope = detail::scope_of_graph(comm, source.file);
  const std::optional<PreparedGraph> prepared = find_prepared_graph(comm, source);
  // Counts may be taken for lengths, so a saved graph gives them only on request.
  const auto keeps = [&](const EdgeWeights& weights) {
    const bool wants_counts = source.file.weighted || source.repeated_edges == RepeatedEdges::sum;
    return needs.weights && weights.origin != WeightOrigin::none &&
           (weights.origin != WeightOrigin::counts || wants_counts);
  };
  if (prepared) {
    GraphNeeds found = needs;
    found.weights = keeps(detail::saved_weights(*prepared, source));
    if (prepared->serves(found, placement)) return prepared->load(found, placement, team);
  }
  GraphEdges edges = read_edges(comm, source, team);
  needs.weights = keeps(edges.weights);
  edges.build.needs = needs;
  placement_for(comm, source, placement).apply_to(edges.build);
  LoadedGraph loaded;
  loaded.names = edges.input.names;
  loaded.description = edges.input.description;
  loaded.id_type = edges.notes.id_type;
  loaded.weights = edges.weights;
  loaded.graph = build_graph(comm, std::move(edges.input), edges.build, team);
  loaded.seconds = core::all_reduce_value(comm, watch.seconds(), core::Reduce::max);
  return loaded;
}

} // namespace pregel
