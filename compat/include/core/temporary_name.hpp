// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "core/files/temporary_name.hpp"

SUPERSTEP_DEPRECATED_HEADER("core/files/temporary_name.hpp")
