// Who watches a run: progress, traces, the timeline, the live page and the watchdog are observers. What changes a run
// is not one, and is said in RunOptions: checkpoints, requests to stop, a slow rank.
#pragma once

#include <chrono>
#include <cstdint>

namespace core {
struct RankFailure; // core/detail/run/session.hpp
} // namespace core

namespace pregel {

struct Recovery; // pregel/detail/job/recovery_log.hpp
struct RunReport;
struct SuperstepReport;

/// What a rank does at the moment.
enum class Phase {
  restore,    ///< begins to go on from a checkpoint, or after a failure from the start if there is none
  checkpoint, ///< saves its state
  commit,     ///< has written its part of a checkpoint, and is about to agree with the others that all have
  compute,    ///< no other rank waits for this one yet
  barrier,    ///< waits for the others
  exchange    ///< sends and receives messages
};

/// Called on every rank in the order of its events. The run waits for each call. A call may
/// communicate if it does so on all ranks.
class RunObserver {
 public:
  virtual ~RunObserver() = default;

  /// Supersteps begin, or go on behind those of `report`, which a checkpoint had.
  virtual void run_begins(const RunReport& /*report*/) {}
  /// Called for every phase, commit included.
  virtual void phase_begins(Phase /*phase*/, std::uint64_t /*superstep*/) {}
  /// All phases but commit, which is a moment.
  virtual void phase_ends(Phase /*phase*/, std::uint64_t /*superstep*/, double /*seconds*/,
                          std::chrono::steady_clock::time_point /*end*/) {}
  /// A part program begins or ends to communicate within its compute phase. Must not communicate.
  virtual void compute_pauses(bool /*paused*/) noexcept {}
  /// `row` has this rank's times; `report` has the aggregates, and the rows up to this one.
  virtual void superstep_done(const SuperstepReport& /*row*/, const RunReport& /*report*/) {}
  /// The run is over, and `report` is complete. Not called if the run throws.
  virtual void run_ends(const RunReport& /*report*/) {}

  // Of the job that the run belongs to (pregel/job/job.hpp).
  /// A checkpoint is complete on disk. `seconds` are this rank's.
  virtual void checkpoint_written(std::uint64_t /*superstep*/, std::uint64_t /*bytes*/, double /*seconds*/) {}
  /// Ranks have died, and the others go on; this one was in `superstep`. Must not communicate.
  virtual void ranks_lost(const core::RankFailure& /*failure*/, std::uint64_t /*superstep*/) {}
  /// Supersteps go on after that.
  virtual void recovered(const Recovery& /*recovery*/) {}
};

} // namespace pregel
