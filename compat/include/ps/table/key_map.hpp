// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "core/random.hpp"
#include "ps/detail/key_map.hpp"

SUPERSTEP_DEPRECATED_HEADER("ps/trainer.hpp")
