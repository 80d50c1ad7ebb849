// A header path of 0.2.
#pragma once

#include "training/state_tables.hpp"
