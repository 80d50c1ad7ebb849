// The functions of pregel/program.hpp without the engine, for a source that has no vertex program of its own.
#pragma once

#include <string>
#include <vector>

#include "pregel/detail/engine/program/algorithm.hpp"

namespace pregel {

/// Starts MPI, runs what the command line specifies, and ends MPI. Returns the exit code for main(). Collective: every
/// rank of the job calls it, once. `own`: added to the table of algorithms.
[[nodiscard]] int run_command_line(int argc, char** argv, std::vector<Algorithm> own = {});
/// The same for a program with no other algorithms than `own`, which are part programs. `description` heads its help.
[[nodiscard]] int run_own_command_line(int argc, char** argv, const std::string& description,
                                       std::vector<Algorithm> own);

} // namespace pregel
