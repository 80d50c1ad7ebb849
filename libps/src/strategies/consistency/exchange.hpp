// What travels between workers and servers. A strategy with servers is a ServedStrategy, whose loop is the same for
// all, put together from two parts: a Consistency specifies when a worker may start a round, an Exchange what it
// fetches then, what it brings back at the end, and what servers make of that.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "core/detail/checkpoint/table.hpp"
#include "core/detail/clock.hpp"
#include "core/detail/mpi/request.hpp"
#include "ps/detail/strategies/strategy.hpp"
#include "strategies/consistency/run_status.hpp"
#include "strategies/training/worker.hpp"

namespace ps {

/// A worker of this rank in its current round.
template <class T>
struct Runner {
  /// What the loop does next for it. `padding`: a slow worker waits until its gradient may be used; `delivering`:
  /// until what it has brought has arrived; `parked`: it has completed its last round.
  enum class Phase { waiting, computing, padding, delivering, parked };

  Worker<T>* worker = nullptr;    ///< never null
  std::size_t place = 0;          ///< among this rank's workers, from 0
  Phase phase = Phase::waiting;   ///< for the loop
  std::uint64_t round = 0;        ///< the current one, or the next while waiting
  std::uint64_t acknowledged = 0; ///< rounds that it knows servers to have applied
  std::uint64_t lead = 0;         ///< over the slowest worker, when the round began; in deliver(), as it is now
  std::size_t step = 0;           ///< gradients computed in this round
  std::vector<T> parameters,      ///< its copy; empty if the exchange keeps it elsewhere
      gradient;                   ///< as long as `parameters`
  std::int64_t version_read = 0;  ///< updates that are at least in what it has fetched; known in deliver()
  Pace::Time ready_at{};          ///< end of the phase `padding`
  core::Stopwatch waiting_since;  ///< for Measurements::wait_seconds
};

/// How parameters and gradients get from rank to rank, for the loop of ServedStrategy. Functions are local unless
/// said otherwise.
template <class T>
class Exchange {
 public:
  Exchange() = default;
  virtual ~Exchange() = default;
  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;

  // For a worker, in this order.

  /// Gives it the memory that it needs. Once, before its first round.
  virtual void prepare(Runner<T>& runner) = 0;
  /// False while what it has brought last is in the way of its next round. With common updates, true means
  /// that all servers have applied or dropped it.
  [[nodiscard]] virtual bool may_begin(const Runner<T>& /*runner*/) { return true; }
  /// Its round begins: gets its parameters.
  virtual void begin(Runner<T>& runner, RunStatus& status) = 0;
  /// Computes the gradient of its batch `step`; `serving` is to be called now and then.
  virtual void compute(Runner<T>& runner, Model<T>& model, std::uint64_t step, const GradientReady& serving) {
    (void)runner.worker->gradient(model, runner.parameters, step, runner.gradient, serving);
  }
  /// It has a gradient; `last` of the round.
  virtual void take(Runner<T>& /*runner*/, bool /*last*/) {}
  /// Its round ends: sends what it brings.
  virtual void deliver(Runner<T>& runner, RunStatus& status) = 0;
  /// False while the worker must wait until servers have applied what it has brought.
  [[nodiscard]] virtual bool is_delivered(const Runner<T>& /*runner*/) { return true; }

  // For a server. All ranks call these, to give MPI time.

  /// Does what is to be done. True if there was something.
  virtual bool serve(RunStatus& /*status*/) {
    core::progress();
    return false;
  }
  /// The longest sleep of the loop, in which this rank serves nothing.
  [[nodiscard]] virtual std::chrono::microseconds longest_pause() const { return std::chrono::microseconds{1000}; }
  /// Waits until what the workers of this rank have brought is with the servers.
  virtual void flush() {}
  /// Returns when all ranks have come here; answers them meanwhile, if that takes this rank's processor. Collective.
  virtual void meet(const core::Communicator& comm) { core::quiet_barrier(comm); }

  // For the monitor, the trainer and checkpoints.

  /// As Strategy::sparse_table().
  [[nodiscard]] virtual SparseTable<T>* sparse_table() noexcept { return nullptr; }
  /// The loss on these rows now; nothing where the monitor is to evaluate read_for_monitor() instead.
  [[nodiscard]] virtual std::optional<Evaluation> evaluate(const Examples<T>& /*rows*/) { return std::nullopt; }
  /// The parameters as they are now; those that the monitor's sample does not touch may be left out.
  virtual void read_for_monitor(std::span<T> parameters) = 0;
  /// As Strategy::read_parameters(). Collective.
  virtual void read_parameters(std::span<T> parameters) = 0;
  /// As Strategy::save().
  [[nodiscard]] virtual core::checkpoint::Part save() = 0;
  /// Gradients that this rank's update rule has applied, 0 without one; nothing on all ranks if save() stores them,
  /// which only sparse tables may do.
  [[nodiscard]] virtual std::optional<std::uint64_t> rule_steps() const = 0;
  /// Takes over what save() has stored on any number of ranks, and the largest of their rule_steps(). `rounds`:
  /// of each worker. Collective.
  virtual void restore(std::span<const core::checkpoint::Part> parts, std::uint64_t rule_steps,
                       std::span<const std::uint64_t> rounds) = 0;
  /// As Strategy::surviving_state(), without what the loop knows: `in_lockstep` and `acknowledged`.
  [[nodiscard]] virtual SurvivingState surviving_state() { return {}; }
};

} // namespace ps
