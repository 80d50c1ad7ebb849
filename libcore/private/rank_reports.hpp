// How ranks tell supervise that their job has succeeded, where the launcher's exit code does not: by lines on standard
// error, which reach it from every host without a shared file. supervise removes them from the output.
#pragma once

#include <array>
#include <string_view>
#include <utility>

namespace core {

/// Set by supervise. Open MPI passes variables with this prefix to all hosts.
inline constexpr const char* kSupervisedVariable = "OMPI_MCA_superstep_supervised";
/// Set by supervise for a relaunch: the ranks of the first launch, without spares.
inline constexpr const char* kFirstRanksVariable = "OMPI_MCA_superstep_first_ranks";

inline constexpr std::string_view kRankStarted = "<superstep: rank started>\n";
inline constexpr std::string_view kRankSucceeded = "<superstep: rank succeeded>\n";
/// By exit code, which a wrapper script may drop under any launcher. The first also stands for all other codes.
inline constexpr std::array<std::pair<int, std::string_view>, 4> kRankFailures{
    {{1, "<superstep: rank failed>\n"},
     {2, "<superstep: rank refused its input>\n"},
     {3, "<superstep: rank reached a limit>\n"},
     {75, "<superstep: rank stopped>\n"}}};

} // namespace core
