// pstrain --predict.
#pragma once

#include "core/mpi/communicator.hpp"
#include "options.hpp"

namespace drivers {

/// Labels are not needed; only where the model knows them all are there a loss and an accuracy. Collective.
void predict(const core::Communicator& comm, const PstrainOptions& options);

} // namespace drivers
