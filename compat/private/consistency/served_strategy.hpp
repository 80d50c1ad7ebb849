// A header path of 0.2.
#pragma once

#include "strategies/served_strategy.hpp"
