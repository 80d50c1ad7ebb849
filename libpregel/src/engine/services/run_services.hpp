// What the loops with and without barriers share: saving, resuming, stopping and reporting.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "core/detail/clock.hpp"
#include "pregel/detail/engine/services/run_observer.hpp"
#include "pregel/detail/engine/services/run_report.hpp"
#include "pregel/detail/graph/distributed_graph.hpp"

namespace pregel {

struct EngineState; // checkpointer.hpp

/// Members are collective unless marked.
struct RunServices {
  const DistributedGraph& graph;
  const RunOptions& options;
  RunReport& report;
  std::vector<RunObserver*> observers = options.observers;
  core::Stopwatch run_time{}, since_progress{};
  bool shows_progress = false;
  std::function<std::string()> progress_detail{}; ///< instead of the counts of the last superstep

  /// Calls a member of all observers. Local.
  void tell(auto event, const auto&... arguments) const {
    for (RunObserver* const observer : observers) (observer->*event)(arguments...);
  }
  /// Both are local.
  void phase_begins(Phase phase, std::uint64_t superstep) const;
  void phase_ends(Phase phase, std::uint64_t superstep, double seconds,
                  std::chrono::steady_clock::time_point end) const;
  /// The state to go on from, if there is one; the report is then that of its supersteps.
  [[nodiscard]] std::optional<EngineState> resume();
  void begin();
  /// Saves what `fill`, which is local, puts into the state. If `stopping`, throws the error that ends the job.
  /// `in_background`: the caller sees to Checkpointer::finish_saving().
  void save(std::uint64_t superstep, bool stopping, const std::function<void(EngineState&)>& fill,
            bool in_background = false);
  void close_superstep(const SuperstepReport& row);
  /// Local.
  void show_progress();
  void end();
};

} // namespace pregel
