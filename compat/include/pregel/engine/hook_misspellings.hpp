// A header path of 0.2.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "pregel/engine/checked_program.hpp"

SUPERSTEP_DEPRECATED_HEADER("pregel/engine/checked_program.hpp")
