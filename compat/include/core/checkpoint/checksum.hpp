// A header path of 0.1.
#pragma once

#include "core/checkpoint/table.hpp"
#include "core/detail/deprecated_header.hpp"

SUPERSTEP_DEPRECATED_HEADER("core/checkpoint/table.hpp")
