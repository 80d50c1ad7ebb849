// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "core/threads/huge_vector.hpp"
#include "core/threads/thread_team.hpp"

SUPERSTEP_DEPRECATED_HEADER("core/threads/thread_team.hpp")
