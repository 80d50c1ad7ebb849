// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "ps/consistency/strategy.hpp"
#include "ps/table/clock_table.hpp"
#include "ps/training/training_spectator.hpp"

SUPERSTEP_DEPRECATED_HEADER("ps/consistency/strategy.hpp")
