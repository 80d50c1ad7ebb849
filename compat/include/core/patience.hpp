// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "core/mpi/waiting.hpp"

SUPERSTEP_DEPRECATED_HEADER("core/mpi/waiting.hpp")

namespace core {

/// The name in 0.1.
using Patience [[deprecated("use Backoff")]] = Backoff;

} // namespace core
