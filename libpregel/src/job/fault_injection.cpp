#include "pregel/detail/job/fault_injection.hpp"

#include <algorithm>
#include <csignal>

#include "core/detail/checkpoint/store.hpp"
#include "core/drill_faults.hpp"
#include "core/run/fault_spec.hpp"

namespace pregel {

Fault parse_fault(std::string_view spec) {
  const core::FaultSpec items(spec, {"rank", "superstep", "signal", "where", "write"},
                              "rank=R,superstep=S[,signal=KILL][,where=compute]");
  const std::size_t place = items.choice("where", {"compute", "exchange", "checkpoint", "recovery"}); // as FaultPlace
  const Fault fault{items.rank(), items.number("superstep"), items.signal(), static_cast<FaultPlace>(place),
                    items.number("write")};
  if (items.has("write")) {
    if (fault.failing_write == 0) items.refuse("writes are counted from 1");
    if (items.has("signal") || items.has("where") || items.has("superstep"))
      items.refuse("write=N goes with rank=R alone");
  } else if (!items.has("superstep") && fault.place != FaultPlace::recovery) {
    items.refuse("superstep=S is missing");
  }
  return fault;
}

FaultInjector::FaultInjector(const std::vector<Fault>& faults, int first_rank) {
  for (const Fault& fault : faults) {
    if (fault.rank != first_rank) continue;
    if (fault.failing_write != 0)
      core::checkpoint::fail_write_after(fault.failing_write);
    else
      pending_.push_back(fault);
  }
}

void FaultInjector::pass(FaultPlace place, std::uint64_t superstep) {
  if (pending_.empty()) return;
  const auto due = std::ranges::find_if(pending_, [&](const Fault& fault) {
    return fault.place == place && (place == FaultPlace::recovery || fault.superstep == superstep);
  });
  if (due == pending_.end()) return;
  const int signal = due->signal;
  pending_.erase(due);
  core::raise_fault(signal);
}

} // namespace pregel
