// How ranks tell supervise what happens to their job: by lines on standard error, which reach it from every host and
// under every launcher without a shared file. supervise removes them from the output. An event is a JSON object:
//
//   <superstep: {"host":"n2","kind":"checkpoint","rank":0,"step":40}>
//
// docs/reference/events.md lists the kinds and their fields.
#pragma once

#include <string_view>

namespace core {

/// Set by supervise, to kEventProtocol. Open MPI passes variables with this prefix to all hosts.
inline constexpr const char* kSupervisedVariable = "OMPI_MCA_superstep_supervised";
inline constexpr const char* kEventProtocol = "2";
/// Set by supervise for a relaunch: the ranks of the first launch, without spares.
inline constexpr const char* kFirstRanksVariable = "OMPI_MCA_superstep_first_ranks";
/// Set by supervise for a relaunch: it replaces SUPERSTEP_WINDOWS, which a launcher need not pass on.
inline constexpr const char* kWindowsVariable = "OMPI_MCA_superstep_windows";

/// An event ends with '>' and the line.
inline constexpr std::string_view kEventOpening = "<superstep: ";

} // namespace core
