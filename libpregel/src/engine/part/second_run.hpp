// For a kernel that starts again by another method.
#pragma once

#include "pregel/detail/engine/services/run_report.hpp"

namespace pregel::detail {

/// The job's checkpoints are those of the first method, so the second neither reads nor writes any. Local.
[[nodiscard]] inline RunOptions without_checkpoints(RunOptions options) {
  options.checkpointer = nullptr;
  options.stop_requested = nullptr;
  return options;
}

} // namespace pregel::detail
