// A header path of 0.2.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "pregel/input/id_index.hpp"

SUPERSTEP_DEPRECATED_HEADER("pregel/input/id_index.hpp")
