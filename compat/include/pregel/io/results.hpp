// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "pregel/results/results.hpp"

SUPERSTEP_DEPRECATED_HEADER("pregel/results/results.hpp")
