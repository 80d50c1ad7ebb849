// The lines of a trace of supersteps.
#pragma once

#include <string>
#include <vector>

#include "pregel/detail/engine/services/run_report.hpp"

namespace pregel::detail {

/// Local.
[[nodiscard]] std::string trace_header(const std::vector<std::string>& aggregators);
/// The cell `delivered` is empty if the row has no such count. Local.
[[nodiscard]] std::string trace_line(const SuperstepReport& row, const std::vector<std::string>& aggregates);

} // namespace pregel::detail
