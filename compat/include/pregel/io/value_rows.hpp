// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "pregel/values/value_rows.hpp"

SUPERSTEP_DEPRECATED_HEADER("pregel/values/value_rows.hpp")
