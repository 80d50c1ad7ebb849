// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "pregel/input/edge_blocks.hpp"

SUPERSTEP_DEPRECATED_HEADER("pregel/input/edge_blocks.hpp")
