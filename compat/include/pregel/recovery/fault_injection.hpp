// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "pregel/job/fault_injection.hpp"

SUPERSTEP_DEPRECATED_HEADER("pregel/job/fault_injection.hpp")
