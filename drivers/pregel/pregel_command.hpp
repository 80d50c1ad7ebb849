// The command line of pregel.
#pragma once

#include <optional>

#include "command_line.hpp"
#include "graph_options/options.hpp"

namespace drivers {

/// Nothing when --help or --version was answered. InputError for what is unknown or malformed, and for ranks that were
/// not started alike. Collective.
[[nodiscard]] std::optional<PregelOptions> parse_pregel_options(const core::Communicator& comm, int argc, char** argv);

} // namespace drivers
