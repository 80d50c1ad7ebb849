// The rounds of a strategy without a table: all workers are in the same round, and a run stops after the same round
// on all ranks.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "collectives/all_reduce.hpp"
#include "ps/detail/strategies/strategy.hpp"

namespace ps {

/// Options for a mean over workers that has the same bits on any number of ranks: summed in worker order, then
/// divided once. Local.
[[nodiscard]] collectives::AllReduceOptions mean_in_worker_order();

/// Counts the rounds that all workers have completed, and watches the loss between them.
template <class T>
class LockstepLoop {
 public:
  /// `rounds_between_questions`: rounds between two all-reduces in which ranks agree whether to stop. After
  /// slow rounds they ask `stop_asked` before each one. Local.
  LockstepLoop(const TrainingSite<T>& site, std::uint64_t rounds_between_questions)
      : site_(site), rounds_between_questions_(rounds_between_questions) {}

  /// As Strategy::train(): calls `train_round` for each round. `watched` are the parameters of which the loss is
  /// watched; looked at on the monitor's rank only, and null where the strategy watches the loss itself. Collective.
  void run(std::uint64_t rounds, StopAsked stop_asked, const std::vector<T>* watched,
           const std::function<void()>& train_round);
  /// The current round, or the next one. Local.
  [[nodiscard]] std::uint64_t round() const noexcept { return round_; }
  /// The last run() has ended before its time. Local.
  [[nodiscard]] bool stopped() const noexcept { return stopped_; }
  /// Goes on where another run has stopped. Local.
  void restore(std::uint64_t round) noexcept { round_ = round; }
  /// As Strategy::surviving_state(), without the parameters. Local.
  [[nodiscard]] SurvivingState surviving_state() const;

 private:
  void watch_loss(const std::vector<T>* watched);

  TrainingSite<T> site_;
  std::uint64_t rounds_between_questions_;
  std::uint64_t round_ = 0;
  bool stopped_ = false;
};

extern template class LockstepLoop<float>;
extern template class LockstepLoop<double>;

} // namespace ps
