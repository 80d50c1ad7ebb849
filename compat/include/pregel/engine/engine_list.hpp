// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "core/files/temporary_name.hpp"
#include "pregel/engine/engine.hpp"
#include "pregel/engine/worker.hpp"

SUPERSTEP_DEPRECATED_HEADER("pregel/engine/engine.hpp")
