// Triangles through every vertex, and their number over the graph: the count of each edge's common neighbours along a
// degree order (Schank, Wagner, "Finding, counting and listing all triangles in large graphs", WEA 2005), distributed
// as triangle_program.hpp explains. Directions, loops and repeated edges are ignored.
#include <utility>

#include "algorithms/kernel_support.hpp"
#include "core/run/option_name.hpp"
#include "pregel/error.hpp"
#include "triangle_program.hpp"

namespace pregel {
namespace {

/// The `column` gets value_of(program, v) for each vertex. Collective.
template <class Result, class Column>
[[nodiscard]] Result run_triangles(Column Result::*column, const DistributedGraph& graph, core::ThreadTeam& team,
                                   const RunOptions& run_options, const TriangleProgramOptions& options,
                                   auto value_of) {
  TriangleProgram program(graph, options);
  Result result;
  result.report = run_part_program(program, graph, team, run_options);
  if (!program.complete() && graph.vertex_count != 0) refuse_cut_short("all triangles were counted");
  result.ids = ids_ascending(graph);
  for (const LocalId v : graph.ascending) (result.*column).push_back(std::invoke(value_of, program, v));
  return result;
}

} // namespace

GraphNeeds TrianglesOptions::needs() const {
  return {.path = MessagePath::both_ways, .push = false};
}

ResultTable TrianglesResult::table() && {
  return table_of(std::move(ids), NamedColumn{"triangles", std::move(triangles)});
}

TrianglesResult triangles(const DistributedGraph& graph, core::ThreadTeam& team, const TrianglesOptions& /*options*/,
                          const RunOptions& run_options) {
  const auto count = [](const TriangleProgram& program, LocalId v) { return program.counts()[index(v)]; };
  return run_triangles(&TrianglesResult::triangles, graph, team, run_options, {}, count);
}

/// The lists of a round, which go to the ranks where their vertices have mirrors.
static double bytes_of_travelling_lists(const AlgorithmOptions& /*options*/, const GraphShare& share) {
  constexpr double kBytesOfAnEntry = 9; // as it is packed, sent and received
  const double entries = std::min(share.edges, static_cast<double>(TriangleProgramOptions{}.entries_per_round));
  return entries * kBytesOfAnEntry * (share.slots - share.vertices) / std::max(1.0, share.vertices);
}

Algorithm triangles_algorithm() {
  return entry_of({.name = "triangles",
                   .summary = "triangle count, per vertex and in total",
                   .cost_growth = 0.23,
                   .lacks = {"combiner off", "log-messages", "overlap-exchange"},
                   .incremental_form = &kIncrementalTriangles,
                   .further_bytes = bytes_of_travelling_lists},
                  triangles, no_options<TrianglesOptions>);
}

GraphNeeds LccOptions::needs() const {
  return {.path = MessagePath::both_ways, .directions = true, .push = false};
}

ResultTable LccResult::table() && {
  return table_of(std::move(ids), NamedColumn{"clustering", std::move(clustering)});
}

LccResult lcc(const DistributedGraph& graph, core::ThreadTeam& team, const LccOptions& /*options*/,
              const RunOptions& run_options) {
  require_directions_alone(graph, "lcc");
  const TriangleProgramOptions options{.weigh_sides = graph.directed, .mean_clustering = true};
  return run_triangles(&LccResult::clustering, graph, team, run_options, options, &TriangleProgram::clustering);
}

Algorithm lcc_algorithm() {
  return entry_of({.name = "lcc",
                   .summary = "local clustering coefficients and their mean",
                   .cost_growth = 0.23,
                   .lacks = {"combiner off", "log-messages", "overlap-exchange"},
                   .further_bytes = bytes_of_travelling_lists},
                  lcc, no_options<LccOptions>);
}

} // namespace pregel
