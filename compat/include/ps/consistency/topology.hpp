// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "core/mpi/communicator.hpp"
#include "ps/detail/topology.hpp"

SUPERSTEP_DEPRECATED_HEADER("ps/trainer.hpp")
