#include "strategies/consistency/lockstep_loop.hpp"

#include "core/mpi/collectives.hpp"
#include "core/mpi/fault_tolerance.hpp"
#include "ps/training/training_job.hpp"
#include "strategies/training/worker.hpp"

namespace ps {

collectives::AllReduceOptions mean_in_worker_order() {
  collectives::AllReduceOptions options;
  options.operation = collectives::Operation::average;
  options.reproducible = true;
  options.use_shared_memory = !core::survives_failures(); // which does not report a death
  return options;
}

template <class T>
void LockstepLoop<T>::run(std::uint64_t rounds, StopAsked stop_asked, const std::vector<T>* watched,
                          const std::function<void()>& train_round) {
  const std::uint64_t steps = steps_per_round(site_.options);
  // Several slow rounds between two questions would outlast the grace time after a signal.
  constexpr double kSlowRoundSeconds = 0.25;
  enum Answer : int { kGoOn, kAskAgain, kStop, kAwaitFixedRound };
  const bool may_be_asked = stop_asked != nullptr;
  int answer = may_be_asked ? kAskAgain : kGoOn;
  bool is_slow = true; // until a round has been measured
  for (stopped_ = false; round_ < rounds; ++round_) {
    site_.pulse();
    if (site_.job != nullptr) site_.job->reach(round_ * steps);
    watch_loss(watched);
    // The monitor is heard in fixed rounds only: where it ends a run must not depend on time.
    if (const bool is_fixed = round_ % rounds_between_questions_ == 0; is_fixed || answer == kAskAgain) {
      answer = may_be_asked && is_slow ? kAskAgain : kGoOn;
      if (is_fixed ? site_.should_stop(stop_asked) : may_be_asked && stop_asked()) answer = kStop;
      if (!is_fixed && site_.monitor.wants_stop()) answer = kAwaitFixedRound;
      answer = core::all_reduce_value(site_.comm, answer, core::Reduce::max);
      stopped_ = answer == kStop;
      if (stopped_) return;
    }
    const core::Stopwatch watch;
    train_round();
    is_slow = watch.seconds() >= kSlowRoundSeconds;
  }
  watch_loss(watched);
}

template <class T>
void LockstepLoop<T>::watch_loss(const std::vector<T>* watched) {
  if (watched == nullptr) return;
  LossMonitor<T>& monitor = site_.monitor;
  const std::uint64_t gradients = round_ * site_.roles.workers();
  if (monitor.may_count()) monitor.count(gradients);
  if (monitor.may_look() && monitor.due(round_)) monitor.look(round_, gradients, *watched);
}

template <class T>
SurvivingState LockstepLoop<T>::surviving_state() const {
  SurvivingState state{.usable = true, .in_lockstep = true, .rule_steps = round_};
  for (const Worker<T>& worker : site_.workers) state.acknowledged[worker.number()] = round_;
  return state;
}

template class LockstepLoop<float>;
template class LockstepLoop<double>;

} // namespace ps
