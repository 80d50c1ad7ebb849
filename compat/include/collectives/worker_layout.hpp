// A header path of 0.1.
#pragma once

#include "collectives/all_reduce.hpp"
#include "core/detail/deprecated_header.hpp"

SUPERSTEP_DEPRECATED_HEADER("collectives/all_reduce.hpp")
