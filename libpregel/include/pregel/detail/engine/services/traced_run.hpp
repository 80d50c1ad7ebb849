// What the traces of a run need to know of a barrier: counted by a pass over all arcs, so that the fast paths count
// nothing.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "pregel/detail/engine/rank_run.hpp"
#include "pregel/detail/engine/services/trace.hpp"
#include "pregel/detail/engine/untyped_run.hpp"

namespace pregel {
/// \cond INTERNAL
namespace detail {

/// A value or message as text.
template <class P, class T>
[[nodiscard]] std::string describe([[maybe_unused]] const P& program, const T& x) {
  if constexpr (requires { program.describe(x); })
    return program.describe(x);
  else if constexpr (requires { trace_text(x); })
    return trace_text(x);
  else
    return "?";
}

} // namespace detail

/// What reached this rank's vertices at the barrier that has just ended; each of them described if asked. Local.
[[nodiscard]] TraceDetails trace_details(detail::UntypedRun& run, bool describe_vertices);

/// \endcond
} // namespace pregel
