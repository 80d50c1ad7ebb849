// Which algorithm a call gets, with which segments and channels.
#pragma once

#include <cstddef>

#include "collectives/all_reduce.hpp"
#include "nodes.hpp"

namespace collectives::detail {

/// What a call of `bytes` bytes uses on these nodes: the algorithm of the options, or what the tuning table or the
/// built-in rules choose for `automatic`; and another one where that algorithm cannot do the call, or not here. The
/// row's `bytes` mean nothing. Local.
[[nodiscard]] TuningRow choose(const AllReduceOptions& options, const Nodes& nodes, Kind kind, ElementType type,
                               Operation operation, std::size_t bytes);

/// The ways of an all-reduce between nodes.
enum class Pattern { doubling, trees, grid, direct, ring };
/// The one that the built-in rules take for so many bytes; `doubling` only if `may_double`. Local.
[[nodiscard]] Pattern pattern_between(int nodes, std::size_t bytes, bool may_double) noexcept;

/// The algorithm that can do every call everywhere. Local.
[[nodiscard]] Algorithm algorithm_for_everything();

} // namespace collectives::detail
