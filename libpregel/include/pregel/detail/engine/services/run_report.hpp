// How a run is asked for and what it reports afterwards.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "core/mpi/communicator.hpp"

namespace core {
class Timeline; // core/detail/run/timeline.hpp
} // namespace core

namespace pregel {

class Checkpointer;    // checkpointer.hpp
class RankTimesReader; // rank_times.hpp
class RunObserver;     // run_observer.hpp

/// What happens to a message whose target does not exist, and to a new edge with such an end. `create` is for
/// programs that mutate.
enum class UnknownTarget { error, drop, create };

/// How a run ends, what it records and who observes it.
struct RunOptions {
  std::uint64_t max_supersteps = ~std::uint64_t{0}; ///< the run ends after so many
  bool use_combiner = true; ///< false: deliver every message by itself even if the program combines
  UnknownTarget unknown_target = UnknownTarget::error; ///< for messages to given ids
  std::uint64_t seed = 1;                              ///< of Context::random
  bool progress = false;       ///< rank 0 reports how far it is (core/run/status.hpp), for a core::StatusReporter
  std::string trace_file = {}; ///< CSV, a row a superstep; counts deliveries exactly (costs a pass over the arcs)
  std::string trace_vertices_file = {}; ///< CSV, a row a vertex a superstep; for small graphs
  double slowness = 1;                  ///< this rank computes so many times as long, by sleeping
  // What is pointed to must outlive the run.
  Checkpointer* checkpointer = nullptr; ///< saves the run, and decides where it goes on
  std::function<bool()>
      stop_requested{}; ///< asked once a superstep: the run ends after a checkpoint if any rank asks for it
  std::vector<RunObserver*> observers{}; ///< called in this order
  RankTimesReader* rank_times = nullptr; ///< on all ranks or none
  core::Timeline* timeline = nullptr;    ///< gets the phases of the run
};

/// How the messages of a superstep were brought to the vertices that read them.
enum class FoldMode { none, pull, push, list };
/// The mode as traces and metrics print it.
[[nodiscard]] const char* fold_mode_name(FoldMode mode);

/// What one rank did in the compute phase; summed over ranks at the barrier.
struct SuperstepCounts {
  std::uint64_t computed = 0;     ///< vertices that ran compute
  std::uint64_t woken = 0;        ///< of those, halted before and woken by a message
  std::uint64_t still_active = 0; ///< did not vote to halt
  std::uint64_t published = 0;    ///< vertices that sent to all neighbours
  std::uint64_t sent = 0;         ///< messages to neighbours: out-degrees of the published
  std::uint64_t direct = 0;       ///< messages to given ids

  /// Adds the counts of another thread.
  SuperstepCounts& operator+=(const SuperstepCounts& other) noexcept {
    computed += other.computed;
    woken += other.woken;
    still_active += other.still_active;
    published += other.published;
    sent += other.sent;
    direct += other.direct;
    return *this;
  }
};

/// \cond INTERNAL
/// Messages to given ids that have one of the forms of src/engine/delivery/edge_rows.hpp.
struct EdgeMessages {
  std::uint64_t in_rows = 0, in_slots = 0;
};
/// \endcond

/// What happened in one superstep; counts are of all ranks.
struct SuperstepReport {
  std::uint64_t superstep = 0;            ///< from 0
  std::uint64_t active = 0;               ///< vertices that ran compute
  std::uint64_t sent = 0;                 ///< messages, one an arc and one an id
  std::optional<std::uint64_t> delivered; ///< after combining per sending rank; counted when known cheaply or traced
  std::uint64_t wakeups = 0;              ///< halted vertices woken by this superstep's messages
  double compute_seconds = 0,             ///< this rank's; the slowest rank's after RunReport::reduce()
      exchange_seconds = 0,               ///< likewise
      wait_seconds = 0;                   ///< likewise, at the barrier
  FoldMode mode = FoldMode::none;         ///< of this rank
  bool all_published = false;             ///< every vertex sent to all neighbours, and none to an id
};

/// A recovery in which only the lost vertices computed again.
struct ConfinedRecovery {
  std::uint64_t supersteps = 0;          ///< that they ran again
  std::uint64_t vertices = 0;            ///< that were lost
  std::uint64_t vertex_computations = 0; ///< calls of compute() in these supersteps, on all ranks
};

/// What a run did, and how long it took.
struct RunReport {
  static constexpr std::size_t kSingleRows = 10'000; ///< see `per_superstep`

  /// In order, from superstep 0. The first kSingleRows supersteps and the last one have a row each. A row between these
  /// has the sums of all supersteps from its own to that of the next row.
  std::vector<SuperstepReport> per_superstep;
  double run_seconds = 0;                ///< of the supersteps that count: what was done again counts once
  double checkpoint_seconds = 0;         ///< of it
  double restore_seconds = 0;            ///< before it, on this rank: to read a checkpoint and its message logs
  double compute_seconds = 0;            ///< this rank's, summed over supersteps
  bool cut_short = false;                ///< max_supersteps ended the run while there was work left
  double imbalance = 1;                  ///< largest over mean compute time of the ranks
  std::uint64_t values_sent = 0;         ///< messages that crossed ranks (all ranks)
  std::uint64_t bytes_sent = 0;          ///< payload handed to MPI for other ranks (all ranks)
  std::uint64_t bytes_between_hosts = 0; ///< of these: messages to neighbours on other hosts
  std::optional<ConfinedRecovery> confined_recovery;      ///< with which this attempt began
  std::vector<std::pair<std::string, double>> aggregates; ///< of the last superstep in which each was fed
  int slowest_rank = 0;                                   ///< the one with the largest compute time
  std::uint64_t rounds = 0; ///< times that all ranks have waited for each other, since the last start or recovery
  double round_seconds = 0; ///< after reduce(): of an all-reduce that no rank is late for
  /// Seconds of all supersteps.
  struct Phases {
    double compute = 0;  ///< in programs
    double exchange = 0; ///< packing, sending and unpacking
    double wait = 0;     ///< for the other ranks
  };
  Phases mean_seconds{};       ///< after reduce(): in the mean of the ranks
  std::string slower_method{}; ///< which method ran instead of the default one, and why; usually empty

  /// Supersteps run, those before a checkpoint included.
  [[nodiscard]] std::uint64_t supersteps() const noexcept {
    return per_superstep.empty() ? 0 : per_superstep.back().superstep + 1;
  }
  /// Appends the next superstep, and merges earlier rows so that their number stays bounded.
  void add(const SuperstepReport& row);
  /// Sum of SuperstepReport::sent.
  [[nodiscard]] std::uint64_t messages_sent() const;
  [[nodiscard]] std::optional<std::uint64_t> messages_delivered() const; ///< nothing unless known for every superstep
  /// Sum of SuperstepReport::wakeups.
  [[nodiscard]] std::uint64_t wakeups() const;
  /// Sum of SuperstepReport::active.
  [[nodiscard]] std::uint64_t vertex_computations() const;
  /// Turns this rank's times into the slowest rank's and sums the totals. Collective.
  void reduce(const core::Communicator& comm);
  /// The run's part of the metrics file; `per_superstep` is empty unless it is `with_rows`.
  [[nodiscard]] nlohmann::json to_json(bool with_rows = true) const;
};

} // namespace pregel
