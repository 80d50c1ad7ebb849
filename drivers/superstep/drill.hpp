// `superstep drill`: the user's own job, undisturbed and then with one rank killed or frozen in each run.
#pragma once

#include <cstdint>
#include <string>

#include "launch.hpp"

namespace command {

struct DrillOptions {
  std::string directory = ".", json;
  int kills = 1, freezes = 0;
  std::uint64_t seed = 1;
  double timeout = 0; ///< of one run; 0: ten times the undisturbed one, and two minutes
};

/// `job` is a command of pregel, pstrain or a program like pregel, with or without a launcher. Returns the exit code.
[[nodiscard]] int drill(const DrillOptions& options, Words job);

} // namespace command
