// The layers of a graph network on a rank's part of an undirected graph, with all neighbours and weighted arcs:
//
//   gcn    H' = D^-1/2 (A + I) D^-1/2 H W + b       (Kipf, Welling, ICLR 2017)
//   sage   H' = H W1 + D^-1 A H W2 + b              (Hamilton, Ying, Leskovec, NIPS 2017; the mean aggregator)
//
// ReLU lies between layers, and dropout before each. Rows are multiplied by the weights before they travel.
//
// A gradient is a sum over all vertices. Each addend is rounded to a grid so coarse that no sum of doubles rounds again.
// The order of adding then does not matter, and any all-reduce gives the same bits on any ranks and threads.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "collectives/all_reduce.hpp"
#include "labelled_vertices.hpp"
#include "pregel/part/graph_part.hpp"

namespace learn {

struct NetworkShape {
  bool is_sage = false;
  std::vector<std::size_t> widths; ///< of the features, the hidden layers and the classes
  double dropout = 0;
  std::uint64_t seed = 1;

  [[nodiscard]] std::size_t layers() const noexcept { return widths.size() - 1; }
  /// Of a layer's matrix; its last row is the bias.
  [[nodiscard]] std::size_t columns(std::size_t layer) const noexcept { return widths[layer + 1] * (is_sage ? 2 : 1); }
  /// Where a layer's matrix begins in the parameters; for layers(), their number.
  [[nodiscard]] std::size_t offset(std::size_t layer) const noexcept {
    return layer == 0 ? 0 : offset(layer - 1) + (widths[layer - 1] + 1) * columns(layer - 1);
  }
  [[nodiscard]] std::vector<float> start_parameters() const;
};

/// Members that take the part are collective.
class GraphNetwork {
 public:
  /// `shape` and `vertices` must outlive it. InputError for a negative weight.
  GraphNetwork(pregel::GraphPart& part, const NetworkShape& shape, const LabelledVertices& vertices);

  /// Layers in ascending order. `epoch` decides the dropout; there is none without it.
  void forward(pregel::GraphPart& part, std::size_t layer, std::span<const float> parameters,
               std::optional<std::uint64_t> epoch);
  /// After the last layer: the probabilities of a vertex's classes.
  [[nodiscard]] std::span<const float> probabilities(std::size_t v) const {
    return std::span(outputs_.back()).subspan(v * shape_.widths.back(), shape_.widths.back());
  }
  /// Then layers in descending order. Sets the layer's part of the gradient of the loss, summed over the training vertices.
  void backward(pregel::GraphPart& part, std::size_t layer, std::span<const float> parameters,
                std::span<double> gradient);

 private:
  template <class Visit>
  void for_each_input(std::size_t layer, std::size_t v, const Visit& visit) const;
  template <class Body>
  void for_each_vertex(pregel::GraphPart& part, const Body& body) const;
  /// Replaces the rows of messages_ by their sums over the neighbours, times `factors`; for gcn each vertex is its own.
  void propagate(pregel::GraphPart& part, std::size_t width, std::span<const float> factors);
  void sum_gradient(pregel::GraphPart& part, std::size_t layer, std::span<double> gradient);

  const pregel::DistributedGraph& graph_;
  const NetworkShape& shape_;
  const LabelledVertices& vertices_;
  std::optional<collectives::AllReducer> reducer_;
  std::vector<float> factors_; // by vertex: D^-1/2 or D^-1
  std::optional<std::uint64_t> epoch_;
  std::vector<std::vector<float>> outputs_; // of each layer
  std::vector<float> products_;             // of inputs and weights; on the way back, the derivatives by them
  std::vector<float> errors_;               // derivatives by a layer's outputs
  std::vector<float> messages_, sums_;      // by slot, and by vertex
};

} // namespace learn
