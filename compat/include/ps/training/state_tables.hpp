// A header path of 0.1.
#pragma once

#include "core/checkpoint/table.hpp"
#include "core/detail/deprecated_header.hpp"
#include "ps/detail/state_tables.hpp"
#include "ps/table/sparse_table.hpp"
#include "ps/training/roles.hpp"

SUPERSTEP_DEPRECATED_HEADER("ps/trainer.hpp")
