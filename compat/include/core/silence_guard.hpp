// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "core/run/watchdog.hpp"

SUPERSTEP_DEPRECATED_HEADER("core/run/watchdog.hpp")

namespace core {

/// The name in 0.1.
using SilenceGuard [[deprecated("use Watchdog")]] = Watchdog;

} // namespace core
