// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "core/threads/memory.hpp"
#include "pregel/formats/graph_format.hpp"
#include "pregel/formats/readers.hpp"
#include "pregel/generators/generators.hpp"
#include "pregel/input/graph_input.hpp"
#include "pregel/io/text_lines.hpp"

SUPERSTEP_DEPRECATED_HEADER("pregel/input/graph_input.hpp")

namespace pregel {

using core::available_bytes;

} // namespace pregel
