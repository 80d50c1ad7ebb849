// Consistent states of a run without barriers, for the job's checkpointer.
//
// Markers (Chandy, Lamport, "Distributed snapshots", TOCS 1985): a rank records its vertices when it learns of the
// snapshot, from a wave or from another rank's marker, and at once sends a marker through each channel. It goes on
// computing. What arrives before a channel's marker was sent before its sender recorded, and is added to the record.
// Quiescence: a rank stops computing, sends the same markers, and records its vertices when all channels are empty.
//
// With all markers in, ranks write their records together, as they write a checkpoint at a barrier.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "channels.hpp"
#include "core/mpi/agreement.hpp"
#include "engine/services/run_services.hpp"
#include "phases.hpp"
#include "pregel/detail/engine/async/async_part.hpp"

namespace pregel {

/// Members are local unless marked.
class Snapshots {
 public:
  /// All must outlive it.
  Snapshots(AsyncPart& part, Phases& phases, Channels& channels) : part_(part), phases_(phases), channels_(channels) {}

  /// This rank knows of a snapshot that is not saved yet.
  [[nodiscard]] bool open() const noexcept { return !awaited_.empty(); }
  /// No vertex may compute.
  [[nodiscard]] bool holds_vertices() const noexcept {
    return open() && part_.async_.snapshot == SnapshotMethod::quiescence;
  }
  /// All markers have arrived.
  [[nodiscard]] bool complete() const noexcept { return open() && missing_ == 0; }

  /// Takes part in a snapshot, unless it does already.
  void begin();
  void take_marker(int source);
  /// Messages have arrived. May throw.
  void take(const PacketMessages& messages);

  /// Saves a snapshot that is complete(), or without one the state of ranks whose channels are empty. Collective.
  void save(RunServices& services, bool stopping);
  /// Goes on from the checkpointer's state, if it has one: fills `report`, and returns true. Collective.
  bool restore(RunServices& services);

 private:
  void record();

  AsyncPart& part_;
  Phases& phases_;
  Channels& channels_;
  std::vector<bool> awaited_; // by rank: its marker; empty between snapshots
  int missing_ = 0;
  bool recorded_ = false;
  std::optional<core::LocalFailure> failure_; // of record()
};

} // namespace pregel
