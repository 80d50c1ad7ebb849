// A header path of 0.2.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "ps/training/surviving_state.hpp"

SUPERSTEP_DEPRECATED_HEADER("ps/training/surviving_state.hpp")
