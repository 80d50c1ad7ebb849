// The engine's loop for work whose superstep is one change of a graph, made by all ranks together in several exchanges:
// a wave of edges removed, a level contracted, a batch applied. Checkpoints, faults and metrics work as for a vertex
// program; the time of a round counts as that of the exchange.
#pragma once

#include <cstdint>
#include <utility>

#include "core/run/option_name.hpp"
#include "pregel/engine/superstep_loop.hpp"
#include "pregel/engine/trace.hpp"
#include "pregel/error.hpp"

namespace pregel {

class RoundLoop : public SuperstepLoop {
 public:
  /// Local.
  RoundLoop(const DistributedGraph& graph, core::ThreadTeam& team, RunOptions options)
      : SuperstepLoop(graph, team, std::move(options)) {
    board_ = AggregatorBoard(AggregatorRegistry().declarations(), 1);
    graph_changes_ = true;
    if (!options_.trace_vertices_file.empty())
      refuse_on_all_ranks(core::option_name("trace-vertices") + " is for vertex programs, and this work is none");
  }

 protected:
  /// The same on all ranks.
  struct Round {
    std::uint64_t vertices = 0; ///< that took part
    std::uint64_t changes = 0;  ///< that all ranks were told; they count as messages
    bool is_last = false;
  };
  /// Collective.
  virtual Round round() = 0;

  /// A state that is one table, of a row for each vertex or for each of some edges, with the column "id". Local.
  [[nodiscard]] static core::checkpoint::Part state_of(core::checkpoint::Table vertices) {
    core::checkpoint::Part part;
    part.push_back(std::move(vertices));
    part.emplace_back("messages", 0).add<GlobalId>("sender", {});
    part.emplace_back("direct", 0).add<GlobalId>("target", {});
    return part;
  }

 private:
  SuperstepCounts compute() final { return {}; }
  void change_graph() final {
    last_ = round();
    totals_ = {.computed = last_.vertices, .still_active = 1, .direct = last_.changes};
  }
  void master(MasterContext& context) final {
    if (last_.is_last) context.halt();
  }
  ExchangeVolume exchange(bool /*all_published*/, bool /*any_direct*/) final { return {}; }
  [[nodiscard]] bool combining() const noexcept final { return false; }
  TraceDetails trace_details(bool /*describe_vertices*/) final { return {last_.changes, 0, {}}; }
  void load_tables(const core::checkpoint::Part& /*part*/) final {} // restore_graph() has
  void refill_mirrors(bool /*all_published*/) override {}

  Round last_;
};

} // namespace pregel
