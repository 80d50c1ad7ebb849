// How a run without barriers is asked for, and what it reports beside a RunReport. The words are those of the parameter
// server: a rank's clock counts its rounds, its clock lead is how far it is ahead of the slowest rank, and the
// staleness bound limits that lead.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "core/mpi/communicator.hpp"

namespace pregel {

/// How long a rank waits for the others. A round is as many computations as the worklist had vertices at its start.
enum class Mode {
  async,    ///< never
  adaptive, ///< while its clock lead exceeds a bound: AsyncOptions::staleness, or one chosen from arrival rates
  block     ///< after every round, and a round lasts until the rank's own part has converged
};
/// Which vertex of a worklist computes next.
enum class Schedule {
  fifo,    ///< the one that has waited longest
  lifo,    ///< the one that was woken last
  priority ///< the one with the smallest priority(), a function of the program
};
/// How a consistent state of a running job is found.
enum class SnapshotMethod {
  markers,   ///< ranks go on computing, and record the messages that markers have not yet pushed out of the channels
  quiescence ///< ranks stop computing until the channels are empty
};

/// The words of the command line and the metrics.
[[nodiscard]] const char* name_of(Mode mode);
/// See above.
[[nodiscard]] const char* name_of(Schedule schedule);

/// What all ranks know of a run at the end of a superstep.
struct AsyncStatus {
  std::uint64_t worklist = 0;   ///< vertices that wait to compute, on all ranks
  std::uint64_t clock_lead = 0; ///< the largest with which a round began in this superstep
};

/// Of AsyncEngine and SerialisableEngine; the same on all ranks.
struct AsyncOptions {
  Mode mode = Mode::async;                           ///< how long ranks wait
  std::optional<std::uint64_t> staleness{};          ///< Mode::adaptive: a fixed bound, in rounds; 0 is lockstep
  Schedule schedule = Schedule::fifo;                ///< of each thread's worklist
  std::size_t flush_messages = 1024;                 ///< messages to a rank are sent when so many wait; 1 to 2^20
  double flush_seconds = 50e-6;                      ///< or when the first of them has waited so long
  SnapshotMethod snapshot = SnapshotMethod::markers; ///< where RunOptions have a checkpointer
  double delay_seconds = 0; ///< for drills: every packet stays in its channel for a random time up to this
  std::function<void(const AsyncStatus&)> watch{}; ///< called before the observers hear of a superstep's end
};

/// How often each whole number was seen.
class CountHistogram {
 public:
  /// Counts `value` once. Local.
  void add(std::uint64_t value) noexcept;
  /// Adds the counts of all ranks. Collective.
  void reduce(const core::Communicator& comm);
  /// The largest value; 0 without any. Local.
  [[nodiscard]] std::uint64_t max() const noexcept { return max_; }
  /// mean, max and histogram, whose entry 63 counts all larger values too. Local.
  [[nodiscard]] nlohmann::json to_json() const;

 private:
  std::vector<std::uint64_t> counts_ = std::vector<std::uint64_t>(64);
  std::uint64_t sum_ = 0, max_ = 0;
};

/// Counters of all ranks, since the start or the last recovery.
struct AsyncReport {
  Mode mode = Mode::async;            ///< of the run
  Schedule schedule = Schedule::fifo; ///< of the run
  std::uint64_t rounds = 0;           ///< the largest clock at the end
  CountHistogram clock_lead;          ///< at the start of each round, by the clocks that the rank knew
  /// For each packet: how many packets its receiver had sent the other way that its sender had not seen.
  CountHistogram version_staleness;
  std::vector<double> wait_seconds;   ///< by rank: without work, or held by the bound
  std::uint64_t packets = 0;          ///< with messages
  std::uint64_t most_in_flight = 0;   ///< packets of one channel that were not acknowledged
  std::uint64_t deceptive_waves = 0;  ///< that found all ranks idle although the run had not ended
  std::uint64_t recorded_packets = 0; ///< that snapshots found in channels

  /// Turns this rank's counters into those of all. Collective.
  void reduce(const core::Communicator& comm);
  /// Its part of the metrics file. Local.
  [[nodiscard]] nlohmann::json to_json() const;
};

} // namespace pregel
