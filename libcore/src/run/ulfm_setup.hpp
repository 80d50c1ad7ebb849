// What a process needs in a job that survives failures.
#pragma once

namespace core {

/// Sets up signals and the reports of deaths, and warns of an MPI that is known to crash in recoveries. Does nothing in
/// other jobs, or when called again. Local, after MPI_Init.
void prepare_for_deaths();

} // namespace core
