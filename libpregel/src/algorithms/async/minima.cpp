// Shortest paths, breadth-first search and components without barriers. Each vertex ends with the minimum over all paths
// to it, whatever the order of relaxations, so the bits are those of the run with barriers. By priority a rank relaxes
// in the order of Dijkstra's algorithm, as far as it knows the distances.
#include <algorithm>
#include <cstdint>
#include <span>

#include "algorithms/edge_weights.hpp"
#include "algorithms/spreading_programs.hpp"
#include "pregel/async/async_program.hpp"

namespace pregel {
namespace {

/// With barriers the superstep is the depth (bfs.cpp); here the depth travels.
struct Depths {
  using Value = std::int64_t;
  using Message = std::int64_t;
  static constexpr bool async_safe = true;
  static Message combine(Message a, Message b) { return std::min(a, b); }
  static bool wakes(Value depth, Message offered) { return offered < depth; }
  static double priority(Message depth) { return static_cast<double>(depth); }

  GlobalId source;

  void compute(Vertex<Depths>& vertex, std::span<const Message> messages, Context& context) const {
    vertex.vote_to_halt();
    if (context.superstep() == 0) vertex.value() = kUnreachableDepth;
    Value depth = context.superstep() == 0 && vertex.id() == source ? 0 : kUnreachableDepth;
    for (const Message m : messages) depth = std::min(depth, m);
    if (depth >= vertex.value()) return;
    vertex.value() = depth;
    vertex.send_to_neighbors(depth + 1);
  }
};

FormRun run_sssp(const DistributedGraph& graph, core::ThreadTeam& team, const FormOptions& options,
                 const RunOptions& run_options) {
  require_non_negative_weights(graph, options.algorithm.names, "shortest paths need");
  AsyncEngine<ShortestPaths> engine(graph, {{options.algorithm.source.value_or(kNoVertex)}}, team, run_options,
                                    options.async);
  FormRun done = run_form(graph, engine, "distance");
  require_finite_sums(graph, options.algorithm.names, engine.values());
  return done;
}

FormRun run_bfs(const DistributedGraph& graph, core::ThreadTeam& team, const FormOptions& options,
                const RunOptions& run_options) {
  AsyncEngine<Depths> engine(graph, {options.algorithm.source.value_or(kNoVertex)}, team, run_options, options.async);
  return run_form(graph, engine, "depth");
}

FormRun run_wcc(const DistributedGraph& graph, core::ThreadTeam& team, const FormOptions& options,
                const RunOptions& run_options) {
  AsyncEngine<PropagatedLabels> engine(graph, {}, team, run_options, options.async);
  return run_form(graph, engine, "component");
}

} // namespace

AsyncForm sssp_form() {
  return {.schedule = Schedule::priority, .resumes_in_auto = true, .run = run_sssp};
}

AsyncForm bfs_form() {
  return {.schedule = Schedule::priority, .run = run_bfs};
}

AsyncForm wcc_form() {
  return {.needs = {.path = MessagePath::both_ways}, .schedule = Schedule::priority, .run = run_wcc};
}

} // namespace pregel
