// Counting the triangles through every vertex. A naive vertex program sends every list of neighbours to every
// neighbour; this part program takes these supersteps instead:
//
//   0            every rank counts its vertices' neighbours and informs the mirrors
//   1            orients the edges (oriented_lists.hpp); sends the lists of round 0
//   2 .. R+1     intersects the lists of round k-2 with its own, sends those of round k-1 (list_exchange.hpp); after
//                the last round sends what it has counted for other ranks' vertices to their owners
//   R+2          all counts are complete
//
// The triangle of u, v, w in the order in which the edges point is found where v lives: u's list names v and
// w, v's list names w. A list that has arrived is marked in an array, and the list of each local v in it is run along
// the marks: no branch, no merge (intersect.hpp).
//
// R = ceil(E / P / entries_per_round) bounds the memory: a rank holds the lists of one round, and a vertex's list goes to a
// rank once. Counts are integers: their sums do not depend on the order.
//
// A graph with short rows needs no lists (short_rows.hpp): R is 1, and superstep 2 does all the counting.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "intersect.hpp"
#include "list_exchange.hpp"
#include "oriented_lists.hpp"
#include "pregel/part/part_program.hpp"

namespace pregel {

struct TriangleProgramOptions {
  /// Count for each corner how many edges its opposite side has, 1 or 2, instead of 1: directed graphs that were built
  /// with GraphNeeds::directions.
  bool weigh_sides = false;
  bool mean_clustering = false; ///< aggregate it
  std::uint64_t entries_per_round = std::uint64_t{1} << 22;
};

class TriangleProgram final : public PartProgram {
 public:
  /// `graph` must have all neighbours of a vertex among its arcs: both ways, or undirected. Local.
  TriangleProgram(const DistributedGraph& graph, TriangleProgramOptions triangles)
      : graph_(graph), triangles_(triangles), counts_(graph.local_count, 0) {}

  /// By LocalId, after the run.
  [[nodiscard]] std::span<const std::uint64_t> counts() const noexcept { return counts_; }
  /// The local clustering coefficient of a local vertex: edges between its neighbours over d(d-1), each direction
  /// counted. Local.
  [[nodiscard]] double clustering(LocalId v) const;
  /// False if max_supersteps ended the run before the last superstep. The same on every rank.
  [[nodiscard]] bool complete() const noexcept { return complete_; }

 private:
  void declare(PartState& state) override;
  void step(GraphPart& part) override;
  [[nodiscard]] core::checkpoint::Part save() override;
  void restore(GraphPart& part, const core::checkpoint::Part& tables) override;
  void trace(TraceDetails& details, bool describe_vertices) const override;

  void exchange_degrees(GraphPart& part);
  void choose_rounds(Context& context);
  void prepare_lists(core::ThreadTeam& team);
  std::uint64_t intersect_round(GraphPart& part);
  std::uint64_t vertices_with_neighbours() const;
  void aggregate_results(Context& context);
  void collect_counts(GraphPart& part, std::span<std::uint64_t> of_mirrors);
  void exchange_counts(GraphPart& part, std::span<const std::uint64_t> of_mirrors);

  /// In superstep k the lists of round k-1 leave and those of round k-2 are read.
  [[nodiscard]] bool lists_leave() const noexcept {
    return !has_short_rows_ && superstep_ >= 1 && superstep_ - 1 < rounds_;
  }
  [[nodiscard]] bool lists_arrived() const noexcept {
    return !has_short_rows_ && superstep_ >= 2 && superstep_ - 2 < rounds_;
  }
  [[nodiscard]] bool counts_leave() const noexcept { return superstep_ == rounds_ + 1; }
  /// What this rank has counted for a slot and not sent yet.
  [[nodiscard]] std::uint64_t counted(std::size_t slot) const noexcept;
  [[nodiscard]] std::vector<std::uint64_t> count_deliveries() const;

  const DistributedGraph& graph_;
  TriangleProgramOptions triangles_;
  std::uint64_t superstep_ = 0;
  SumAggregator<std::uint64_t> edge_sum_{}, triangle_sum_{};
  SumAggregator<double> mean_clustering_{};
  core::UntouchedVector<std::uint32_t> degrees_; // by slot
  std::uint64_t rounds_ = 0;                     // zero: not known yet
  OrientedLists lists_;
  std::unique_ptr<ListExchange> exchange_;
  std::vector<std::optional<Intersector>> workers_; // one a thread, made by it
  core::HugeVector<std::uint64_t> counts_;          // by LocalId: what is settled
  bool has_short_rows_ = false;
  bool complete_ = false;
};

} // namespace pregel
