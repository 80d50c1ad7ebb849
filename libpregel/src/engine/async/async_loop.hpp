// The loop of a run without barriers: receive, compute for some microseconds, send, take part in waves.
//
// Observers, checkpoints and faults count in supersteps here too. A rank joins a wave (waves.hpp) when it has finished a
// round or is idle, and a wave in which vertices have computed ends a superstep. No rank waits for that.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "channels.hpp"
#include "clocks.hpp"
#include "core/detail/clock.hpp"
#include "core/mpi/agreement.hpp"
#include "engine/services/rank_times.hpp"
#include "phases.hpp"
#include "pregel/detail/engine/async/async_part.hpp"
#include "pregel/detail/engine/services/run_observer.hpp"
#include "pregel/detail/engine/superstep_loop.hpp"
#include "snapshots.hpp"
#include "waves.hpp"

namespace pregel {

class AsyncLoop {
 public:
  /// `part` must outlive the loop. Local.
  explicit AsyncLoop(AsyncPart& part);
  /// Collective.
  [[nodiscard]] RunReport run();

 private:
  // The steps of run(). Those that return a truth value say whether anything has happened.
  void begin_run();
  bool receive();
  bool compute();
  void send(bool computed);
  bool coordinate();
  [[nodiscard]] RunReport end_run();

  void take(const Packet& packet);
  [[nodiscard]] bool held() const noexcept;
  [[nodiscard]] bool begin_round();
  void compute_slice(double wanted_seconds);
  void end_round();
  void join_wave();
  void decide(const WaveCounts& wave);
  void begin_snapshot();
  void close_superstep(const WaveCounts& wave);
  [[nodiscard]] SuperstepReport take_times();
  void share_rank_times();
  void save();
  void enter(Phase phase);
  void leave_phase();
  /// Runs work of the program. An exception must not end this rank alone: it is kept until a wave has told all.
  template <class Work>
  void guarded(Work&& work);

  AsyncPart& part_;
  const core::Communicator& comm_;
  const RunOptions& options_;
  const AsyncOptions& async_;
  AsyncReport& counters_;
  Channels channels_;
  Clocks clocks_;
  Waves waves_;
  FourCounters termination_;
  Phases phases_;
  Snapshots snapshots_;
  Straggler straggler_;
  double intake_rate_, intake_ = 0; // arcs for arrivals: earned by an arc inside, and left

  RunReport report_;
  RunServices services_{part_.graph_, options_, report_};
  SuperstepReport row_; // this rank's times in the superstep at hand
  RankTimes times_;     // since they were shared last
  std::optional<core::LocalFailure> failure_;
  std::optional<Phase> phase_; // that observers were told of
  core::Stopwatch phase_time_, step_time_, since_poll_;

  std::uint64_t left_in_round_ = 0, arcs_in_round_ = 0, lead_in_superstep_ = 0;
  double seconds_in_round_ = 0;
  AsyncPart::Counts told_;                                 // to the last wave
  std::size_t slice_ = 1;                                  // vertices between two looks at the clock
  double poll_seconds_ = 0;                                // that a look at the channels has taken of late
  bool round_done_ = false;                                // since the last wave
  bool saving_ = false, stopping_ = false, ended_ = false; // decided by a wave
};

} // namespace pregel
