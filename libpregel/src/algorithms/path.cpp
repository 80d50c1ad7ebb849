#include <algorithm>
#include <limits>
#include <span>
#include <variant>

#include "core/mpi/collectives.hpp"
#include "pregel/detail/engine/program/algorithm.hpp"
#include "pregel/error.hpp"

namespace pregel {
namespace {

struct Link {
  GlobalId vertex, parent;
  double weight; // of the edge from parent to vertex
};

const std::vector<GlobalId>& parents_in(const ResultTable& result) {
  for (const NamedColumn& column : result.columns)
    if (column.name == "parent") return std::get<std::vector<GlobalId>>(column.values);
  throw GraphError("a path needs a result with a column `parent`");
}

/// The lightest edge from `source` to local vertex `target`.
double lightest(const DistributedGraph& graph, GlobalId source, LocalId target) {
  double least = std::numeric_limits<double>::infinity();
  const Rows<Slot>& arcs = graph.in_arcs;
  for (std::uint64_t a = arcs.start(index(target)); a < arcs.start(index(target) + std::size_t{1}); ++a) {
    if (graph.id_at(index(arcs.entries[a])) == source) least = std::min(least, arcs.weights[a]);
  }
  return least;
}

/// From `vertex` back to the source, or as far as this rank owns the vertices. Local.
std::vector<Link> links_here(const DistributedGraph& graph, const ResultTable& result,
                             const std::vector<GlobalId>& parents, GlobalId vertex) {
  std::vector<Link> links;
  for (std::optional<LocalId> local = graph.find(vertex); local; local = graph.find(vertex)) {
    const auto row = std::ranges::lower_bound(result.ids, vertex) - result.ids.begin();
    const GlobalId parent = parents[static_cast<std::size_t>(row)];
    const bool has_edge = parent != vertex && parent != kNoVertex;
    links.push_back({vertex, parent, has_edge ? lightest(graph, parent, *local) : 0.0});
    if (!has_edge) break;
    vertex = parent;
  }
  return links;
}

} // namespace

std::vector<PathStep> path_to(const DistributedGraph& graph, const ResultTable& result, GlobalId target) {
  const std::vector<GlobalId>& parents = parents_in(result);
  std::vector<PathStep> path;
  for (GlobalId vertex = target;;) {
    const std::vector<Link> mine = links_here(graph, result, parents, vertex);
    const std::vector<Link> links = core::all_gather_varying(*graph.comm, std::span<const Link>(mine));
    if (links.empty()) throw GraphError("there is no vertex " + std::to_string(number(vertex)) + " to find a path to");
    for (const Link& link : links) path.push_back({link.vertex, link.weight});
    if (links.back().parent == kNoVertex) return {};
    if (links.back().parent == links.back().vertex) break;
    vertex = links.back().parent;
  }
  std::ranges::reverse(path);
  return path;
}

} // namespace pregel
