// A header path of 0.2.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "core/mpi/waiting.hpp"

SUPERSTEP_DEPRECATED_HEADER("core/mpi/waiting.hpp")
