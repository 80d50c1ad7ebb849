// The help of pregel, from the table of algorithms. All functions are local.
#pragma once

#include "command_line.hpp"

namespace drivers {

inline constexpr std::string_view kPartitionStats = "partition-stats";

/// Its description, usage and pages.
[[nodiscard]] TableCommand pregel_command();
[[nodiscard]] std::string partition_stats_page(const CLI::App& app, const std::string& subject);

} // namespace drivers
