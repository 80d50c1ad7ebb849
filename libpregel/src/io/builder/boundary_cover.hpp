// Which arcs between hosts should lie with their senders.
//
// An arc from u to v needs one of two values to cross: u's message, which then serves all arcs from u to that host, or a
// partial result for v, which serves all arcs from u's host to v. The fewest values are a minimum vertex cover of the
// arcs between two hosts. Here each arc chooses the end that has more of these arcs. A sender that no arc has chosen needs
// no mirror, and its arcs move to its host; all other arcs stay. (Placing an edge with its end of lower degree: Xie, Yan,
// Li, Zhang, "Distributed power-law graph computing: theoretical and empirical analysis", NIPS 2014.)
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "io/builder/build_steps.hpp"

namespace pregel {

/// By ordinal: 1 for the senders whose arcs should move. Empty on all ranks if that would spare few values. The entries
/// of `rows` are ordinals, and `owners` go by them. Rows that are longer than `threshold` move anyway. For a graph
/// that spans hosts. Collective.
[[nodiscard]] std::vector<std::uint8_t> senders_without_mirrors(const DistributedGraph& graph,
                                                                const Rows<std::uint32_t>& rows,
                                                                const Ordinals& ordinals, std::span<const int> owners,
                                                                std::uint64_t threshold, core::ThreadTeam& team);

} // namespace pregel
