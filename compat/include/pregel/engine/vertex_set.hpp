// A header path of 0.2.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "pregel/graph/vertex_set.hpp"

SUPERSTEP_DEPRECATED_HEADER("pregel/graph/vertex_set.hpp")
