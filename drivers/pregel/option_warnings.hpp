// Options that are probably mistakes, but that release 0.1.0 of the program accepted. The program warns and goes on;
// the Python package, which never accepted them, refuses.
#pragma once

#include <string>
#include <vector>

#include "options.hpp"

namespace drivers {

/// What is wrong with an option, and what the program does with it.
struct OptionWarning {
  std::string reason;
  std::string consequence = "the option has no effect";
};

/// For options that check_pregel_options() has accepted, in a job of so many ranks. Local.
[[nodiscard]] std::vector<OptionWarning> option_warnings(const PregelOptions& options, int ranks);

} // namespace drivers
