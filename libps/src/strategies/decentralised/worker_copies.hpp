// What all decentralised strategies share: a copy of the parameters for each worker, their mean, their checkpoints, and
// their consensus distance D = sqrt(mean of |x_i - mean x|²).
//
// Mixing with symmetric weights shrinks D by 1 - gap in a round, and the workers' steps u_i add at most their size. So
//
//   D² <= S · Σ_k (1 - 1/S)^k · mean of |u_i|² of k rounds ago,     S = 1 / gap
//
// by the inequality of Cauchy and Schwarz. That is the prediction, with S = period / gap where graphs change. It is an
// estimate and no bound there, on directed graphs, and for asynchronous gossip.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "ps/detail/strategies/strategy.hpp"
#include "strategies/decentralised/mixing.hpp"
#include "strategies/training/state_tables.hpp"
#include "strategies/training/worker.hpp"

namespace ps {

/// Functions are local unless said otherwise.
template <class T>
class WorkerCopies {
 public:
  /// A worker's copy, on the rank that carries it.
  struct Replica {
    Worker<T>* worker;
    std::vector<T> parameters, gradient;
    std::unique_ptr<UpdateRule<T>> rule;
    double recent_steps = 0; ///< the sum over k above
  };

  /// With the model's start values. `mixing` must outlive it.
  WorkerCopies(const TrainingSite<T>& site, const Mixing& mixing);

  /// Of this rank's workers, ascending.
  [[nodiscard]] std::span<Replica> replicas() noexcept { return replicas_; }
  /// Changes the parameters by `factor` times the rule's step along the gradient.
  void take_step(Replica& replica, T factor = 1);

  /// The mean of all copies, in the order of workers. Collective.
  void read_mean(std::span<T> mean) const;
  /// Adds `consensus`. Collective.
  void add_findings(nlohmann::json& findings) const;

  /// As those of Strategy, when all workers have done so many `rounds`.
  [[nodiscard]] core::checkpoint::Part save();
  [[nodiscard]] nlohmann::json describe(std::uint64_t rounds) const;
  void restore(std::span<const core::checkpoint::Part> parts, const nlohmann::json& meta);

 private:
  [[nodiscard]] std::vector<CopyOfWorker<T>> copies();
  /// Of a number of each replica over all workers, in their order. Collective.
  template <class F>
  [[nodiscard]] double mean_over_workers(F&& number_of) const;

  TrainingSite<T> site_;
  const Mixing* mixing_;
  double memory_; // S
  std::vector<Replica> replicas_;
  std::vector<T> before_;
};

extern template class WorkerCopies<float>;
extern template class WorkerCopies<double>;

} // namespace ps
