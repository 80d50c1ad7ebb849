// Faults on order, for drills: `rank=2,superstep=5,signal=KILL,where=compute`.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

namespace pregel {

/// Where in a superstep a fault strikes.
enum class FaultPlace {
  compute,    ///< at the start of the compute phase
  exchange,   ///< after the barrier, before messages are exchanged
  checkpoint, ///< when its part of a checkpoint is written, before ranks agree
  recovery    ///< when it has begun to restore a state
};

/// One failure to be caused on purpose.
struct Fault {
  int rank = 0;                           ///< the launcher's number of the victim
  std::uint64_t superstep = 0;            ///< in which it strikes; any for FaultPlace::recovery
  int signal = 9;                         ///< by number; 9 is SIGKILL
  FaultPlace place = FaultPlace::compute; ///< phase in which the signal is raised
  std::uint64_t failing_write = 0;        ///< instead of a signal: the n-th write of a checkpoint on this rank fails
};

/// `rank=R` and `superstep=S` (recovery and write= need none), with optional `signal=KILL|STOP|TERM|USR1|SEGV|ABRT|...`
/// (or a number), `where=compute|exchange|checkpoint|recovery`, or `write=N` instead of both. InputError otherwise.
/// Local.
[[nodiscard]] Fault parse_fault(std::string_view spec);

/// The faults of this process. Each strikes once.
class FaultInjector {
 public:
  FaultInjector() = default;
  /// Those of `faults` whose rank is `first_rank`. Local.
  FaultInjector(const std::vector<Fault>& faults, int first_rank);
  /// Raises the signal if a fault waits for this place and superstep (recovery: any superstep). Local.
  void pass(FaultPlace place, std::uint64_t superstep);
  /// Those that have not struck yet.
  [[nodiscard]] const std::vector<Fault>& pending() const noexcept { return pending_; }

 private:
  std::vector<Fault> pending_;
};

} // namespace pregel
