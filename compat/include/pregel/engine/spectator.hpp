// A header path of 0.1.
#pragma once

#include "core/detail/deprecated_header.hpp"
#include "core/run/timeline.hpp"
#include "pregel/engine/rank_times.hpp"
#include "pregel/engine/run_observer.hpp"

SUPERSTEP_DEPRECATED_HEADER("pregel/engine/run_observer.hpp")

namespace pregel {

/// Watches a run through RunOptions::spectator. All functions are local.
class Spectator : public RunObserver, public RankTimesReader {
 public:
  /// A run begins, or goes on behind the supersteps of `report`.
  virtual void begin(const RunReport& report) = 0;
  /// Should the next barrier but one bring the ranks' times? Asked once a superstep, on rank 0.
  [[nodiscard]] virtual bool wants_times() = 0;
  /// The ranks' times, on every rank.
  virtual void times(std::span<const RankTimes> ranks) = 0;
  /// A superstep is over; `row` has this rank's times. `report` has the aggregates.
  virtual void superstep(const SuperstepReport& row, const RunReport& report) = 0;

 private:
  void run_begins(const RunReport& report) final { begin(report); }
  void superstep_done(const SuperstepReport& row, const RunReport& report) final { superstep(row, report); }
  bool wants_rank_times() final { return wants_times(); }
  void take_rank_times(std::span<const RankTimes> ranks) final { times(ranks); }
};

} // namespace pregel
