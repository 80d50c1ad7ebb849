// Weighted random walks with the bias of node2vec (Grover, Leskovec, KDD 2016), for the rank that will learn from them.
//
// A walk stays on that rank, which asks the owner of the current vertex for a neighbour. The bias is applied by rejection,
// as in the kernel random-walk: where it matters, the owner of the vertex before is asked whether it knows the candidate.
// Draws are a function of the walk's seed, the step and the trial.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "algorithms/walk_bias.hpp"
#include "pregel/part/graph_part.hpp"

namespace learn {

struct WalkStart {
  pregel::GlobalId vertex;
  std::uint64_t seed;
};

class Walker {
 public:
  /// Follows out_edges if the graph has them, else in_arcs. InputError for a negative weight. Collective.
  Walker(pregel::GraphPart& part, std::size_t length, double p, double q);

  /// `length` vertices for each start; kNoVertex behind a vertex that no edge leaves. Collective.
  [[nodiscard]] std::vector<pregel::GlobalId> walk(pregel::GraphPart& part, std::span<const WalkStart> starts) const;

 private:
  /// For a neighbour drawn by `number`, or whether `number` is a neighbour.
  struct Question {
    pregel::GlobalId vertex;
    std::uint64_t number, is_test;
  };

  /// The neighbour; kNoVertex if there is none.
  [[nodiscard]] pregel::GlobalId answer(const Question& question, std::uint32_t v) const;
  [[nodiscard]] pregel::GlobalId neighbour(std::uint64_t arc) const noexcept;

  const pregel::DistributedGraph& graph_;
  std::size_t length_;
  pregel::detail::WalkBias bias_;
  std::span<const std::uint64_t> offsets_;
  std::vector<double> sums_; // of the weights of a vertex's arcs up to each; empty without weights
};

} // namespace learn
