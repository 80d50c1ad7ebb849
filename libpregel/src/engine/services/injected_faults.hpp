// For a program that has a second method with fewer supersteps.
#pragma once

#include "pregel/detail/engine/services/run_report.hpp"

namespace pregel {

/// Whether the user has ordered a fault for a certain superstep, which a method that merges supersteps might never
/// reach. False under `superstep drill`. Local, and the same on all ranks.
[[nodiscard]] bool faults_count_supersteps(const RunOptions& options);

} // namespace pregel
