// The first lines of a text file, for the readers of formats.
#pragma once

#include "tables/fields.hpp"
#include "tables/text_head.hpp"

namespace pregel {

using tables::HeadLine, tables::TextHead, tables::is_matrix_market, tables::kSignatureBytes, tables::lower_case;

} // namespace pregel
