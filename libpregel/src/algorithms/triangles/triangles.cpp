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
[[nodiscard]] AlgorithmRun count_triangles(const char* column, const DistributedGraph& graph, core::ThreadTeam& team,
                                           const RunOptions& run_options, const TriangleProgramOptions& options,
                                           auto value_of) {
  TriangleProgram program(graph, options);
  RunReport report = run_part_program(program, graph, team, run_options);
  if (!program.complete() && graph.vertex_count != 0) refuse_cut_short("all triangles were counted");
  std::vector<std::invoke_result_t<decltype(value_of), const TriangleProgram&, LocalId>> cells;
  for (const LocalId v : graph.ascending) cells.push_back(std::invoke(value_of, program, v));
  return {std::move(report), table_of(ids_ascending(graph), NamedColumn{column, std::move(cells)})};
}

} // namespace

static AlgorithmRun run_triangles(const DistributedGraph& graph, core::ThreadTeam& team,
                                  const AlgorithmOptions& /*options*/, const RunOptions& run_options) {
  const auto count = [](const TriangleProgram& program, LocalId v) { return program.counts()[index(v)]; };
  return count_triangles("triangles", graph, team, run_options, {}, count);
}

/// The lists of a round, which go to the ranks where their vertices have mirrors.
static MemoryUse memory_of_travelling_lists(const AlgorithmOptions& /*options*/, const GraphShare& share) {
  constexpr double kBytesOfAnEntry = 9; // as it is packed, sent and received
  const double entries = std::min(share.edges, static_cast<double>(TriangleProgramOptions{}.entries_per_round));
  const double lists = entries * kBytesOfAnEntry * (share.slots - share.vertices) / std::max(1.0, share.vertices);
  constexpr double kBytesOfAThread = 10; // for each slot: its marks and counts
  return {.per_vertex = 8, .further = lists + kBytesOfAThread * share.threads * share.slots};
}

Algorithm triangles_algorithm() {
  return {.name = "triangles",
          .summary = "triangle count, per vertex and in total",
          .capabilities = {.lacks = {"combiner off", "log-messages", "overlap-exchange"},
                           .incremental_form = &kIncrementalTriangles},
          .meaning = {.accuracy = Accuracy::exact},
          .time = {.growth = 0.23},
          .needs = always(GraphNeeds{.path = MessagePath::both_ways, .push = false}),
          .memory = memory_of_travelling_lists,
          .run = run_triangles};
}

static AlgorithmRun run_lcc(const DistributedGraph& graph, core::ThreadTeam& team, const AlgorithmOptions& /*options*/,
                            const RunOptions& run_options) {
  require_directions_alone(graph, "lcc");
  const TriangleProgramOptions options{.weigh_sides = graph.directed, .mean_clustering = true};
  return count_triangles("clustering", graph, team, run_options, options, &TriangleProgram::clustering);
}

Algorithm lcc_algorithm() {
  return {.name = "lcc",
          .summary = "local clustering coefficients and their mean",
          .capabilities = {.lacks = {"weighted", "combiner off", "log-messages", "overlap-exchange"}},
          .meaning = {.accuracy = Accuracy::exact},
          .time = {.growth = 0.23},
          .needs = always(GraphNeeds{.path = MessagePath::both_ways, .directions = true, .push = false}),
          .memory = memory_of_travelling_lists,
          .run = run_lcc};
}

} // namespace pregel
