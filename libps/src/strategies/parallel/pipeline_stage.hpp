// One rank of the grid in a round of training: it gets the batches of its workers, takes the turns of its schedule,
// sends activations up and their gradients down the pipeline, and changes its parameters.
//
// Sends never block, and both ends of a link take micro-batches in ascending order, so no schedule can deadlock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>
#include <vector>

#include "strategies/parallel/stage_passes.hpp"
#include "strategies/training/worker.hpp"

namespace ps {

/// The ranks that one rank of the grid works with.
struct GridGroups {
  /// Also on spare ranks, which are groups of their own. Collective.
  GridGroups(const core::Communicator& all, const Grid& grid);

  core::Communicator data;     ///< of the same stage and parts
  core::Communicator tensor;   ///< of the same workers and stage
  core::Communicator pipeline; ///< of the same workers and parts, by stage
};

/// What a rank keeps for training, in bytes.
struct RankMemory {
  std::uint64_t parameters = 0, gradients = 0, optimiser = 0, activations = 0;
};

/// Functions are local unless said otherwise.
template <class T>
class PipelineStage {
 public:
  /// The references must outlive it. Collective over the ranks of the grid.
  PipelineStage(const TrainingSite<T>& site, const Network<T>& network, const GridGroups& groups, ModelSlice<T> slice);

  /// Collective over the ranks of the grid.
  void train_round(std::uint64_t round);

  [[nodiscard]] const ModelSlice<T>& slice() const noexcept { return slice_; }
  [[nodiscard]] std::span<T> parameters() noexcept { return parameters_; }
  [[nodiscard]] ShardedOptimiser<T>& optimiser() noexcept { return optimiser_; }
  [[nodiscard]] RankMemory memory() const;
  /// In all rounds so far: seconds in forward and backward passes.
  [[nodiscard]] double busy_seconds() const noexcept { return busy_seconds_; }
  /// The same from the beginning of the schedule to its end.
  [[nodiscard]] double schedule_seconds() const noexcept { return schedule_seconds_; }

 private:
  using InFlight = typename StagePasses<T>::InFlight;

  /// A gradient on its way to the stage before.
  struct Sent {
    std::vector<T> data;
    core::Request request;
  };

  [[nodiscard]] bool is_first() const noexcept { return groups_->pipeline.rank() == 0; }
  [[nodiscard]] bool is_last() const noexcept { return groups_->pipeline.rank() + 1 == groups_->pipeline.size(); }
  void share_batches(std::uint64_t round);
  void forward(std::size_t micro_batch);
  void backward(std::size_t micro_batch);
  /// The gradient of the weighted mean loss by the scores.
  [[nodiscard]] std::vector<T> loss_gradient(std::size_t micro_batch);
  [[nodiscard]] std::vector<T> receive(std::size_t count, int direction);
  [[nodiscard]] core::Request start_send(std::span<const T> data, int direction);
  /// Sleeps as the paces ask for.
  void end_turn(Pace::Time start, bool is_forward);

  TrainingSite<T> site_;
  const Loss<T>* loss_;
  const GridGroups* groups_;
  ModelSlice<T> slice_;
  std::vector<T> parameters_;
  ShardedOptimiser<T> optimiser_;
  BufferPool<T> pool_;
  StagePasses<T> passes_;
  std::size_t first_worker_;
  ShardMap micro_batches_; // of the rows of a batch
  std::vector<Turn> turns_;
  std::vector<Pace> paces_;          // of the lanes' forward passes, then of their backward passes
  std::vector<Examples<T>> batches_; // by lane; features in the first stage only
  std::vector<T> targets_;           // lane by lane: the labels, and the worker's weight
  std::vector<InFlight> flights_;
  std::vector<core::Request> outputs_sent_; // by micro-batch
  std::deque<Sent> gradients_sent_;
  double busy_seconds_ = 0, schedule_seconds_ = 0;
};

extern template class PipelineStage<float>;
extern template class PipelineStage<double>;

} // namespace ps
