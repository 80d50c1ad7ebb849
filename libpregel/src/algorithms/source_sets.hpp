// What makes the entry of an algorithm with one source answer for several.
#pragma once

#include "pregel/detail/engine/program/algorithm.hpp"

namespace pregel {

/// `single` runs for each source with --sources-as columns, and else once; it handles a set itself. `first_column` has the
/// name and type of its values. Local.
[[nodiscard]] std::function<Algorithm::Run> with_source_columns(Algorithm::Run* single,
                                                                const NamedColumn& first_column);

/// Algorithm::memory of such an algorithm. Local.
[[nodiscard]] MemoryUse memory_of_source_columns(const AlgorithmOptions& options, const GraphShare& share);

} // namespace pregel
