// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "core/run/stop_request.hpp"

SUPERSTEP_DEPRECATED_HEADER("core/run/stop_request.hpp")
