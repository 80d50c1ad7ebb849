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

/// Runs a TriangleProgram; `take(result, program)` fills the column. Collective.
template <class Result, class Take>
[[nodiscard]] Result run_triangles(const DistributedGraph& graph, core::ThreadTeam& team, const RunOptions& run_options,
                                   const TriangleProgramOptions& options, Take&& take) {
  TriangleProgram program(graph, options);
  Result result;
  result.report = run_part_program(program, graph, team, run_options);
  if (!program.complete() && graph.vertex_count != 0) refuse_cut_short("all triangles were counted");
  result.ids = ids_ascending(graph);
  take(result, std::as_const(program));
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
  return run_triangles<TrianglesResult>(graph, team, run_options, {},
                                        [&](TrianglesResult& result, const TriangleProgram& program) {
                                          result.triangles = rows(graph, program.counts());
                                        });
}

Algorithm triangles_algorithm() {
  return entry_of({.name = "triangles", .summary = "triangle count, per vertex and in total", .cost_growth = 0.23},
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
  return run_triangles<LccResult>(graph, team, run_options, options,
                                  [&](LccResult& result, const TriangleProgram& program) {
                                    for (const LocalId v : graph.ascending)
                                      result.clustering.push_back(program.clustering(v));
                                  });
}

Algorithm lcc_algorithm() {
  return entry_of({.name = "lcc", .summary = "local clustering coefficients and their mean", .cost_growth = 0.23}, lcc,
                  no_options<LccOptions>);
}

} // namespace pregel
