// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "pregel/text/fields.hpp"

SUPERSTEP_DEPRECATED_HEADER("pregel/text/fields.hpp")
