// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "ps/training/worker.hpp"

SUPERSTEP_DEPRECATED_HEADER("ps/training/worker.hpp")
