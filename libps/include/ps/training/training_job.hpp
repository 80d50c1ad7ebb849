// Training that survives the death of ranks: attempts on those that are left (core::Session, as for a graph job), what
// is carried from one attempt to the next, the watchdog, injected faults, and the record of recoveries.
//
//   ps::TrainingJob job(session, roles, {.silence_limit = 60});
//   job.run([&](const core::Communicator& comm, const ps::Roles& roles) {
//     const auto data = ps::load_dataset<float>(comm, source, roles.workers_of(comm.rank()), roles.workers());
//     ps::Trainer<float> trainer(comm, roles, options, model, data, sample, &job);
//     const ps::TrainingReport report = trainer.run();
//   });
//
// The W workers stay W: those of a dead rank move to survivors, and their shares of the data with them.
#pragma once

#include <csignal>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "core/detail/clock.hpp"
#include "core/detail/run/session.hpp"
#include "core/run/watchdog.hpp"
#include "ps/detail/strategies/training/loss_monitor.hpp"
#include "ps/detail/strategies/training/measurements.hpp"
#include "ps/detail/strategies/training/roles.hpp"
#include "ps/detail/strategies/training/surviving_state.hpp"

namespace ps {

/// A failure of a rank, caused on purpose.
struct RankFault {
  int rank = 0;                    ///< the launcher's number of the victim
  std::uint64_t step = 0;          ///< it strikes when training there has come to this gradient
  int signal = SIGKILL;            ///< by number
  bool in_recovery = false;        ///< it strikes instead when the rank restores a state
  std::uint64_t failing_write = 0; ///< instead of a signal: the n-th write of a checkpoint on this rank fails
};

/// `rank=R,step=S[,signal=KILL]`, `rank=R,where=recovery[,signal=KILL]`, `rank=R,write=N`, or
/// `bitflip,worker=W,step=S[,where=wire|compute][,element=E][,bit=B]`. InputError otherwise. Local.
[[nodiscard]] std::variant<RankFault, BitFlip> parse_fault(std::string_view spec);

/// The same on all ranks.
struct TrainingJobOptions {
  bool survive = true;      ///< false: a death ends the job even where MPI could go on
  double silence_limit = 0; ///< seconds after which a rank that is stopped, or in one gradient, is killed; 0: never
  std::size_t least_servers = 1;   ///< see Roles::without(): one more than the replicas
  std::vector<RankFault> faults{}; ///< each strikes once
  int spares = 0;                  ///< so many of the last ranks do nothing until they replace a dead one; needs ULFM
};

/// What a run goes on from.
enum class StateSource { start, checkpoint, survivors };

/// One failure that survivors got over.
struct Recovery {
  std::vector<int> lost{};                 ///< by the launcher's numbers
  int ranks_before = 0,                    ///< living ranks before the failure
      ranks_after = 0;                     ///< survivors
  std::uint64_t step = 0;                  ///< the last that a survivor had begun
  StateSource source = StateSource::start; ///< of the state
  std::uint64_t restored_from = 0;         ///< step of the worker that is furthest in that state
  std::uint64_t updates_lost = 0;          ///< acknowledged to surviving workers, and not in all shards of that state
  double detect_seconds = 0;               ///< from the beginning of the last gradient until the survivors knew
  double restore_seconds = 0;              ///< from then until training went on
  std::vector<int> spares{};               ///< that took the places of the lost, by the launcher's numbers
};

struct StoppingState;

/// What one rank had when an attempt ended.
struct InterruptedRun {
  SurvivingState state;                            ///< of the strategy
  Measurements measured{0};                        ///< this rank's
  double seconds = 0;                              ///< of training
  std::vector<LossPoint> curve;                    ///< as far as this rank knows it
  std::vector<std::string> corruptions{};          ///< as in TrainingReport
  std::optional<std::uint64_t> resumed_from{};     ///< as in TrainingReport
  std::shared_ptr<const StoppingState> stopping{}; ///< with TrainingOptions::stopping
};

/// Runs one training. Functions are local unless said otherwise.
class TrainingJob {
 public:
  /// `roles`: on the session's world as it is now, less the spares. InputError for a fault of a rank that does not exist.
  TrainingJob(core::Session& session, Roles roles, TrainingJobOptions options = {});

  /// Calls `attempt` until it has completed on all ranks that live; once where MPI does not survive deaths. Collective.
  void run(const std::function<void(const core::Communicator&, const Roles&)>& attempt);
  /// Within an attempt: the job goes on as if it had been launched with these roles. Returns those of the living ranks.
  const Roles& reassign(Roles at_launch);
  /// For the metrics: an object for each Recovery.
  [[nodiscard]] nlohmann::json recoveries() const;
  /// True from a death until training goes on.
  [[nodiscard]] bool is_recovering() const noexcept { return current_.has_value(); }

  // For the trainer.

  /// Training on this rank has come to a step.
  void reach(std::uint64_t step);
  /// This rank restores a state.
  void restoring();
  /// True while a fault of this rank has not struck.
  [[nodiscard]] bool awaits_fault() const noexcept { return !options_.faults.empty(); }
  /// Starts the clock of silence.
  void computing() noexcept {
    if (watchdog_) watchdog_->working(step_);
  }
  /// Stops it.
  void waiting() noexcept {
    if (watchdog_) watchdog_->waiting();
  }

  /// For the next attempt, should there be one.
  void keep(InterruptedRun run) { kept_[attempt_] = std::move(run); }
  /// This rank's part of the last run that all survivors have kept; null if there is none. Collective.
  [[nodiscard]] const InterruptedRun* interrupted_run() const;
  /// All survivors have restored a state. Completes the Recovery, logs it, and returns that line.
  std::string recovered(StateSource source, std::uint64_t restored_from, std::uint64_t updates_lost);

 private:
  void survive(const core::RankFailure& failure);
  void brief_newcomers();
  void strike(bool in_recovery);

  core::Session& session_;
  Roles roles_;
  std::vector<std::vector<int>> losses_; // the ranks that each failure has taken from the roles
  TrainingJobOptions options_;           // with the faults of this rank that have not struck
  int launched_;
  std::unique_ptr<core::Watchdog> watchdog_;
  std::uint64_t step_ = 0;
  core::Stopwatch since_step_, since_failure_;
  std::size_t attempt_ = 0, first_attempt_ = 0;        // this rank was a spare before the latter
  mutable std::map<std::size_t, InterruptedRun> kept_; // by attempt
  std::optional<Recovery> current_;
  std::vector<Recovery> done_;
};

} // namespace ps
