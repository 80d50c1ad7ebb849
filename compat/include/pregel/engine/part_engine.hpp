// A header path of 0.2.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "pregel/part/part_engine.hpp"

SUPERSTEP_DEPRECATED_HEADER("pregel/part/part_engine.hpp")
