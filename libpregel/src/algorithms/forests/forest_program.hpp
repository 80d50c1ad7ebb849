// Borůvka's rounds (1926; on a distributed graph: Chung, Condon, "Parallel implementation of Boruvka's minimum spanning
// tree algorithm", IPPS 1996), one per superstep, after each rank has grown the trees that it can grow alone. Trees are
// named by a root. In a round
//   - every rank proposes to each root the lightest of its edges that leave the tree;
//   - a root hangs itself under the root at the other end of the lightest. If two choose each other, they have chosen
//     the same edge, and the smaller one stays a root. At least half of the roots vanish;
//   - roots that have just been hung ask whom the vertex above names, until that is a root: as many times as the
//     logarithm of the depth;
//   - every rank asks for the roots of its trees, and leaves out the edges that are inside trees now (light_edges.hpp).
#pragma once

#include <span>
#include <vector>

#include "core/detail/exact_sum.hpp"
#include "light_edges.hpp"
#include "pregel/part/part_program.hpp"

namespace pregel {

class ForestProgram final : public PartProgram {
 public:
  /// `graph` must have its arcs both ways, no loops and no repeats. Without `grows_alone`, every tree grows in rounds. Local.
  ForestProgram(const DistributedGraph& graph, bool grows_alone)
      : graph_(graph), grows_alone_(grows_alone), values_(graph.local_count) {}

  /// The edges that the forest had at the start of the last superstep, which finds no more unless the run was cut
  /// short; each on one rank. Local.
  [[nodiscard]] core::UntouchedVector<ForestEdge> take_edges() noexcept { return std::move(edges_); }

 private:
  using Value = HungVertex; // whose root is the one that it had when it was hung
  struct Proposal {
    ForestEdge edge;
    GlobalId root, other; ///< who gets it; the root at the other end
  };

  void declare(PartState& state) override;
  void step(GraphPart& part) override;
  void restore(GraphPart& part, const core::checkpoint::Part& tables) override;
  void trace(TraceDetails& details, bool describe_vertices) const override;

  void add_edges_of(std::span<const std::uint32_t> vertices);
  void add_all_edges(core::ThreadTeam& team);
  void aggregate_weight(Context context) const;
  void propose(bool first);
  [[nodiscard]] std::vector<std::uint32_t> hang_roots(GraphPart& part);
  void point_to_roots(GraphPart& part, std::vector<std::uint32_t> hanging);
  [[nodiscard]] std::vector<GlobalId> grandparents_of(GraphPart& part, std::span<const std::uint32_t> vertices);
  [[nodiscard]] std::vector<GlobalId> parents_of(GraphPart& part, std::span<const GlobalId> vertices);

  const DistributedGraph& graph_;
  bool grows_alone_;
  LightEdges light_;
  std::vector<Proposal> proposals_;         // of this superstep
  core::UntouchedVector<Value> values_;     // by LocalId
  core::UntouchedVector<ForestEdge> edges_; // by which local vertices hang
  core::ExactSum weight_of_edges_;
  std::vector<std::uint32_t> hung_last_; // in the superstep before, and not in edges_ yet
  CountAggregator edge_count_{};
  SumAggregator<double> weight_{};
};

/// What a run has found; each edge is on one rank.
struct Forest {
  RunReport report;
  core::UntouchedVector<ForestEdge> edges;
};
/// The same forest in another way (contraction.cpp). Collective.
[[nodiscard]] Forest forest_by_contraction(const DistributedGraph& graph, core::ThreadTeam& team,
                                           const RunOptions& options);

} // namespace pregel
