// A header path of 0.2.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "core/threads/interruption.hpp"

SUPERSTEP_DEPRECATED_HEADER("core/threads/interruption.hpp")
