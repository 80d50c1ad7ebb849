#include "weights.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>

#include <fmt/format.h>

#include "core/run/option_name.hpp"
#include "io/formats/edge_tables/edge_table.hpp"
#include "io/formats/format.hpp"
#include "io/formats/plan_subjects.hpp"
#include "opposite_edges.hpp"
#include "pregel/detail/engine/program/program_fields.hpp"
#include "pregel/detail/io/generators/generators.hpp"
#include "pregel/error.hpp"

namespace pregel::detail {
namespace {

// NetworkX's functions for these have the default weight="weight".
constexpr std::array<std::string_view, 2> kUsersOfLengths{"sssp", "msf"};
// The last one needs weights only with its option.
constexpr std::array<std::string_view, 5> kUsersOfDeclaredWeights{"pagerank", "ppr", "louvain", "leiden", "similarity"};

/// Collective.
WeightOrigin origin_in_head(const core::Communicator& comm, const ReadOptions& file) {
  if (file.weighted) return WeightOrigin::requested;
  if (!file.weights_if_declared) return WeightOrigin::none;
  const Format& format = recognise_format(comm, file);
  if (format.describes_vertices) return WeightOrigin::none; // only the whole file tells
  if (!format.dialect) return size_of(comm, file).weighted ? WeightOrigin::declared : WeightOrigin::none;
  const EdgeColumns columns = open_edge_table(comm, file).columns;
  if (!columns.weighted) return WeightOrigin::none;
  return columns.declares_weights ? WeightOrigin::declared : WeightOrigin::lengths;
}

/// False if the search for weights has no effect on how the file is read. Collective.
bool may_have_weights(const core::Communicator& comm, const ReadOptions& file) {
  const bool is_table = recognise_format(comm, file).dialect.has_value();
  try {
    return !is_table || origin_in_head(comm, file) != WeightOrigin::none;
  } catch (const core::InputError&) {
    return true;
  }
}

/// Whether reading lengths has given the graph other edges or counts than it has without them. Local.
bool lengths_change_graph(const GraphSource& source, const GraphEdges& edges) {
  if (edges.weights.origin != WeightOrigin::lengths || is_prepared_graph(source.file.graph_file)) return false;
  return source.repeated_edges == RepeatedEdges::sum || has_unequal_opposite_weights(edges.notes) ||
         (edges.notes.rows && edges.notes.rows->with_null != 0);
}

} // namespace

WeightNeed usual_weights(const Algorithm& algorithm, const GraphNeeds& needs, bool has_edge_columns) {
  if (!algorithm.reads.weights && !needs.weights) return WeightNeed::none;
  if (algorithm.meaning.accuracy == Accuracy::unknown) // a user's program
    return has_edge_columns || has_field(algorithm, FieldRole::edge_column) ? WeightNeed::declared
                                                                            : WeightNeed::lengths;
  if (std::ranges::contains(kUsersOfLengths, algorithm.name)) return WeightNeed::lengths;
  return std::ranges::contains(kUsersOfDeclaredWeights, algorithm.name) ? WeightNeed::declared : WeightNeed::none;
}

bool reads_strengths(const Algorithm& algorithm, const GraphNeeds& needs) {
  return (algorithm.reads.weights || needs.weights) && algorithm.meaning.weights != WeightUse::lengths;
}

bool uses_weights(const Algorithm& algorithm, const GraphNeeds& needs, const EdgeWeights& weights,
                  bool has_edge_columns) {
  const WeightNeed usual = usual_weights(algorithm, needs, has_edge_columns);
  const bool uses_sums = reads_strengths(algorithm, needs);
  require_read_weights(weights, usual);
  switch (weights.origin) {
    case WeightOrigin::none: return false;
    case WeightOrigin::counts:
      if (uses_sums) require_read_weights(weights, WeightNeed::declared);
      return uses_sums;
    case WeightOrigin::lengths: return usual == WeightNeed::lengths;
    case WeightOrigin::declared: return usual != WeightNeed::none;
    case WeightOrigin::sums: return usual != WeightNeed::none || uses_sums;
    case WeightOrigin::requested: break;
  }
  return true;
}

void require_read_weights(const EdgeWeights& weights, WeightNeed need) {
  if (need != WeightNeed::none && !weights.why_no_weights.empty()) refuse_on_all_ranks(weights.why_no_weights);
  if (need == WeightNeed::lengths && !weights.why_no_lengths.empty()) refuse_on_all_ranks(weights.why_no_lengths);
}

void look_for(WeightNeed need, ReadOptions& file) {
  file.weights_if_declared = need != WeightNeed::none;
  file.weights_are_lengths = need == WeightNeed::lengths;
}

WeightOrigin merged_origin(WeightOrigin origin, const GraphSource& source) {
  if (source.repeated_edges != RepeatedEdges::sum) return origin;
  if (origin == WeightOrigin::none) return WeightOrigin::counts;
  return origin == WeightOrigin::declared ? WeightOrigin::sums : origin;
}

EdgeWeights contracted_weights(const EdgeWeights& weights) {
  require_read_weights(weights, WeightNeed::declared);
  const WeightOrigin added = weights.origin == WeightOrigin::lengths ? WeightOrigin::none : weights.origin;
  return {merged_origin(added, {.repeated_edges = RepeatedEdges::sum})};
}

EdgeWeights saved_weights(const PreparedGraph& graph, const GraphSource& source) {
  const ReadOptions& file = source.file;
  EdgeWeights weights = graph.weights();
  if (source.unweighted) return {};
  if (weights.origin == WeightOrigin::counts) {
    const bool is_asked_for = file.weighted || source.repeated_edges == RepeatedEdges::sum;
    return graph.is_weighted_on_request() && !is_asked_for ? EdgeWeights() : weights;
  }
  if (weights.origin == WeightOrigin::none) return weights;
  if (file.weighted) return {WeightOrigin::requested};
  if (graph.is_weighted_on_request() || weights.origin == WeightOrigin::lengths)
    return {file.weights_are_lengths ? WeightOrigin::lengths : WeightOrigin::none};
  if (weights.origin == WeightOrigin::sums) return weights;
  return {file.weights_if_declared ? WeightOrigin::declared : WeightOrigin::none};
}

EdgeWeights expected_weights(const core::Communicator& comm, const GraphSource& source) {
  EdgeWeights weights;
  if (is_prepared_graph(source.file.graph_file))
    weights = saved_weights(PreparedGraph(comm, source.file.graph_file), source);
  else if (!source.file.graph_file.empty())
    weights.origin = origin_in_head(comm, source.file);
  else if (!source.unweighted && parse_generator(source.generator).weights != WeightKind::none)
    weights.origin = WeightOrigin::requested;
  weights.origin = merged_origin(weights.origin, source);
  return weights;
}

GraphEdges read_edges_for_any_algorithm(const core::Communicator& comm, GraphSource& source, core::ThreadTeam& team) {
  if (source.file.graph_file.empty() || source.file.weighted || source.unweighted)
    return read_edges(comm, source, team);
  EdgeWeights unread;
  const auto read = [&](WeightNeed need, std::string& why_not) -> std::optional<GraphEdges> {
    look_for(need, source.file);
    try {
      return read_edges(comm, source, team);
    } catch (const core::InputError& refusal) { // on all ranks
      if (!may_have_weights(comm, source.file)) throw;
      why_not = refusal.what();
      return std::nullopt;
    }
  };
  std::optional<GraphEdges> edges = read(WeightNeed::lengths, unread.why_no_lengths);
  if (edges && !lengths_change_graph(source, *edges)) return std::move(*edges);
  if (edges) {
    unread.has_lengths = true;
    unread.why_no_lengths = fmt::format("{}: {} holds lengths, which were not read; read the graph with {}, or give {}",
                                        source.file.graph_file, chosen_in(edges->notes.plan, kWeightColumn),
                                        core::option_name("weighted"), core::option_name("unweighted"));
    edges.reset();
  }
  edges = read(WeightNeed::declared, unread.why_no_weights);
  if (!edges) {
    look_for(WeightNeed::none, source.file);
    edges = read_edges(comm, source, team);
  }
  unread.origin = edges->weights.origin;
  edges->weights = std::move(unread);
  return std::move(*edges);
}

} // namespace pregel::detail
