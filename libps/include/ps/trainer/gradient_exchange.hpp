// The strategies for a training loop of one's own: the caller computes a gradient and gets the parameters for the next.
//
//   ps::GradientExchange<float> exchange(comm, options, {{classes, features}, {classes}}, parameters);
//   for (…) exchange.step(gradient_at(parameters), parameters);
//   exchange.finish(parameters);
//
// Each rank is one worker and, where the strategy has servers, the server of a shard. The rounds are those of
// ps::Trainer, with the same bits for the same gradients.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "core/mpi/communicator.hpp"
#include "ps/detail/strategies/training/measurements.hpp"
#include "ps/detail/strategies/training/training_options.hpp"

namespace ps {

/// Exchanges gradients and parameters by a strategy. Not thread-safe.
template <class T>
class GradientExchange {
 public:
  /// `shapes`: of the tensors that make up `start`, which is the same on all ranks. Of the options it reads the strategy
  /// with its own ones, the update rule, backups and compression. InputError on all ranks for options that do not fit,
  /// and for adpsgd and federated. Collective, as is the destructor, which comes after finish() or by an exception.
  GradientExchange(const core::Communicator& comm, const TrainingOptions& options,
                   const std::vector<std::vector<std::size_t>>& shapes, std::span<const T> start);
  ~GradientExchange();
  GradientExchange(const GradientExchange&) = delete;
  GradientExchange& operator=(const GradientExchange&) = delete;

  /// Brings a gradient, waits as the strategy demands, and gives the parameters at which to compute the next one. The
  /// two may be the same memory.
  void step(std::span<const T> gradient, std::span<T> parameters);
  /// Does what others expect of this rank's server. Call it now and then while a gradient is computed: else they wait
  /// until the next step(). Local.
  void serve();
  /// Gives what has been learnt. A rank that has taken fewer steps than another brings zeros to the rounds that need
  /// it. Once. Collective.
  void finish(std::span<T> parameters);

  /// `duty` is called whenever this rank waits for another. Set on all ranks or on none. Local.
  void while_waiting(std::function<void()> duty);
  /// Of this rank. Local.
  [[nodiscard]] const Measurements& measured() const noexcept;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

extern template class GradientExchange<float>;
extern template class GradientExchange<double>;

} // namespace ps
