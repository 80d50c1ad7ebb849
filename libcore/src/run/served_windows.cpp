#include "core/run/served_windows.hpp"

#include <optional>
#include <string>
#include <utility>

#include "core/detail/mpi/simulation.hpp"
#include "core/job_events.hpp"
#include "core/mpi/collectives.hpp"
#include "core/mpi/copy_placement.hpp"
#include "core/mpi/window_transport.hpp"
#include "core/mpi/window_trial.hpp"
#include "core/run/log.hpp"

namespace core::detail {
namespace {

void try_once_between_hosts(const Communicator& comm) {
  static bool has_tried = false;
  if (kSimulated || all_reduce_value(comm, has_tried ? 1 : 0, Reduce::min) != 0) return;
  if (ranks_on_this_node(comm) == comm.size()) return;
  has_tried = true;
  // MPI may also crash or hang from here on. supervise then chooses messages for the next launch.
  if (comm.rank() == 0) report_event("windows");
  barrier(comm);
  if (const std::optional<std::string> failure = try_window_calls(comm, {.is_served = true}))
    fall_back_to_messages(*failure);
}

} // namespace

void make_served_windows(const Communicator& comm, const std::function<void(WindowUse)>& make) {
  static bool has_warned = false;
  const WindowUse served{.is_served = true, .trial = try_once_between_hosts};
  const bool had_fallen_back = has_fallen_back();
  make(served);
  if (all_reduce_value(comm, has_fallen_back() != had_fallen_back ? 1 : 0, Reduce::max) == 0) return;
  if (!std::exchange(has_warned, true) && comm.rank() == 0)
    log_warning("warning: training uses messages instead of one-sided calls from now on, because " +
                reason_for_fallback());
  make(served);
}

} // namespace core::detail
