// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "pregel/job/recovery_log.hpp"

SUPERSTEP_DEPRECATED_HEADER("pregel/job/recovery_log.hpp")

namespace pregel {

/// The name in 0.1.
using Recoveries [[deprecated("use RecoveryLog")]] = RecoveryLog;

} // namespace pregel
