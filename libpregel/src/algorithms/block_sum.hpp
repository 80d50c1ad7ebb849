// Exact sums at the speed of a vector loop.
#pragma once

#include <cstddef>
#include <span>

#include "core/detail/function_ref.hpp"
#include "pregel/detail/engine/pull.hpp"

namespace pregel {

/// As many as a call of compute_arrays() has vertices.
inline constexpr std::size_t kTermsOfABlock = detail::kArrayVertices;

/// Calls add(x) for a few numbers that have exactly the sum of up to kTermsOfABlock `terms`, which it overwrites. `add`
/// feeds a core::ExactSum or an aggregator, whose result is then that of the terms themselves. Local.
void add_block(std::span<double> terms, core::FunctionRef<void(double)> add);

} // namespace pregel
