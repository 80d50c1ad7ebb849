#include "engine/services/injected_faults.hpp"

#include "fault_observer.hpp"

namespace pregel {

FaultObserver* fault_observer_of(const RunOptions& options) {
  for (RunObserver* const observer : options.observers)
    if (auto* const faults = dynamic_cast<FaultObserver*>(observer)) return faults;
  return nullptr;
}

bool faults_count_supersteps(const RunOptions& options) {
  const FaultObserver* const faults = fault_observer_of(options);
  return faults != nullptr && faults->has_user_faults();
}

} // namespace pregel
