// The engine's loop for part programs. Computing and communicating alternate within a step, so both are measured where
// the step calls MPI (core/mpi/traffic.hpp).
//
// The ranks agree on failures before each operation and at the end of the step. A rank that throws goes straight to
// the last of these agreements, which the others meet as their next one. An agreement has the form of an
// announcement (sparse_exchange.hpp), so an operation that begins with one needs no other.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "engine/services/fault_observer.hpp"
#include "exchange/route_exchange.hpp"
#include "pregel/detail/engine/superstep_loop.hpp"
#include "pregel/graph/item_exchange.hpp"
#include "pregel/part/part_program.hpp"

namespace pregel {

class PartLoop final : public SuperstepLoop {
 public:
  /// `program`, `graph` and `team` must outlive the loop. Local.
  PartLoop(PartProgram& program, const DistributedGraph& graph, core::ThreadTeam& team, const RunOptions& options);

 private:
  friend class GraphPart;
  class Meter;

  SuperstepCounts compute_vertices() override;
  SuperstepCounts compute() override;
  ExchangeVolume exchange(bool /*all_published*/, bool /*any_direct*/) override { return {}; } // the step has
  void master(MasterContext& context) override;
  [[nodiscard]] bool combining() const noexcept override { return true; }
  [[nodiscard]] HubSplit allowed_split() const noexcept override {
    return state_.accepts_cut_hubs ? HubSplit::by_sender : HubSplit::whole;
  }
  TraceDetails trace_details(bool describe_vertices) override;
  [[nodiscard]] std::string save_program() override;
  void load_program(const std::string& bytes) override;
  [[nodiscard]] core::checkpoint::Part save_tables() override;
  void load_tables(const core::checkpoint::Part& tables) override;
  void refill_mirrors(bool all_published) override;

  void run_guarded(const std::function<void()>& work);
  void run_operation(core::FunctionRef<void()> work);
  void run_announced_operation(core::FunctionRef<void()> work);
  void agree(const std::optional<core::LocalFailure>& failure);

  PartProgram& program_;
  GraphPart part_{*this};
  PartState state_;
  ItemExchange items_;
  core::ExchangeCounts item_counts_;                                // of GraphPart::exchange()
  std::map<std::size_t, BoundaryExchange> boundaries_;              // by the size of a value
  std::map<std::pair<Towards, std::size_t>, RouteExchange> routes_; // of GraphPart::send_values(), likewise
  SuperstepCounts counts_;                                          // of this superstep
  ExchangeVolume volume_;                                           // likewise
  const core::checkpoint::Part* restored_ = nullptr;                // from load_tables() to refill_mirrors()
  FaultObserver* faults_ = nullptr; // from the first step on: restoring a state is no exchange
  bool in_operation_ = false, agreeing_ = false, halted_ = false;
};

} // namespace pregel
