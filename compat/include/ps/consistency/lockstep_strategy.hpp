// A header path of 0.1.
#pragma once

#include "collectives/all_reduce.hpp"
#include "core/detail/deprecated_header.hpp"
#include "ps/consistency/strategy.hpp"
#include "ps/training/training_spectator.hpp"

SUPERSTEP_DEPRECATED_HEADER("ps/consistency/strategy.hpp")

namespace ps {

/// Options of a reducer whose averages have the same bits on any number of ranks. Local.
[[nodiscard]] collectives::AllReduceOptions mean_in_worker_order();

} // namespace ps
