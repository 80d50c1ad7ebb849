// RunOptions::monitor, spectator and timeline, expressed by the members that have replaced them.
#pragma once

#include <memory>

#include "pregel/engine/run_observer.hpp"
#include "pregel/engine/run_report.hpp"

namespace pregel {

/// `options` with the spectator among the observers, and with the monitor's requests to stop. Local.
[[nodiscard]] RunOptions with_deprecated_members(RunOptions options);

/// Reports phases to the monitor and the timeline; null if there is neither. Local.
[[nodiscard]] std::unique_ptr<RunObserver> observer_for_deprecated_members(const RunOptions& options);

} // namespace pregel
