// A header path of 0.2.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "pregel/exchange/boundary_exchange.hpp"

SUPERSTEP_DEPRECATED_HEADER("pregel/exchange/boundary_exchange.hpp")
