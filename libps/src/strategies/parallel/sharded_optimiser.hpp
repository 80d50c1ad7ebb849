// The gradients of a slice, their mean over the workers, and the step of the optimiser: data parallelism with the
// stages of ZeRO (Rajbhandari, Rasley, Ruwase, He, "ZeRO: memory optimizations toward training trillion parameter
// models", SC 2020). Each of the D data ranks of a slice owns a shard of it, and adds the workers' gradients of that
// shard in the order of workers. With N parameters and K states of the rule a rank keeps
//
//   stage 0   N + K·N             the means of all shards are gathered, and every rank takes the whole step
//   stage 1   N + K·N/D           a rank takes the step of its shard, and the parameters are gathered
//   stage 2   (1 + K)·N/D + B     the same; a gradient goes to its owners as soon as the backward pass has made it
//
// B is a bucket: a piece of a dense layer, or another layer as a whole. Stages 0 and 1 give the same bits. Stage 2
// adds over workers before it adds over micro-batches, and rounds otherwise.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "ps/detail/strategies/strategy.hpp"
#include "strategies/parallel/model_slice.hpp"

namespace ps {

/// Functions are local unless said otherwise; collective ones are so over the data ranks of a slice. A lane is one of
/// the workers that this rank computes for, counted from 0.
template <class T>
class ShardedOptimiser {
 public:
  /// `comm`: the data ranks of the slice. The references must outlive it.
  ShardedOptimiser(const TrainingSite<T>& site, const core::Communicator& comm, const ModelSlice<T>& slice);

  [[nodiscard]] std::size_t lanes() const noexcept { return gradients_.size(); }
  /// Elements that a piece of a gradient should not exceed; 0 if gradients are kept whole.
  [[nodiscard]] std::size_t piece_limit() const noexcept { return zero_ == 2 ? chunk_ : 0; }
  /// Where the backward pass adds elements [first, first + count) of a lane's gradient.
  [[nodiscard]] std::span<T> open(std::size_t lane, std::size_t first, std::size_t count);
  /// All lanes have added to that range. Collective.
  void close(std::size_t first, std::size_t count);
  /// All micro-batches are done: changes the slice's `parameters`, equally on all ranks. Collective.
  void step(std::span<T> parameters);

  [[nodiscard]] UpdateRule<T>& rule() noexcept { return *rule_; }
  /// The first parameter that the rule has a state of.
  [[nodiscard]] std::size_t rule_begin() const noexcept { return zero_ == 0 ? 0 : shard_begin(); }
  [[nodiscard]] std::size_t shard_begin() const noexcept { return shards_.begin(rank_); }
  [[nodiscard]] std::size_t shard_end() const noexcept { return shards_.begin(rank_ + 1); }

  /// Of all buffers for gradients.
  [[nodiscard]] std::uint64_t gradient_bytes() const;
  [[nodiscard]] std::uint64_t state_bytes() const;

 private:
  /// Adds the range of all workers' gradients, which begins at `offset` of gradients_, up on its owners. Collective.
  void reduce(std::size_t first, std::size_t count, std::size_t offset);
  /// Into sum_.
  void add_workers(std::size_t offset, std::size_t count);
  /// Every rank gets the shards of the others. Collective.
  void gather_shards(std::span<T> all);
  void start_send(std::span<const T> data, std::size_t rank, std::vector<core::Request>& sends);
  void receive(std::span<T> data, std::size_t rank);

  TrainingSite<T> site_;
  const core::Communicator* comm_;
  const ModelSlice<T>* slice_;
  int zero_;
  std::size_t rank_;
  std::size_t chunk_; // elements of a message; a function of the whole model, so that bits do not depend on the grid
  ShardMap shards_, workers_;
  std::vector<std::vector<T>> gradients_; // by lane: of the slice, or the bucket
  std::vector<T> shard_gradient_;         // stage 2
  std::vector<T> sum_, incoming_;         // of a chunk
  std::unique_ptr<UpdateRule<T>> rule_;
};

extern template class ShardedOptimiser<float>;
extern template class ShardedOptimiser<double>;

} // namespace ps
