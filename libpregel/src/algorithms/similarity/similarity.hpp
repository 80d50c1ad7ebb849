// What the two ways to find similar vertices share. Both take the first vertices of pairs in batches of ascending ids, so
// the memory beside the result is bounded by a constant and the largest degree.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <deque>
#include <limits>
#include <memory>
#include <utility>
#include <vector>

#include "pregel/part/part_program.hpp"

namespace pregel {

enum class Measure { jaccard, cosine, overlap, adamic_adar };

/// How two vertices are compared.
struct Comparison {
  Measure measure;
  bool is_weighted;           ///< the graph then has weights, none of them negative, and may have loops and repeats
  const NameDirectory* names; ///< for messages
};

/// A row of the result.
struct Match {
  GlobalId from, to;
  double score;
  double tie; ///< among the best, the size of `to`; 0 for given pairs
};
/// The order of the best of a vertex.
[[nodiscard]] inline bool is_better(const Match& a, const Match& b) {
  return a.score != b.score ? a.score > b.score : std::pair(a.tie, a.to) < std::pair(b.tie, b.to);
}

class SimilarityProgram : public PartProgram {
 public:
  static constexpr std::uint64_t kItemsOfBatch = 1 << 17;

  std::deque<Match> matches; ///< of this rank's vertices, ascending by `from`

 private:
  Rows<Slot> weighted_in_;
  Rows<LocalId> weighted_onward_;

 protected:
  SimilarityProgram(const DistributedGraph& graph, const Comparison& question)
      : graph_(graph),
        question_(question),
        in_(question.is_weighted ? weighted_in_ : graph.in_arcs),
        onward_(question.is_weighted ? weighted_onward_ : graph.arcs_from_slot) {}
  /// Once, when degrees and sizes are known. Collective.
  virtual void prepare(GraphPart& part) = 0;
  /// Appends the matches of some vertices from `first` on. Returns the next vertex, or kNoVertex. Collective.
  virtual GlobalId add_batch(GraphPart& part, GlobalId first) = 0;

  /// What a common neighbour adds without weights.
  [[nodiscard]] double term(std::uint32_t slot) const { return terms_.empty() ? 1 : terms_[slot]; }
  /// The same by the weights of its two edges. It is never 0, and does not fall with either.
  [[nodiscard]] double weighted_term(double x, double y) const {
    return question_.measure == Measure::cosine ? std::max(x * y, std::numeric_limits<double>::min()) : std::min(x, y);
  }
  /// Weighted terms are added in this order of the common neighbours, which no partition changes.
  [[nodiscard]] std::pair<std::uint32_t, GlobalId> turn_of(std::uint32_t slot) const {
    return {degrees_[slot], graph_.slot_ids[slot]};
  }
  /// The degree, or else the sum of the weights; for the cosine, of their squares.
  [[nodiscard]] double size_of(std::uint32_t slot) const { return sizes_.empty() ? degrees_[slot] : sizes_[slot]; }
  /// From the sum of the terms. It does not grow with either size.
  [[nodiscard]] double score(double common, double a, double b) const {
    const Measure measure = question_.measure;
    if (common == 0 || measure == Measure::adamic_adar) return common;
    if (measure == Measure::cosine) return std::min(1.0, common / std::sqrt(a * b));
    return common / (measure == Measure::jaccard ? a + b - common : std::min(a, b));
  }
  /// What `slot` adds for the local vertex `v` and a vertex whose edge to it weighs `weight`; 0 if it is no neighbour.
  [[nodiscard]] double term_at(std::uint32_t v, std::uint32_t slot, double weight) const {
    if (!question_.is_weighted) return is_neighbour(v, slot) ? term(slot) : 0;
    const std::span<const LocalId> row = onward_.row(slot);
    const auto found = std::ranges::lower_bound(row, LocalId{v});
    if (found == row.end() || index(*found) != v) return 0;
    return weighted_term(weight, onward_.weights[onward_.start(slot) + static_cast<std::size_t>(found - row.begin())]);
  }

  const DistributedGraph& graph_;
  Comparison question_;
  const Rows<Slot>& in_;               ///< the neighbours of each local vertex; with weights, ascending by turn_of()
  const Rows<LocalId>& onward_;        ///< the local neighbours of each slot, ascending
  std::vector<std::uint32_t> degrees_; ///< by slot, as the graph has them

 private:
  [[nodiscard]] bool is_neighbour(std::uint32_t v, std::uint32_t slot) const {
    return std::ranges::binary_search(graph_.in_arcs.row(v), graph_.slot_ids[slot], {},
                                      [&](Slot other) { return graph_.slot_ids[index(other)]; });
  }
  void prepare_weights(GraphPart& part);
  void declare(PartState& state) override { state.keep(next_); }
  void step(GraphPart& part) override;
  [[nodiscard]] core::checkpoint::Part save() override;
  void restore(GraphPart& part, const core::checkpoint::Part& tables) override;

  std::vector<double> terms_; // by slot, for Adamic-Adar
  std::vector<double> sizes_; // by slot, with weights
  std::uint64_t next_ = 0;
  bool is_prepared_ = false;
};

/// For each of `sources` the `count` best of all vertices that share a neighbour with it. The sources are the same on all
/// ranks, and must outlive the program; none stands for all vertices. Local.
[[nodiscard]] std::unique_ptr<SimilarityProgram> best_matches(const DistributedGraph& graph, const Comparison& question,
                                                              std::size_t count, std::span<const GlobalId> sources);
/// `pairs` are this rank's share, of any vertices, and must outlive the program. Local.
[[nodiscard]] std::unique_ptr<SimilarityProgram> given_pairs(const DistributedGraph& graph, const Comparison& question,
                                                             const std::vector<Edge>& pairs);

} // namespace pregel
