// The ranks' part in `superstep drill`. A timer of the kernel sends the signal, so it strikes on any node and in any
// code, as `kill` would.
#pragma once

#include <cstddef>

namespace core {

/// Set by a drill: "none", or faults such as "rank=2,microseconds=300,signal=KILL" with a '+' between them. Open MPI
/// passes variables with this prefix to all hosts.
inline constexpr const char* kDrillVariable = "OMPI_MCA_superstep_drill";
inline constexpr const char* kNoFaults = "none";
/// The node that a drill loses. A fault there ends all processes of the job, and supervise relaunches without it.
inline constexpr const char* kDrillNodeVariable = "OMPI_MCA_superstep_drill_node";
/// The algorithm of a job with --then in which the faults are injected, from 0.
inline constexpr const char* kDrillAlgorithmVariable = "OMPI_MCA_superstep_drill_algorithm";

/// In a drill, starts this rank's timer, unless the job has been relaunched. Local, once all ranks have
/// left MPI_Init: a death before that is not survived in place.
void start_drill(int rank);
/// Cancels it. Local.
void finish_drill() noexcept;
/// False if a drill has chosen another algorithm of the job for its faults. Local.
[[nodiscard]] bool drill_allows_faults_in(std::size_t algorithm);
/// Sends the signal of an injected fault to this thread. Local.
void raise_fault(int signal) noexcept;

} // namespace core
