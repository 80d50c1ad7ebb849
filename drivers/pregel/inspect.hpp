// pregel inspect: how a graph file would be read, from its first rows.
#pragma once

#include "core/mpi/communicator.hpp"
#include "graph_options/options.hpp"

namespace drivers {

/// InputError without a file, and for options that are not about reading it. Local.
void check_inspection(const jobs::PregelOptions& options);
/// Prints on rank 0. Collective.
void inspect(const core::Communicator& comm, const jobs::PregelOptions& options);

} // namespace drivers
