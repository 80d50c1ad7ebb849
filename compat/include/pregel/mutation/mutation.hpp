// A header path of 0.2.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "pregel/engine/mutation.hpp"

SUPERSTEP_DEPRECATED_HEADER("pregel/engine/mutation.hpp")
