// A header path of 0.2.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "ps/training/parallel_options.hpp"

SUPERSTEP_DEPRECATED_HEADER("ps/training/parallel_options.hpp")
