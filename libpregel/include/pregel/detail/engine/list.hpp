// LIST: messages are listed by (target, sender) and read in that order, for programs without a combiner and for
// messages to given ids.
#pragma once

#include <cstdint>
#include <span>

#include "pregel/detail/engine/push.hpp"
#include "pregel/detail/engine/rank_run.hpp"

namespace pregel {
/// \cond INTERNAL
namespace detail {

/// Adds a message to those of the vertex at hand; with a combiner there is at most one.
template <class P>
void gather(const RankRun<P>& run, WorkerState<P>& worker, ReceivedOf<P>&& message) {
  if constexpr (HasCombiner<P>) {
    if (run.use_combiner && !worker.gathered.empty()) {
      worker.gathered[0] = run.program.combine(worker.gathered[0], message);
      return;
    }
  }
  worker.gathered.push_back(std::move(message));
}

/// See UntypedRun::compute_listed().
template <class P>
void compute_listed(RankRun<P>& run, WorkerState<P>& worker, std::size_t begin, std::size_t end) {
  ReceivedMessage<ReceivedOf<P>>* const listed = run.direct.data();
  for (std::size_t i = begin; i < end;) {
    const std::uint32_t v = index(listed[i].target);
    worker.gathered.clear();
    for (; i < end && index(listed[i].target) == v; ++i)
      if (!run.skipped.contains(v) && run.takes(v, listed[i].message))
        gather(run, worker, std::move(listed[i].message));
    run.touched.set_bit(v);
    worker.touched.push_back(v);
    const std::size_t count = run.needs_messages(v) ? worker.gathered.size() : 0;
    if ((count != 0 || run.is_active(v)) && !run.skipped.contains(v))
      run.compute_out_of_line(worker, v, {worker.gathered.data(), count});
  }
}

} // namespace detail
/// \endcond
} // namespace pregel
