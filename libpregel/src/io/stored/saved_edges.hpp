// The edges of a graph that changes, as lists in the table "vertices" of a run's state.
#pragma once

#include <algorithm>
#include <cmath>
#include <vector>

#include "graph/cells.hpp"
#include "pregel/detail/graph/input/graph_input.hpp"

namespace pregel {

/// The columns "neighbours" and "weights". All members are local.
class SavedEdges {
 public:
  /// Which end of an edge is in the list; the other is the row's "id".
  enum class End { source, target };

  explicit SavedEdges(bool weighted) : weighted_(weighted) {}

  void begin_row() { counts_.push_back(0); }
  void add(GlobalId neighbour, double weight) {
    ++counts_.back();
    neighbours_.push_back(neighbour);
    if (weighted_) weights_.push_back(weight);
  }
  void add_to(core::checkpoint::Table& vertices) const {
    vertices.add_list<GlobalId>("neighbours", counts_, neighbours_);
    if (weighted_) vertices.add_list<double>("weights", counts_, weights_);
  }

  /// The vertices and edges of such a table; core::Error if it has none.
  [[nodiscard]] static GraphInput read(const core::checkpoint::Table& vertices, bool weighted, End listed) {
    const auto ids = cells_of<GlobalId>(vertices, "id"), neighbours = vertices.column<GlobalId>("neighbours");
    const auto weights = weighted ? vertices.column<double>("weights") : std::span<const double>();
    const auto finite =
        static_cast<std::size_t>(std::ranges::count_if(weights, [](double w) { return std::isfinite(w); }));
    if ((weighted && (finite != weights.size() || finite != neighbours.size())) ||
        std::ranges::count(ids, kNoVertex) + std::ranges::count(neighbours, kNoVertex) != 0)
      throw GraphError("the checkpoint has edges that no graph can have");
    GraphInput input;
    input.edges = EdgeBlocks(weighted);
    input.vertices.assign(ids.begin(), ids.end());
    const std::span<const std::uint64_t> counts = vertices.counts("neighbours");
    for (std::size_t row = 0, e = 0; row < ids.size(); ++row) {
      for (const std::size_t end = e + counts[row]; e < end; ++e) {
        const Edge edge = listed == End::target ? Edge{ids[row], neighbours[e]} : Edge{neighbours[e], ids[row]};
        input.edges.append(edge, weighted ? weights[e] : 1);
      }
    }
    return input;
  }

 private:
  bool weighted_;
  std::vector<std::uint64_t> counts_;
  std::vector<GlobalId> neighbours_;
  std::vector<double> weights_;
};

} // namespace pregel
