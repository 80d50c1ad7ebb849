// pregel model-async: prints the textbook's table of synchronous against asynchronous PageRank (engine/async/model/model.hpp).
#pragma once

#include <string_view>

#include "core/mpi/communicator.hpp"

namespace drivers {

/// The first word of its command line.
inline constexpr std::string_view kModelAsync = "model-async";

/// `argv` begins with that word. InputError for options and graphs that cannot be used. Collective.
void run_model_async(const core::Communicator& comm, int argc, char** argv);

} // namespace drivers
