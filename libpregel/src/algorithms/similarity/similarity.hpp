// What the two ways to find similar vertices share. Both take the first vertices of pairs in batches of ascending ids, so
// the memory beside the result is bounded by a constant and the largest degree.
#pragma once

#include <cmath>
#include <cstdint>
#include <memory>
#include <vector>

#include "pregel/part/part_program.hpp"

namespace pregel {

enum class Measure { jaccard, cosine, overlap, adamic_adar };

/// A row of the result.
struct Match {
  GlobalId from, to;
  double score;
  std::uint64_t tie; ///< among the best, the degree of `to`; 0 for given pairs
};
/// The order of the best of a vertex.
[[nodiscard]] inline bool is_better(const Match& a, const Match& b) {
  return a.score != b.score ? a.score > b.score : std::pair(a.tie, a.to) < std::pair(b.tie, b.to);
}

class SimilarityProgram : public PartProgram {
 public:
  std::vector<Match> matches; ///< of this rank's vertices, ascending by `from`

 protected:
  static constexpr std::uint64_t kItemsOfBatch = 1 << 17;

  SimilarityProgram(const DistributedGraph& graph, Measure measure) : graph_(graph), measure_(measure) {}
  /// Once, when degrees_ are known. Collective.
  virtual void prepare(GraphPart& part) = 0;
  /// Appends the matches of some vertices from `first` on. Returns the next vertex, or kNoVertex. Collective.
  virtual GlobalId add_batch(GraphPart& part, GlobalId first) = 0;

  /// What a common neighbour adds.
  [[nodiscard]] double term(std::uint32_t slot) const { return terms_.empty() ? 1 : terms_[slot]; }
  /// From the sum of the terms. It does not grow with either degree.
  [[nodiscard]] double score(double common, std::uint64_t first_degree, std::uint64_t second_degree) const {
    const auto a = static_cast<double>(first_degree), b = static_cast<double>(second_degree);
    if (common == 0 || measure_ == Measure::adamic_adar) return common;
    return common / (measure_ == Measure::jaccard  ? a + b - common
                     : measure_ == Measure::cosine ? std::sqrt(a * b)
                                                   : std::min(a, b));
  }
  [[nodiscard]] bool is_neighbour(std::uint32_t v, std::uint32_t slot) const {
    return std::ranges::binary_search(graph_.in_arcs.row(v), graph_.slot_ids[slot], {},
                                      [&](Slot other) { return graph_.slot_ids[index(other)]; });
  }

  const DistributedGraph& graph_;
  Measure measure_;
  std::vector<std::uint32_t> degrees_; ///< by slot

 private:
  void declare(PartState& state) override { state.keep(next_); }
  void step(GraphPart& part) override;
  [[nodiscard]] core::checkpoint::Part save() override;
  void restore(GraphPart& part, const core::checkpoint::Part& tables) override;

  std::vector<double> terms_; // by slot, for Adamic-Adar
  std::uint64_t next_ = 0;
  bool is_prepared_ = false;
};

/// For each vertex the `count` best of those that share a neighbour with it. Local.
[[nodiscard]] std::unique_ptr<SimilarityProgram> best_matches(const DistributedGraph& graph, Measure measure,
                                                              std::size_t count);
/// `pairs` are this rank's share, of any vertices, and must outlive the program. Local.
[[nodiscard]] std::unique_ptr<SimilarityProgram> given_pairs(const DistributedGraph& graph, Measure measure,
                                                             const std::vector<Edge>& pairs);

} // namespace pregel
