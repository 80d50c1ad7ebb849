// Core numbers as the limit of falling estimates (Montresor, De Pellegrini, Miorandi, "Distributed k-core decomposition",
// IEEE TPDS 24, 2013). A vertex begins with its degree, and takes the largest k such that k of its neighbours have an
// estimate of k or more. All levels settle at once, so this takes far fewer rounds than peeling, but it reads each arc
// several times.
#pragma once

#include "pregel/detail/engine/program/algorithm.hpp"

namespace pregel {

/// Whether the rounds of peeling would cost more than that. Collective.
[[nodiscard]] bool are_estimates_faster(const DistributedGraph& graph, const core::ThreadTeam& team);

/// Collective.
[[nodiscard]] AlgorithmRun kcore_by_estimates(const DistributedGraph& graph, core::ThreadTeam& team,
                                              const RunOptions& options);

} // namespace pregel
