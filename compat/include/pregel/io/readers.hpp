// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "pregel/formats/graph_format.hpp"
#include "pregel/formats/readers.hpp"
#include "pregel/io/text_lines.hpp"

SUPERSTEP_DEPRECATED_HEADER("pregel/formats/readers.hpp")
