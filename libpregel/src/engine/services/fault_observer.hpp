// What the engine needs to know of the observer that injects faults. All functions are local.
#pragma once

#include "pregel/detail/engine/services/run_observer.hpp"
#include "pregel/detail/engine/services/run_report.hpp"

namespace pregel {

/// Unlike other observers, it also gets phase_begins(Phase::exchange) for each operation within a part program's step.
class FaultObserver : public RunObserver {
 public:
  /// Whether the user has ordered a fault for a superstep, on any rank. A drill's faults do not count: it draws them
  /// from the supersteps of the undisturbed job, whose code they must reach.
  [[nodiscard]] virtual bool has_user_faults() const noexcept = 0;
};

/// Null for a run outside of a job.
[[nodiscard]] FaultObserver* fault_observer_of(const RunOptions& options);

} // namespace pregel
