// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "pregel/engine/superstep_loop.hpp"

SUPERSTEP_DEPRECATED_HEADER("pregel/engine/superstep_loop.hpp")
