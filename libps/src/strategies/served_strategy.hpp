// The loop of all strategies with servers, in which a rank moves its workers on, serves as a server if it is one, and
// looks at the loss, each a little at a time.
//
// A worker is a small state machine, so that one rank can carry several, be worker and server at once, and sleep for
// a worker that is made slow on purpose while the others go on:
//
//   waiting ──may start──> computing ──gradient──> padding ──time──> (computing again, or) delivering ──> waiting …
//
// When a rank's workers have done their rounds they are parked and the rank enters a barrier, but goes on serving
// until the barrier is complete: another rank may still need its shard.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "ps/detail/strategies/strategy.hpp"
#include "strategies/consistency/consistency.hpp"
#include "strategies/consistency/exchange.hpp"
#include "strategies/consistency/run_status.hpp"
#include "strategies/consistency/worker_clocks.hpp"

namespace ps {

/// A strategy with servers, put together from a Consistency and an Exchange.
template <class T>
class ServedStrategy final : public Strategy<T> {
 public:
  /// Collective, as is the destructor.
  ServedStrategy(const TrainingSite<T>& site, Consistency consistency, std::unique_ptr<Exchange<T>> exchange);

  void train(std::uint64_t rounds, StopAsked stop_asked) override;
  [[nodiscard]] std::uint64_t rounds_done() const noexcept override;
  [[nodiscard]] bool stopped() const noexcept override { return stopped_; }
  [[nodiscard]] const std::vector<T>* next_parameters() override;
  void take_gradient() override { compute(runners_.front()); }
  void read_parameters(std::span<T> parameters) override { exchange_->read_parameters(parameters); }
  [[nodiscard]] SparseTable<T>* sparse_table() noexcept override { return exchange_->sparse_table(); }
  [[nodiscard]] core::checkpoint::Part save() override { return exchange_->save(); }
  [[nodiscard]] nlohmann::json describe() override;
  void restore(std::span<const std::uint64_t> rounds, std::vector<core::checkpoint::Part> parts,
               const nlohmann::json& meta) override;
  [[nodiscard]] SurvivingState surviving_state() override;

 private:
  using Phase = typename Runner<T>::Phase;

  /// All ranks have parked their workers: applies what is left, and finds out whether they have stopped early.
  void conclude();

  // Workers. All functions are local.

  /// Moves a runner on, if that is possible.
  bool advance(Runner<T>& runner, std::uint64_t rounds);
  bool try_to_begin(Runner<T>& runner, std::uint64_t rounds);
  /// By how many rounds the runner is ahead of the slowest worker, at most.
  [[nodiscard]] std::uint64_t lead_of(const Runner<T>& runner);
  /// The first round that is still waited for: a worker that is behind it has been passed.
  [[nodiscard]] std::uint64_t first_open_round();
  /// Skips the rounds that have ended without this worker.
  void catch_up(Runner<T>& runner);
  /// A slow worker gives up its gradient when all rounds have ended without it.
  bool give_up_if_passed(Runner<T>& runner, std::uint64_t rounds);
  void compute(Runner<T>& runner);
  void deliver(Runner<T>& runner);
  bool finish_round(Runner<T>& runner, std::uint64_t rounds);
  /// Ends the runner's waiting.
  void stop_waiting(Runner<T>& runner);
  /// Gradients in a round: `steps_per_round_`, or fewer in the last round of the run.
  [[nodiscard]] std::size_t steps_in(std::uint64_t round) const noexcept;
  /// A worker that is slow on purpose goes on before the longest pause is over.
  [[nodiscard]] bool wakes_soon() const;
  [[nodiscard]] bool all_parked() const noexcept;
  /// Lets all workers stop soon, at a place where none of them waits for another for ever.
  void stop_soon();

  // The loss between updates. All functions are local.

  /// Evaluates the loss where the monitor wants it. True if it took time.
  bool watch_loss();
  /// The same from the copy that a worker of this rank has just got for a common round, which costs no traffic.
  bool watch_loss_of(const Runner<T>& runner);
  /// Gradients in the parameters after so many updates.
  [[nodiscard]] std::uint64_t gradients_at(std::uint64_t updates) const;

  TrainingSite<T> site_;
  Consistency consistency_;
  std::uint64_t steps_per_round_;  // gradients of a worker between two exchanges
  bool is_in_lockstep_;            // all workers are in every common update, so that they need no clocks
  std::vector<Runner<T>> runners_; // this rank's workers, ascending
  std::vector<T> watched_;         // the monitor's copy of the parameters
  bool stopped_ = false, stop_requested_ = false;
  std::unique_ptr<Exchange<T>> exchange_;
  WorkerClocks clocks_;
  RunStatus status_; // its answers arrive in the runners and in the exchange
};

extern template class ServedStrategy<float>;
extern template class ServedStrategy<double>;

} // namespace ps
