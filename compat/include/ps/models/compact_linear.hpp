// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "ps/detail/compact_linear.hpp"
#include "ps/models/model.hpp"

SUPERSTEP_DEPRECATED_HEADER("ps/trainer.hpp")
