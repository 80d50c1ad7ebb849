// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "core/silence_guard.hpp"
#include "pregel/job/job.hpp"

SUPERSTEP_DEPRECATED_HEADER("pregel/job/job.hpp")
