// The comparison of runs as HTML that needs no script and no other file.
#pragma once

#include <string>
#include <vector>

#include "run.hpp"

namespace report {

[[nodiscard]] std::string page_of(std::vector<Run> runs);

} // namespace report
