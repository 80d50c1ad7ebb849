// The walkers of a random walk, moved in bulk. A vertex program would have to wake a vertex for every step.
//
// A walker goes on as long as the vertices that it needs are on its rank; then it travels. What a step costs is waiting
// for memory: the row of a vertex, and the edge that is drawn, are somewhere in large arrays. So a rank moves many
// walkers side by side: it asks for the memory of all before it uses that of the first.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "algorithms/walk_bias.hpp"
#include "core/random.hpp"
#include "pregel/part/part_program.hpp"

namespace pregel {

/// What decides a walk (random_walk.cpp).
struct WalkRules {
  std::uint64_t seed = 1, steps = 10;
  detail::WalkBias bias;
  bool weighted = false; ///< by the weights of the graph, which must not be negative
};

class WalkProgram final : public PartProgram {
 public:
  /// `graph` must have out_edges. Local.
  WalkProgram(const DistributedGraph& graph, int threads, const WalkRules& rules)
      : graph_(graph), rules_(rules), movers_(static_cast<std::size_t>(threads)) {}

  /// For steps 1, 2, ... where the walks from the local vertices are after it, by ascending id of their start; kNoVertex
  /// once a walk has ended. Local.
  [[nodiscard]] std::vector<std::vector<GlobalId>> take_steps() && { return std::move(steps_); }

 private:
  /// On its way to the owner of `at`; or with a candidate, to the owner of `from`, which knows whether an edge leads
  /// from there to the candidate.
  struct Walker {
    std::uint64_t start, at, from, candidate; ///< kNowhere where there is none
    std::uint32_t step, trial;                ///< made; drawn in vain for the next
  };
  /// Where a walk was after a step, for the owner of its start.
  struct Report {
    std::uint64_t start, at;
    std::uint64_t step; ///< from 1
  };
  /// What one thread writes.
  struct alignas(128) Mover {
    core::HugeVector<Walker> moving, next, leaving;
    core::HugeVector<Report> reports, own_reports; ///< of walks that began on other ranks, and on this one
  };
  /// The edges that leave a vertex, in DistributedGraph::out_edges.
  struct Row {
    std::uint64_t begin, length;
  };

  void step(GraphPart& part) override;
  [[nodiscard]] core::checkpoint::Part save() override;
  void restore(GraphPart& part, const core::checkpoint::Part& tables) override;
  void trace(TraceDetails& details, bool describe_vertices) const override;

  template <class Item>
  [[nodiscard]] core::HugeVector<Item>& join(core::HugeVector<Item> Mover::*items);
  void index_vertices();
  void add_up_weights();
  [[nodiscard]] std::uint64_t draw_edge(const Walker& walker, Row row) const;
  [[nodiscard]] bool is_dead_end(Row row) const;
  void start_walks();
  void move_all(Mover& mover, std::span<const Walker> walkers);
  void move_group(Mover& mover, std::span<const Walker> group);
  void turn(Mover& mover, Walker walker, GlobalId candidate);
  void answer(Mover& mover, Walker walker, Row row);
  void step_to(Mover& mover, Walker walker, std::uint64_t candidate);
  void go_on(Mover& mover, const Walker& walker);
  void take(std::span<const Report> reports);
  [[nodiscard]] static GlobalId needed_by(const Walker& walker) noexcept;
  [[nodiscard]] core::CounterRandom draws(const Walker& walker) const noexcept;
  [[nodiscard]] double level_of(const Walker& walker) const noexcept;

  const DistributedGraph& graph_;
  WalkRules rules_;
  IdIndex vertices_;                         // the local ones; their ordinal is their place in ascending order
  core::HugeVector<Row> rows_;               // by ordinal; an empty one at the end
  core::HugeVector<double> sums_;            // by edge: the weights of its row up to it; empty without weights
  core::HugeVector<Walker> walkers_;         // that have arrived
  std::vector<Mover> movers_;                // one a thread
  std::vector<std::vector<GlobalId>> steps_; // by step, then by ordinal of the start
};

} // namespace pregel
