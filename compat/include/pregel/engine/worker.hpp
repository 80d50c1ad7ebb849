// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "core/mpi/request.hpp"
#include "core/run/timeline.hpp"
#include "pregel/engine/checkpointer.hpp"
#include "pregel/engine/superstep_loop.hpp"
#include "pregel/engine/worker_state.hpp"

SUPERSTEP_DEPRECATED_HEADER("pregel/engine/worker_state.hpp")

namespace pregel {

/// The name in 0.1.
template <class P>
using Worker [[deprecated("use WorkerState")]] = WorkerState<P>;

} // namespace pregel
