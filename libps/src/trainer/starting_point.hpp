// Where a run goes on from: a checkpoint, also one of another number of workers, or what has survived a death.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include <nlohmann/json.hpp>

#include "core/detail/checkpoint/store.hpp"
#include "ps/training/training_job.hpp"

namespace ps {

/// The same on all ranks, except for the parts.
struct StartingPoint {
  /// The start of a run.
  explicit StartingPoint(std::size_t workers) : rounds(workers), in_all_shards(workers), measured(workers) {}

  StateSource source = StateSource::start;
  std::vector<std::uint64_t> rounds, in_all_shards; ///< as in AssembledState
  std::vector<core::checkpoint::Part> parts;
  nlohmann::json strategy; ///< as from Strategy::describe()
  nlohmann::json stopping; ///< of a checkpoint, for EarlyStopping::restore()
  Measurements measured;
  double seconds = 0;
  std::vector<LossPoint> curve;
};

/// PsError on all ranks for what no trainer has written. With `elastic` the checkpoint may be of another number of
/// workers: rounds are then converted so that as many rows have been seen. Collective.
[[nodiscard]] StartingPoint from_checkpoint(const core::Communicator& comm, core::checkpoint::Restored found,
                                            const TrainingOptions& options, std::size_t workers, bool elastic);

/// Nothing if too little has survived. Collective.
[[nodiscard]] std::optional<StartingPoint> from_survivors(const core::Communicator& comm, const InterruptedRun& mine,
                                                          const TrainingOptions& options, std::size_t workers);

/// Rounds that were acknowledged to surviving workers and that `point` lacks. Collective.
[[nodiscard]] std::uint64_t updates_lost(const core::Communicator& comm, const InterruptedRun& mine,
                                         const StartingPoint& point);

// Curves in checkpoints and metrics. Local.

[[nodiscard]] nlohmann::json to_json(const std::vector<LossPoint>& curve);
[[nodiscard]] LossPoint point_of(const nlohmann::json& json);
[[nodiscard]] std::vector<LossPoint> curve_of(const nlohmann::json& points);

} // namespace ps
