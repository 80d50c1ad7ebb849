// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "pregel/input/graph_input.hpp"

SUPERSTEP_DEPRECATED_HEADER("pregel/input/graph_input.hpp")
