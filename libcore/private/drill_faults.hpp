// The ranks' part in `superstep drill`. A timer of the kernel sends the signal, so it strikes on any node and in any
// code, as `kill` would. Lines on standard error give the drill its timeline.
#pragma once

#include <string_view>

namespace core {

/// Set by a drill: "none", or faults such as "rank=2,microseconds=300,signal=KILL" with a '+' between them. Open MPI
/// passes variables with this prefix to all hosts.
inline constexpr const char* kDrillVariable = "OMPI_MCA_superstep_drill";
inline constexpr const char* kNoFaults = "none";

inline constexpr std::string_view kDrillStarted = "drill: the ranks have started";
inline constexpr std::string_view kDrillFault = "drill: the fault strikes";
inline constexpr std::string_view kDrillFinished = "drill: the ranks have finished";

/// In a drill, starts this rank's timer, unless the job has been relaunched. Local, once all ranks have
/// left MPI_Init: a death before that is not survived in place.
void start_drill(int rank);
/// Cancels it. Local.
void finish_drill() noexcept;
/// Sends the signal of an injected fault to this thread. Local.
void raise_fault(int signal) noexcept;

} // namespace core
