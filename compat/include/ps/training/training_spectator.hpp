// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "core/mpi/collectives.hpp"
#include "core/mpi/request.hpp"
#include "ps/training/training_observer.hpp"

SUPERSTEP_DEPRECATED_HEADER("ps/training/training_observer.hpp")

namespace ps {

/// The name in 0.1.
using TrainingSpectator [[deprecated("use TrainingObserver")]] = TrainingObserver;

} // namespace ps
