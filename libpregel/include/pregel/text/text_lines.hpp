// Text files read in parallel, line by line. tables/text_lines.hpp describes how.
#pragma once

#include "fields.hpp"
#include "tables/text_lines.hpp"

namespace pregel {

using tables::BadLine, tables::BlockParser, tables::PlacedParser, tables::TableHeader, tables::TextLimits;
using tables::finish_line, tables::for_each_line, tables::for_each_raw_line, tables::why_not_text;
using tables::read_lines, tables::read_placed_lines;

} // namespace pregel
